#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/node/host_watch.hpp"
#include "muster/grid/node/options.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::grid::node {

/// A replica's request that is not answered yet.
struct caller {
  link_id link;
  std::uint64_t request{0};

  friend bool operator==(const caller&, const caller&) = default;
};

/// The value of `caller::link` for requests that come from the node's own locator, not from a replica.
inline constexpr link_id local_link{std::numeric_limits<std::uint64_t>::max()};
/// The caller of a request that needs no answer. No real request has the id 0, so the reply is ignored.
inline constexpr caller ignored_caller{local_link};

/// The state that the parts of one node share. `node` owns it, and sets `now` with each input.
struct context {
  const options settings;
  prng& random;
  instant now{};
  bool is_stopping{false};
  bool has_stopped{false};  ///< after a stop or for a reload; `effects` are then the node's last
  ready effects{};
  /// Answers to replicas. `node::poll_ready` first reports the changed servers, and then sends these answers.
  std::vector<outgoing> answers{};
  std::uint64_t last_ticket{0};  ///< a *ticket* matches a `host_action` or `remote_call` with its result
  duration wall_clock_offset{};
  bool has_failing_disk{false};
  /// The time at which the servers of a drained node must stop. Nullopt unless the node is drained.
  std::optional<instant> drained_at{};
  /// Maps each service to its non-Ice servers on this node that have listened on their port at least once, in any
  /// version.
  std::map<std::string, std::set<std::string>> listeners{};
  /// The subset of `listeners` that passed their check without a warning, which shows that they did not listen only on
  /// loopback.
  std::map<std::string, std::set<std::string>> reachable_listeners{};
  /// The address of this machine at which the callers of its services arrive. Empty while it is unknown.
  std::string bound_address{settings.bound_address};

  [[nodiscard]] std::int64_t wall_clock_ms() const noexcept {
    return (now.time_since_epoch() + wall_clock_offset) / std::chrono::milliseconds{1};
  }

  void tell_agent(protocol::session_event happened) {
    if (settings.is_agent) effects.for_agent.push_back(std::move(happened));
  }

  void answer(const caller& requester, const result<void>& outcome) {
    protocol::reply reply{requester.request};
    if (!outcome) reply.failure = outcome.error();
    answers.push_back({requester.link, std::move(reply)});
  }
};

/// Queues the file and process operations, remote calls and log events of one server in the node's `context`. Each
/// component of a `server` holds a copy.
struct server_effects {
  std::string id;
  context& shared;
  /// Watches the actions that were sent through this object and its copies.
  std::shared_ptr<host_watch> actions{std::make_shared<host_watch>()};

  [[nodiscard]] instant now() const noexcept { return shared.now; }
  std::uint64_t send_to_host(decltype(host_action::content) action) const {
    actions->note_actions(1, shared.now);
    return shared.effects.actions.emplace_back(host_action{id, ++shared.last_ticket, std::move(action)}).ticket;
  }
  std::uint64_t call_remote(decltype(remote_call::content) call) const {
    return shared.effects.calls.emplace_back(remote_call{id, ++shared.last_ticket, std::move(call)}).ticket;
  }
  event& log(severity level, std::string_view name) const {
    return shared.effects.events.emplace_back(level, name).with("server", id);
  }
};

}  // namespace muster::grid::node
