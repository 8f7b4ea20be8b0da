#pragma once

#include <functional>
#include <optional>
#include <string>

#include "apps/commands/operate/api_client.hpp"
#include "muster/grid/catalog/release.hpp"
#include "muster/grid/catalog/update_strategy.hpp"

namespace muster::apps::operate {

/// Whether this is a list of replicas that all run `release` or a later one.
[[nodiscard]] bool all_run(const result<json::value>& replicas, catalog::release release);
/// Makes an id for the parameter `rollout`. `replicas` is the master's list of replicas. Returns an empty string if
/// there is no master, or if a replica is too old to continue another master's rollout.
[[nodiscard]] std::string new_rollout_id(const result<json::value>& replicas);

/// What a running update deploys.
struct rollout_target {
  std::string id;
  json::value descriptor;
  duration delay;
  duration stable_time;

  [[nodiscard]] bool has_timing_of(const catalog::update_strategy& strategy) const noexcept {
    return delay == strategy.delay && stable_time == strategy.stable_time;
  }
};
/// Reads an answer of `/api/v1/applications/NAME`. Returns nothing if no update runs, or if the replica is too old.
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

  /// Calls `request`, which asks the master for the rollout and waits. If that fails while the rollout goes on, it
  /// connects again, and returns the rollout's own outcome.
  [[nodiscard]] result<void> await(const std::function<result<void>()>& request);
  /// Like `await`, but if an earlier attempt has already begun the same change, it follows that rollout instead.
  /// `find_same` returns that rollout's id, or an empty string. It is called before the request, and again after a
  /// rejection, because two attempts may race.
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
