#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/registry/admin_result.hpp"
#include "muster/grid/registry/requester.hpp"
#include "muster/grid/registry/service.hpp"
#include "muster/grid/registry/update_policy.hpp"
#include "muster/grid/rollout/effect.hpp"

namespace muster::registry {

class administration;
class rollout_driver;

/// The part of an `administration` that owns the master's rollouts. It gives a `rollout_driver` to each new one, and to
/// each that a former master has left running. Any thread may call the commands; the rest belongs to the
/// strand. A `policy` has a `rolling_delay`, and an answer comes when the rollout has ended.
class rollout_keeper {
 public:
  using done = admin_answer<void>;
  using shared_descriptor = std::shared_ptr<const IceGrid::ApplicationDescriptor>;

  rollout_keeper(administration& owner, service& replica) : owner_{owner}, replica_{replica} {}

  void update(const requester& caller, const shared_descriptor& target, const update_policy& policy,
              const done& answer);
  /// Starts a rolling restart of `servers`. Skips the disabled ones.
  void restart(const requester& caller, const std::vector<std::string>& servers, const update_policy& policy,
               const done& answer);
  /// Resumes or undoes an interrupted rollout, or joins one that is running.
  void resume(const requester& caller, const std::string& name, rollout::goal wanted, const done& answer);
  /// From now on, this replica continues the running rollouts whenever it becomes the master.
  void take_over();
  /// Leaves the running rollouts to the next master. Call it before this process stops any server, or they would fail.
  void leave();

  // Call these three on the strand. They ignore the rollout that is `asking`, which may be null.
  // Whether another rollout blocks the application. Only one rollout at a time may stop its servers: a restart blocks
  // it while replacing one of them, and an update blocks it from start to end.
  [[nodiscard]] bool is_busy(const rollout_driver* asking, const std::string& application) const;
  [[nodiscard]] std::vector<rollout::disruption> disruptions_except(const rollout_driver* asking) const;
  /// See `machine::server_bound_for`.
  [[nodiscard]] std::set<std::string> servers_bound_for(const std::string& node) const;

 private:
  friend class rollout_driver;
  using shared_driver = std::shared_ptr<rollout_driver>;

  /// Runs `work` on the strand, unless this replica takes no changes.
  void post_change(const done& answer, std::function<void()> work);
  void begin(const requester& caller, result<rollout::record> planned, catalog::rollout update, const done& answer);
  /// For a `resume` or an `undo` that comes after a new master has ended the rollout by itself.
  void resume_ended(const requester& caller, const std::string& name, rollout::goal wanted, const done& answer);
  /// Marks the record as running, and sets its user and term. It gets an id only if all replicas can store records.
  void sign(rollout::record& record, const requester& caller) const;
  /// Delivers a refusal that depends on the published state, once `service::barrier` shows that this state is current.
  void refuse_after_barrier(error cause, const done& answer);

  void keep_watching();
  /// Creates drivers for the running rollouts that have none. Returns whether the log has a running rollout.
  bool adopt_running(const published_state& state);
  void close();

  [[nodiscard]] shared_driver add(const requester& caller, rollout::record record, catalog::rollout update);
  /// Returns false if the driver was already removed.
  bool remove(const rollout_driver& ended);
  void announce();
  [[nodiscard]] bool drives(const std::string& id) const;
  /// The driver of the application's update, or else of a restart of its servers. Null if there is neither.
  [[nodiscard]] shared_driver driver_for(const std::string& application) const;

  administration& owner_;
  service& replica_;
  std::vector<shared_driver> drivers_;
  instant next_takeover_{instant::min()};  ///< limits the rate of retries on a master whose changes fail
  bool is_closed_{false};
};

}  // namespace muster::registry
