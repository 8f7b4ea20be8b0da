#pragma once

#include <functional>
#include <optional>
#include <string>

#include "apps/commands/operate/api_client.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::apps::operate {

/// Generates the id with which a command can follow its rollout after a failover. `replicas` is the master's list of
/// replicas. Returns an empty string if there is no master.
[[nodiscard]] std::string new_rollout_id(const result<json::value>& replicas);

/// The descriptor that a rolling update in progress deploys, and the update's timing.
struct rollout_target {
  std::string id;
  json::value descriptor;
  duration delay;
  duration stable_time;

  [[nodiscard]] bool has_timing_of(const grid::catalog::update_strategy& strategy) const noexcept {
    return delay == strategy.delay && stable_time == strategy.stable_time;
  }
};
/// Extracts the rolling update in progress from an answer of `/api/v1/applications/NAME`. Returns nothing if no update
/// runs.
[[nodiscard]] std::optional<rollout_target> rollout_target_of(const json::value& application);

/// Waits for the end of a rollout, at whichever master drives it.
class rollout_follower {
 public:
  struct subject {
    std::string program;  ///< the command, for messages
    std::string application;
    std::string id;  ///< the rollout's id; if empty, the rollout cannot be followed
    bool is_restart{false};
  };

  /// `properties` say how to connect to the grid.
  rollout_follower(pairs properties, subject rollout)
      : properties_{std::move(properties)}, subject_{std::move(rollout)} {}

  /// Calls `request`, which asks the master to run the rollout and waits for it. If the request fails while the rollout
  /// continues, this function reconnects, and returns the rollout's outcome.
  [[nodiscard]] result<void> await(const std::function<result<void>()>& request);
  /// Starts a rollout and waits for it, like `await`. If an earlier attempt has already begun the same change, it
  /// follows that rollout instead. `find_same` returns that rollout's id, or an empty string. It is called before the
  /// request, and again after a rejection, because two attempts may race.
  [[nodiscard]] result<void> await_or_join(const std::function<result<void>()>& request,
                                           const std::function<std::string()>& find_same);

  [[nodiscard]] const std::string& id() const noexcept { return subject_.id; }
  /// The rollout's last record from `/api/v1/rollouts`, if the follower had to poll it, and otherwise null. If it is
  /// not null, the connection of the original request may be broken.
  [[nodiscard]] const json::value& record() const noexcept { return record_; }

 private:
  [[nodiscard]] std::string interruption_text() const;
  [[nodiscard]] result<void> follow(const error& refusal);
  [[nodiscard]] result<void> outcome() const;

  const pairs properties_;
  subject subject_;
  bool has_announced_wait_{false};
  json::value record_;
};

}  // namespace muster::apps::operate
