#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "muster/grid/registry/administration.hpp"
#include "muster/grid/registry/rollout_plan.hpp"

namespace muster::registry {

/// Drives one rollout of any kind on the master's strand. Each server passes these phases:
///
///     awaits_turn -> checking -> withdrawing -> replacing -> proving -> observing
///
/// An update replaces a server by storing that it is switched. A restart stores that too, and then stops and starts it.
/// At the first failure a restart ends, and an update takes the same steps backwards. A rollout that was left
/// unfinished begins with `awaits_nodes`, and repeats its open step.
///
/// It lives in its pending callbacks.
class rolling_update : public std::enable_shared_from_this<rolling_update> {
 public:
  using done = administration::done;

  rolling_update(administration& owner, requester caller, rollout_plan plan);

  /// Call one of these two, once.
  void begin();
  void go_on();
  /// `answer` is called when the rollout has ended, or this master has stopped driving it.
  void join(const requester& caller, rollout_goal goal, const done& answer);
  /// Ends the rollout if another change has replaced its application, and leaves it if the master has changed.
  void handle_state(const published_state& state);
  /// Stops driving, and stores nothing.
  void leave(error cause);

  [[nodiscard]] const catalog::rollout_record& record() const noexcept { return record_; }
  /// Of the application; 0 for a restart.
  [[nodiscard]] std::uint64_t row_key() const noexcept { return row_key_; }
  /// Whether a server of the application is withdrawn or down because of this rollout.
  [[nodiscard]] bool is_replacing_in(const std::string& application) const;
  /// It is too late to turn it back.
  [[nodiscard]] bool is_ending() const noexcept { return phase_ >= phase::ending; }

 private:
  enum class phase : std::uint8_t {
    preparing,  ///< between two steps
    awaits_nodes,
    awaits_turn,
    checking,
    withdrawing,
    replacing,
    proving,
    observing,
    ending,
    ended,
  };
  enum class direction : std::uint8_t { forward, back };
  using next_action = std::function<void()>;

  /// Returns the callback that ends the phase. It runs `then` in a task of its own, unless another phase has begun.
  [[nodiscard]] done enter(phase next, done then);
  /// Calls `then` when the condition holds, or after `patience`.
  void await(phase next, const std::function<bool(const published_state&)>& holds, duration patience,
             const next_action& then);

  void await_nodes();
  void repeat_open_step();

  void advance();
  void turn_back();
  void open_step(std::size_t index, direction way);
  void await_turn(const next_action& then);
  void check_server();
  void handle_failed_check(const error& cause);
  void withdraw_server();
  void switch_server();
  void restart_server();
  void prove_server();
  void conclude_step(const admin_result<void>& verdict);
  /// Turns the rollout back if a server has failed after its proof.
  void look_for_late_failure(const next_action& then);
  void note_failure(std::size_t index, const std::string& message);

  void complete_update();
  /// Turns the update back if its end would stop servers that nothing replaces. Returns whether it may end.
  [[nodiscard]] bool check_successors();
  void end_undone_update();
  void end_restart();
  void interrupt(const error& cause);
  void finish(const admin_result<void>& completed, const admin_result<void>& undone);

  /// Stops driving unless the change is stored. `then` learns whether the nodes have carried it out.
  void store(phase next, catalog::change change, const done& then, const update_policy& policy = {});

  [[nodiscard]] const std::string& server() const { return record_.steps.at(index_).server; }
  [[nodiscard]] bool must_prove() const;
  /// A failure or an operator has turned the rollout back during a step forward.
  [[nodiscard]] bool has_turned() const noexcept {
    return direction_ == direction::forward && !record_.failure.empty();
  }
  [[nodiscard]] const catalog::application* application_in(const published_state& state) const;

  const std::shared_ptr<administration> owner_;
  service& replica_;
  executor& strand_{replica_.sessions().strand()};
  requester caller_;  ///< unlike `record_.user`, it changes when another operator turns the rollout back
  rollout_plan plan_;
  catalog::rollout_record& record_{plan_.record};
  std::uint64_t row_key_{0};
  const replication::term term_{replica_.current()->term};

  phase phase_{phase::preparing};
  std::uint64_t transitions_{0};
  // The open step.
  std::size_t index_{0};
  direction direction_{direction::forward};
  std::string application_;

  std::map<std::string, std::int64_t> proven_;  ///< for each server, the time of its last failure before its proof
  std::string unrestored_;                      ///< the last failure on the way back
  std::vector<std::pair<rollout_goal, done>> waiters_;
};

}  // namespace muster::registry
