#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/registry/administration.hpp"

namespace muster::registry {

/// Drives one `catalog::rollout` on the master's strand. For each server in turn it withdraws the server, stores that
/// the server is switched, and proves it. At the first failure it takes the same steps backwards.
///
/// It lives in its pending callbacks. If it cannot store a step, it ends and leaves the rollout *interrupted*.
class rolling_update : public std::enable_shared_from_this<rolling_update> {
 public:
  using done = administration::done;

  /// `policy` has a `rolling_delay`.
  static void begin(administration& owner, const requester& caller,
                    std::shared_ptr<const IceGrid::ApplicationDescriptor> target, const update_policy& policy,
                    const done& answer);
  static void resume(administration& owner, const requester& caller, const std::string& name, rollout_goal goal,
                     const done& answer);

  rolling_update(administration& owner, requester caller, const catalog::application& application,
                 catalog::rollout progress);

 private:
  void announce(bool is_driven);
  void add_waiter(rollout_goal goal, const done& answer);
  void advance();
  void switch_server(std::size_t index, std::size_t switched);
  void prove_step(std::size_t index, const admin_result<void>& installed);
  /// After an `undo`, stops waiting for a server that may take minutes to fail.
  void cancel_proof();
  void find_late_failure();
  void complete();
  /// Ends this update unless the change is stored. `then` learns whether the nodes have carried it out.
  void store(catalog::change change, done then);
  void store_progress(done then);
  void finish(const admin_result<void>& completed, const admin_result<void>& undone);
  void give_up(error cause);

  /// Null if another change has replaced the application.
  [[nodiscard]] const catalog::application* application_in(const published_state& state) const;
  [[nodiscard]] bool must_prove(std::size_t index) const;

  const std::shared_ptr<administration> owner_;
  service& replica_;
  const std::string begun_by_;  ///< unlike `caller_`, it stays when another operator turns the rollout back
  requester caller_;
  const std::uint64_t row_key_;
  const std::int32_t revision_;
  const replication::term term_{replica_.current()->term};
  catalog::rollout progress_;
  std::map<std::string, std::int64_t> proven_;  ///< for each server, the time of its last failure before its proof
  std::string culprit_;                         ///< the server whose failure has turned the rollout back
  bool awaits_last_lines_{false};               ///< the failure is a late one, and lacks those of `culprit_`
  std::string unrestored_;                      ///< the last failure on the way back
  std::shared_ptr<bool> forward_proof_;         ///< whether the proof of the last switched server is decided
  std::vector<std::pair<rollout_goal, done>> waiters_;
};

}  // namespace muster::registry
