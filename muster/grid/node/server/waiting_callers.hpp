#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// The requests that wait for a server's start, for its stop, or for a `host_action`. Each gets exactly one answer.
class waiting_callers {
 public:
  struct action_waiter {
    caller requester;
    std::optional<bool> new_is_enabled{};  ///< the value that a `store_enabled` action stores
  };

  explicit waiting_callers(server_effects effects) : effects_{std::move(effects)} {}

  /// Waits until `adapter` is registered. With an empty `adapter`, waits until the server is active.
  void await_start(const caller& requester, const std::string& adapter) { starts_.push_back({requester, adapter}); }
  /// Answers the callers that wait for this adapter. Returns false if there are none.
  bool answer_adapter(const std::string& adapter);
  /// Call it when the server is active. The callers that still wait for an adapter get an error.
  void answer_start();
  void fail_start(const error& cause);

  void await_stop(const caller& requester) { stops_.push_back(requester); }
  void answer_stop();

  void await_action(std::uint64_t ticket, const action_waiter& waiter) { actions_[ticket] = waiter; }
  /// Answers the caller that waits for this action, and returns it. Nullopt if there is none.
  [[nodiscard]] std::optional<action_waiter> answer_action(const action_done& done);

  /// Fails the callers that wait for a stop or an action. Their requests still take effect, in their order, so each
  /// caller is replaced by `ignored_caller`.
  void release(const error& cause);

  [[nodiscard]] bool awaits_start() const noexcept { return !starts_.empty(); }
  [[nodiscard]] bool awaits_stop() const noexcept { return !stops_.empty(); }
  [[nodiscard]] bool awaits_action() const noexcept { return !actions_.empty(); }

 private:
  struct start_waiter {
    caller requester;
    std::string adapter;
  };

  const server_effects effects_;
  std::vector<start_waiter> starts_;
  std::vector<caller> stops_;
  std::map<std::uint64_t, action_waiter> actions_;  ///< keyed by the action's ticket
};

}  // namespace muster::grid::node
