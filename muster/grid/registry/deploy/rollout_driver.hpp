#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "muster/grid/registry/deploy/rollout_view.hpp"
#include "muster/grid/rollout/state_machine.hpp"

namespace muster::grid::registry {

/// Carries out the effects of one `rollout::state_machine` on the master's strand, and answers the operators who wait
/// for it.
class rollout_driver : public std::enable_shared_from_this<rollout_driver> {
 public:
  using done = admin_answer<void>;

  /// `update` gives the target and the strategy of an update, and is empty for a restart.
  rollout_driver(rollout_coordinator& owner, requester caller, rollout::record progress, catalog::rollout update);

  /// The rollout's state machine. Call `advance` after passing it any input.
  [[nodiscard]] rollout::state_machine& core() noexcept { return core_; }
  /// Adds an operator's request to this rollout. `answer` is called when the rollout has ended, or when this master has
  /// stopped running it.
  void join(const requester& caller, rollout::goal wanted, const done& answer);
  /// Carries out the next action that the rollout's state machine requests. Abandons the rollout if the master has
  /// changed, or if another change has replaced the application.
  void advance();

  [[nodiscard]] const rollout::record& record() const noexcept { return core_.progress(); }
  /// The database row key of the application that is being updated; 0 for a rolling restart.
  [[nodiscard]] std::uint64_t row_key() const noexcept { return row_key_; }

 private:
  void announce_wait();
  void perform(const rollout::effect& wanted, const done& then);
  void store(const rollout::effect& wanted, const done& then);
  void conclude(const rollout::effect& performed, const admin_result<void>& outcome);
  void finish(rollout::ending answers);
  [[nodiscard]] result<void> check_still_in_charge(const published_state& state) const;
  /// Returns the application that this rollout updates. Returns null for a rolling restart, or if another change has
  /// replaced the application.
  [[nodiscard]] const catalog::application* application_in(const published_state& state) const;

  rollout_coordinator& owner_;
  application_changes& changes_{owner_.changes()};
  replica_runtime& replica_{changes_.dependencies().runtime};
  executor& strand_{replica_.strand()};
  const lineage::term term_{replica_.current()->term};
  /// The operator on whose behalf the steps run. If another operator undoes the rollout, this changes, but the user in
  /// the stored rollout record does not.
  requester caller_;
  const catalog::rollout update_;
  const rollout_view view_;
  rollout::state_machine core_;
  std::uint64_t row_key_{0};
  std::string announced_wait_;
  std::vector<std::pair<rollout::goal, done>> waiters_;
};

}  // namespace muster::grid::registry
