#include "muster/grid/ice/replicas/reachability_watch.hpp"

#include <array>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr duration look_interval = std::chrono::milliseconds{500};
constexpr duration call_interval = std::chrono::seconds{10};
constexpr int failures_before_report = 2;
constexpr std::size_t named_addresses_max = 4;

struct probed_port {
  catalog::encoded_proxy locator::active_replica::* endpoints;
  decltype(&ask_for_internal_endpoints) question;  ///< no call at the server port tells one replica from another
};

constexpr std::array<probed_port, 3> probed_ports{{{&locator::active_replica::internal, ask_for_internal_endpoints},
                                                   {&locator::active_replica::client, ask_for_client_endpoints},
                                                   {&locator::active_replica::server, nullptr}}};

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

reachability_watch::reachability_watch(Ice::CommunicatorPtr communicator, const daemon::registry_settings& settings,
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
    call(replica.published, /*port_index=*/0);
  }
  if (std::exchange(reported_, found) != found) on_change_(std::move(found));
  strand_->at(strand_->now() + look_interval, [this] { look(); });
}

void reachability_watch::call(const locator::active_replica& replica, std::size_t port_index) {
  if (port_index == probed_ports.size()) return handle_outcome(replica.name, /*tried=*/{});
  const auto& port = probed_ports.at(port_index);
  const auto proxy = muster::ice::to_proxy(communicator_, (replica.*port.endpoints).content()).value_or(nullptr);
  if (!proxy) return call(replica, port_index + 1);
  const peer_request request{.proxy = proxy->ice_identity(replica_id_)->ice_connectionId("reachability"),
                             .timeout = timeout_,
                             .question = port.question,
                             .is_exclusive = true};
  peer_connector::of(communicator_)->connect(request, [=, this, strand = strand_](const peer_outcome& outcome) {
    if (outcome && outcome->connection) outcome->connection->close(Ice::ConnectionClose::Gracefully);
    const auto tried = outcome ? "" : addresses_without_answer(outcome.error());
    strand->post([=, this] { tried.empty() ? call(replica, port_index + 1) : handle_outcome(replica.name, tried); });
  });
}

void reachability_watch::handle_outcome(const std::string& name, const std::string& tried) {
  auto& one = targets_[name];
  const int failures = tried.empty() ? 0 : std::min(one.failures_in_a_row + 1, failures_before_report);
  one = {strand_->now() + (tried.empty() ? call_interval : timeout_), failures, tried};
}

}  // namespace muster::grid::ice
