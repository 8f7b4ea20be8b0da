#include "muster/grid/rollout/disruption.hpp"

#include <algorithm>
#include <optional>

#include <fmt/ranges.h>

namespace muster::grid::rollout {
namespace {

/// The state that the instance will have once other operations have stopped the servers in `pending`.
instance after_pending_stops(const instance& one, const pending_stops& pending) {
  const auto stop = pending.find(one.server);
  if (stop == pending.end()) return one;
  if (stop->second == disruption::kind::restart) return {one.server, availability::withdrawn, "is being restarted"};
  return {one.server, availability::unavailable, "is about to be stopped by another command"};
}

std::optional<outage> find_outage(const protected_service& service, const disruption& wanted,
                                  const pending_stops& pending) {
  const bool is_restart = wanted.what == disruption::kind::restart;
  const instance* best = nullptr;
  for (const auto& one : service.instances) {
    if (wanted.servers.contains(one.server) && (best == nullptr || one.state > best->state)) best = &one;
  }
  // Stopping a server that is not serving usually causes no outage. One that is still starting may be restarted, which
  // may fix it. But it must not be removed, because then the service could not recover.
  if (best == nullptr || best->state < (is_restart ? availability::withdrawn : availability::idle)) return {};

  outage found{service.name, best->server};
  for (const auto& one : service.instances) {
    if (is_restart ? one.server == best->server : wanted.servers.contains(one.server)) continue;
    auto other = after_pending_stops(one, pending);
    const bool is_as_good = best->state <= availability::starting &&
                            (other.state == availability::idle || other.state == availability::starting);
    if (other.state == availability::available || is_as_good) return {};
    found.unavailable.push_back(std::move(other));
  }
  if (is_restart && found.unavailable.empty()) return {};
  std::ranges::sort(found.unavailable, {}, &instance::server);
  return found;
}

}  // namespace

bool outage::is_temporary() const {
  return std::ranges::any_of(unavailable, [](const instance& one) { return one.state >= availability::starting; });
}

std::vector<outage> find_outages(std::span<const protected_service> services, const disruption& wanted,
                                 const pending_stops& pending) {
  std::vector<outage> out;
  for (const auto& service : services) {
    if (auto found = find_outage(service, wanted, pending)) out.push_back(*std::move(found));
  }
  return out;
}

std::string to_string(const outage& found) {
  constexpr std::size_t named_max = 5;
  const auto count = found.unavailable.size();
  std::vector<std::string> causes;
  for (const auto& one : std::span{found.unavailable}.first(std::min(count, named_max))) {
    causes.push_back((one.server.empty() ? "a registered instance " : "'" + one.server + "' ") + one.reason);
  }
  if (count > named_max) causes.push_back(fmt::format("and {} more are unavailable", count - named_max));
  return fmt::format("stopping server '{}' would leave '{}' without an available instance{}", found.server,
                     found.service, causes.empty() ? "" : fmt::format(" ({})", fmt::join(causes, ", ")));
}

}  // namespace muster::grid::rollout
