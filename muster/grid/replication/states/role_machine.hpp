#pragma once

#include <optional>
#include <variant>

#include "muster/grid/replication/states/bootstrapping.hpp"
#include "muster/grid/replication/states/copying.hpp"
#include "muster/grid/replication/states/deposed.hpp"
#include "muster/grid/replication/states/following.hpp"
#include "muster/grid/replication/states/leading.hpp"
#include "muster/grid/replication/states/starting.hpp"

namespace muster::grid::replication {

/// The state machine for a replica's role. README.md has the diagram. Only `become` replaces the state.
class role_machine final : public state_view {
 public:
  explicit role_machine(const replica_parts& parts);

  /// Replaces the state. No write may be pending, because its outcome would reach the wrong state.
  void become(transition next, instant now);
  /// Makes the requested transitions until none is left or a write is pending. Returns whether the state has changed.
  bool settle(instant now);
  /// Ends all sessions at once, and enters the state `halted` when no write is pending.
  void halt(to::halted end, refusal reason, const error& cause, instant now);

  /// The state that receives inputs. While a transition waits for a write, this is a placeholder that ignores them.
  [[nodiscard]] role_state& active() noexcept { return is_leaving() ? placeholder_ : *current_; }
  /// Returns the current state if it has the type `State` and the replica is not leaving it. Otherwise returns null.
  template <typename State>
  [[nodiscard]] State* in() noexcept {
    return is_leaving() ? nullptr : std::get_if<State>(&state_);
  }
  /// The state that began the pending write, and so receives its outcome.
  [[nodiscard]] role_state& writer() noexcept { return *current_; }
  [[nodiscard]] bool is_halted() const noexcept { return halt_ || std::holds_alternative<halted>(state_); }
  /// Whether the replica may leave its current state now in order to copy another replica's database.
  [[nodiscard]] bool is_idle() { return active().is_idle() && !parts_.shared.is_writing(); }

  [[nodiscard]] replication::role role() const override { return current_->role(); }
  [[nodiscard]] replication::phase phase() const override { return halt_ ? halt_->phase : current_->phase(); }
  [[nodiscard]] std::optional<replication::condition> condition() const override { return current_->condition(); }

 private:
  [[nodiscard]] bool is_leaving() const noexcept { return halt_ || current_->requested_transition(); }

  const replica_parts parts_;
  std::variant<halted, starting, bootstrapping, following, leading, deposed, copying> state_;
  role_state* current_;             ///< points into `state_`
  std::optional<to::halted> halt_;  ///< a pending halt, which overrides the transition that the state requested
  halted placeholder_{parts_, {}};
};

}  // namespace muster::grid::replication
