#pragma once

#include <memory>
#include <string>
#include <vector>

#include "muster/grid/registry/rolling_update.hpp"

namespace muster::registry {

/// Knows which rollouts this master drives. It gives a `rolling_update` to each new one, and to each that a former
/// master has left running. It belongs to the strand.
class rollout_keeper {
 public:
  using done = administration::done;

  explicit rollout_keeper(administration& owner) : owner_{owner} {}

  /// `policy` has a `rolling_delay`.
  void begin_update(const requester& caller, const rollout_plan::shared_descriptor& target, const update_policy& policy,
                    const done& answer);
  void begin_restart(const requester& caller, const std::vector<std::string>& servers, const update_policy& policy,
                     const done& answer);
  void resume(const requester& caller, const std::string& name, rollout_goal goal, const done& answer);
  /// Follows the replica's state from now on.
  void keep_watching();
  void close();
  [[nodiscard]] bool is_closed() const noexcept { return is_closed_; }

  /// Only one rollout at a time takes a server of an application down. A restart also gives way to a whole update.
  [[nodiscard]] bool may_stop_server(const rolling_update& asking, const std::string& application) const;
  void remove(const rolling_update& ended);

 private:
  using shared_driver = std::shared_ptr<rolling_update>;

  void begin(const requester& caller, result<rollout_plan> plan, const done& answer);
  /// For a `resume` or an `undo` that comes after a new master has ended the rollout by itself.
  void resume_ended(const requester& caller, const std::string& name, rollout_goal goal, const done& answer);
  /// Returns whether the log has a running rollout.
  bool take_over(const published_state& state);
  /// Gives the record its operator, and an id if all replicas can store it.
  void sign(catalog::rollout_record& record, const requester& caller) const;
  [[nodiscard]] shared_driver add(const requester& caller, rollout_plan plan);
  void announce();
  /// For a refusal that rests on the published state; see `service::barrier`.
  void refuse_after_barrier(error cause, const done& answer);

  [[nodiscard]] std::vector<shared_driver> drivers() const;
  /// The driver of the application's update, or else of a restart of its servers. Null if there is neither.
  [[nodiscard]] shared_driver driver_for(const std::string& application) const;

  administration& owner_;
  service& replica_{owner_.ports_.service};
  std::vector<std::weak_ptr<rolling_update>> drivers_;
  instant next_takeover_{instant::min()};  ///< so that a master whose changes fail does not try without pause
  bool is_closed_{false};
};

}  // namespace muster::registry
