#include "muster/grid/ice/replicas/reachability_watch.hpp"

#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::ice {
namespace {

constexpr duration look_interval = std::chrono::milliseconds{500};
constexpr duration call_interval = std::chrono::seconds{10};
constexpr int failures_before_report = 2;
constexpr std::size_t named_addresses_max = 4;

/// A rejected certificate does not count: the replica was reached, and that fault has its own problem.
std::string addresses_without_answer(const unreached_peer& peer) {
  if (peer.attempts.front().is_rejection()) return {};
  std::set<std::string> out;
  for (const auto& attempt : peer.attempts) {
    const auto& address = attempt.address;
    const auto& host = address.is_unresolved() ? address.name : address.host;
    if (out.size() < named_addresses_max) {
      out.insert(catalog::authority_of(host, static_cast<std::uint16_t>(address.port)));
    }
  }
  return fmt::format("{}", fmt::join(out, " or "));
}

}  // namespace

reachability_watch::reachability_watch(Ice::CommunicatorPtr communicator, const config::registry_settings& settings,
                                       registry::state_source current, std::function<void(unreachable)> on_change)
    : communicator_{std::move(communicator)},
      current_{std::move(current)},
      replica_id_{"MusterReplica", settings.instance_name},
      timeout_{settings.replication.discovery_timeout},
      on_change_{std::move(on_change)} {
  strand_->post([this] { look(); });
}

void reachability_watch::look() {
  const auto state = current_();
  std::erase_if(targets_, [&](const auto& entry) { return state->replicas->find(entry.first) == nullptr; });
  unreachable found;
  for (const auto& replica : state->replicas->replicas) {
    const auto& name = replica.published.name;
    if (name == state->own_report->published.name) continue;
    auto& one = targets_[name];
    if (one.failures_in_a_row >= failures_before_report) found[name] = one.tried;
    if (strand_->now() < one.due_at) continue;
    one.due_at = instant_never;
    call(name, replica.published.internal);
  }
  if (std::exchange(reported_, found) != found) on_change_(std::move(found));
  strand_->at(strand_->now() + look_interval, [this] { look(); });
}

void reachability_watch::call(const std::string& name, const catalog::encoded_proxy& endpoints) {
  const auto proxy = to_proxy(communicator_, endpoints.content()).value_or(nullptr);
  if (!proxy) return handle_outcome(name, /*tried=*/{});
  const peer_request request{.proxy = proxy->ice_identity(replica_id_)->ice_connectionId("reachability"),
                             .timeout = timeout_,
                             .question = ask_for_internal_endpoints,
                             .is_exclusive = true};
  peer_connector::of(communicator_)->connect(request, [this, strand = strand_, name](const peer_outcome& outcome) {
    if (outcome) outcome->connection->close(Ice::ConnectionClose::Gracefully);
    const auto tried = outcome ? "" : addresses_without_answer(outcome.error());
    strand->post([this, name, tried] { handle_outcome(name, tried); });
  });
}

void reachability_watch::handle_outcome(const std::string& name, const std::string& tried) {
  auto& one = targets_[name];
  const int failures = tried.empty() ? 0 : std::min(one.failures_in_a_row + 1, failures_before_report);
  one = {strand_->now() + (tried.empty() ? call_interval : timeout_), failures, tried};
}

}  // namespace muster::ice
