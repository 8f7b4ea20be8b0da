#pragma once

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/registry/deploy/application_changes.hpp"
#include "muster/grid/registry/deploy/disruption_guard.hpp"
#include "muster/grid/rollout/effect.hpp"

namespace muster::grid::registry {

/// Owns the master's rollouts. It creates a `rollout_driver` for each new rollout, and for each rollout that a former
/// master has left running. Create it in a `shared_ptr`.
///
/// Any thread may call the operators' commands; call the other functions only on the strand. A command answers when the
/// rollout has ended. Its `policy` must have a `rolling_delay`.
class rollout_coordinator : public std::enable_shared_from_this<rollout_coordinator> {
 public:
  using done = admin_answer<void>;
  using shared_descriptor = std::shared_ptr<const IceGrid::ApplicationDescriptor>;

  explicit rollout_coordinator(std::shared_ptr<application_changes> changes) : changes_{std::move(changes)} {}

  [[nodiscard]] application_changes& changes() const noexcept { return *changes_; }
  [[nodiscard]] disruption_guard& disruptions() noexcept { return disruptions_; }

  void update(const requester& caller, const shared_descriptor& target, const update_policy& policy,
              const done& answer);
  /// Starts a rolling restart of `servers`. Skips the disabled ones.
  void restart(const requester& caller, const std::vector<std::string>& servers, const update_policy& policy,
               const done& answer);
  /// Resumes or undoes an interrupted rollout, or joins one that is running.
  void resume(const requester& caller, const std::string& name, rollout::goal wanted, const done& answer);
  /// Enables the adoption of rollouts: whenever this replica becomes the master, it continues those that a former
  /// master left running.
  void take_over();
  /// Leaves the running rollouts to the next master. Call it before this process stops any server, because a stopped
  /// server would make its rollout fail.
  void leave();

  // Call the next three functions on the strand. They ignore the rollout `asking`, which may be null.
  //
  // Whether another rollout blocks the application. Only one rollout at a time may stop an application's servers. A
  // restart blocks the application while it replaces one of these servers, and an update blocks it from start to end.
  [[nodiscard]] bool is_busy(const rollout_driver* asking, const std::string& application) const;
  [[nodiscard]] std::vector<rollout::disruption> disruptions_except(const rollout_driver* asking) const;
  /// Returns the servers that running rollouts are replacing right now and will start on `node`.
  [[nodiscard]] std::set<std::string> servers_bound_for(const std::string& node) const;

  /// Removes the driver of a rollout that has ended. Returns false if it was already removed.
  bool remove(const rollout_driver& ended);
  /// Puts the running rollouts, and what they wait for, into this replica's report.
  void announce();

 private:
  using shared_driver = std::shared_ptr<rollout_driver>;

  /// Runs `work` on the strand. If this replica accepts no changes, calls `answer` with an error instead.
  void post_change(const done& answer, std::function<void()> work);
  void begin(const requester& caller, result<rollout::record> planned, catalog::rollout update, const done& answer);
  /// Handles a `resume` or an `undo` when the application has no unfinished rollout. If a new master has taken over and
  /// ended the last rollout, answers with its outcome, or reverts the completed update for an `undo`. Otherwise fails
  /// with `not_found`.
  void resume_ended(const requester& caller, const std::string& name, rollout::goal wanted, const done& answer);
  /// Marks a rollout's record as running, and sets its user and term. The record gets an id only if all replicas are
  /// new enough to store rollout records.
  void sign(rollout::record& record, const requester& caller) const;
  /// Delivers a refusal that depends on the published state, once `replica_runtime::barrier` shows that this state is
  /// current.
  void refuse_after_barrier(error cause, const done& answer);

  void keep_watching();
  /// If this replica is a master that can store changes, takes over each rollout that the database lists as running but
  /// that has no `rollout_driver` here. Returns whether the database lists any running rollout.
  bool adopt_running(const published_state& state);
  void close();

  [[nodiscard]] shared_driver add(const requester& caller, rollout::record record, catalog::rollout update);
  [[nodiscard]] bool drives(const std::string& id) const;
  /// Returns the driver of the application's rolling update, or else of a rolling restart of its servers. Null if
  /// neither is running.
  [[nodiscard]] shared_driver driver_for(const std::string& application) const;

  const std::shared_ptr<application_changes> changes_;
  replica_runtime& replica_{changes_->dependencies().runtime};
  disruption_guard disruptions_{replica_, *this};
  std::vector<shared_driver> drivers_;
  /// The earliest time of the next attempt to take over running rollouts. It keeps a master that cannot store changes
  /// from retrying in a tight loop.
  instant next_adoption_{instant::min()};
  bool is_closed_{false};
};

}  // namespace muster::grid::registry
