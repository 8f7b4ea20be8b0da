// The part of `cell` that deals with an exception of the actor's code.

#include <algorithm>
#include <chrono>
#include <utility>

#include "muster/actor/activities.hpp"
#include "muster/actor/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

/// An endless loop must not keep a retired instance for ever. This time follows the deadlines of its requests.
constexpr duration retirement_max = std::chrono::minutes{1};

class end_of_retirement final : public envelope {
 public:
  explicit end_of_retirement(std::uint64_t generation) noexcept : generation_{generation} {}
  void deliver(cell& to) override { to.deliver_end_of_retirement(generation_); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const std::uint64_t generation_;
};

bool has_chosen_name(const cell& child, const cell& parent) { return child.path().at(parent.path().size() + 1) != '$'; }

}  // namespace

bool cell::handle_failure(const message_type& operation, std::string_view cause) {
  const bool was_running = phase_ == phase::running;
  const bool is_retired = was_running && work_.generation != generation_;
  const bool is_ending = stop_requested_ || was_asked_to_stop_ || is_winding_down_;
  const bool will_restart = was_running && !is_retired && !is_ending && supervisor_.may_restart(now());
  work_.finish_run(request_outcome::exception);
  event line{severity::error, "actor_failed"};
  line.with("actor", address()).with("type", actor_type_).with("doing", operation.log_name).with("cause", cause);
  line.with("then", will_restart || is_retired ? "restart" : "stop");
  if (!measured_key().empty()) line.with("key", measured_key());
  kernel_->write(line);
  if (!was_running) return false;
  if (is_retired) return true;  // a new instance has taken over already
  if (is_in_on_start_) has_failed_to_start_ = true;
  if (supervisor_.rules().spares_coroutines && !stop_requested_ && has_instance() && has_open_coroutines()) {
    if (!will_restart) was_asked_to_stop_ = true;
    retire_instance();
    return true;
  }
  if (!will_restart) {
    stop_requested_ = true;
    return false;
  }
  cancel_activities();
  drop_instance();
  ++generation_;
  on_drained_countdown_ = 0;
  phase_ = phase::starting;
  if (supervisor_.rules().backoff > duration{0}) {
    backoff_timer_ = {deadline_after(executor_.now(), supervisor_.rules().backoff), kernel_->next_unique_number()};
    kernel_->timers().add(backoff_timer_, this);
  }
  return false;
}

void cell::retire_instance() {
  const instant current = now();
  const instant last_deadline = std::max(coroutines().retire(generation_, release_instance()), current);
  set_timer(deadline_after(last_deadline, retirement_max) - current, /*period=*/duration{0},
            std::make_unique<end_of_retirement>(generation_));
  ++generation_;
  lacks_instance_ = true;
  // The next instance may need these names.
  for (cell* const child : children_) {
    if (has_chosen_name(*child, *this)) child->handle_stop(stop_when::drained);
  }
}

void cell::try_replace_instance() {
  if (!lacks_instance_ || was_asked_to_stop_ || phase_ != phase::running) return;
  for (const cell* const child : children_) {
    if (has_chosen_name(*child, *this)) return;
  }
  lacks_instance_ = false;
  make_instance();
  unstash();
}

void cell::deliver_end_of_retirement(std::uint64_t generation) {
  const std::size_t count = coroutines().destroy_retired(generation);
  write(event{severity::warning, "coroutines_destroyed"}.with("name", path()).with("count", count));
}

void cell::end_retired_instances() {
  for (const std::uint64_t generation : coroutines().drop_ended_instances()) {
    std::erase_if(activities_->timers, [&](const auto& entry) {
      if (entry.second.generation == generation) kernel_->timers().cancel(entry.second.key);
      return entry.second.generation == generation;
    });
    for (cell* const child : children_) {
      if (child->parent_generation_ == generation) child->handle_stop(stop_when::drained);
    }
  }
}

bool cell::has_generation(std::uint64_t generation) const noexcept {
  return generation == generation_ || (has_coroutines_ && activities_->coroutines->is_retired(generation));
}

}  // namespace muster::actor_kernel
