#include "muster/actor/settling.hpp"

#include <atomic>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/coroutine_set.hpp"
#include "muster/actor/kernel_state.hpp"

namespace muster::actor_kernel {
namespace {

/// Each round follows a chain of messages for at least one hop.
constexpr int settling_rounds_max = 8;
/// A message may go to an actor that a round has just found idle, so one round without work proves too little.
constexpr int idle_rounds_needed = 2;
constexpr duration owed_answers_poll = std::chrono::milliseconds{5};

struct settling_step {
  static constexpr bool skips_dead_letter = true;
  bool has_found_work{false};
  bool is_timeout{false};
};

/// It ends with its last owner.
struct settling_round {
  explicit settling_round(actor_ref<settling_step> waiter) noexcept : waiter_{std::move(waiter)} {}
  settling_round(const settling_round&) = delete;
  settling_round& operator=(const settling_round&) = delete;
  ~settling_round() { waiter_.tell({.has_found_work = has_found_work}); }

  std::atomic<bool> has_found_work{false};

 private:
  const actor_ref<settling_step> waiter_;
};

class round_signal final : public envelope {
 public:
  round_signal(std::shared_ptr<settling_round> round, bool waits) noexcept : round_{std::move(round)}, waits_{waits} {}
  void deliver(cell& to) override {
    if (!to.may_have_coroutines() || to.coroutines().empty()) return;
    round_->has_found_work = true;
    to.coroutines().hold_until_ended(round_);
  }
  [[nodiscard]] bool waits_with_messages() const noexcept override { return waits_; }

 private:
  const std::shared_ptr<settling_round> round_;
  const bool waits_;
};

/// Keeps `is_settling` true, and calls `on_done` however the settler ends.
class settling_scope {
 public:
  settling_scope(std::shared_ptr<kernel_state> kernel, std::function<void()> on_done) noexcept
      : kernel_{std::move(kernel)}, on_done_{std::move(on_done)} {
    ++kernel_->settlers;
  }
  settling_scope(const settling_scope&) = delete;
  settling_scope& operator=(const settling_scope&) = delete;
  ~settling_scope() {
    on_done_();
    --kernel_->settlers;
  }

 private:
  const std::shared_ptr<kernel_state> kernel_;
  const std::function<void()> on_done_;
};

class settler final : public actor<settling_step> {
 public:
  settler(std::unique_ptr<settling_scope> scope, instant deadline) : scope_{std::move(scope)}, deadline_{deadline} {}

  void on_start(context& self) override {
    // An actor may keep a `reply_to` for ever, and the timeout of its ask is unknown here.
    owed_until_ = self.now() + default_ask_timeout;
    self.after(deadline_ - self.now(), {.is_timeout = true});
    begin_round(self);
  }

  void receive(context& self, settling_step step) override {
    if (step.is_timeout) return self.stop();
    if (self.kernel_cell().kernel().owed_answers != 0 && self.now() < owed_until_) {
      self.after(owed_answers_poll, {.has_found_work = true});
      return;
    }
    idle_rounds_ = step.has_found_work ? 0 : idle_rounds_ + 1;
    if (idle_rounds_ == idle_rounds_needed || ++rounds_ == settling_rounds_max) return self.stop();
    begin_round(self);
  }

 private:
  static void begin_round(context& self) {
    const auto round = std::make_shared<settling_round>(self.self());
    kernel_state& kernel = *self.kernel_cell().shared_kernel();
    if (kernel.hold_until_asks_end(round)) round->has_found_work = true;
    for (const auto& active : kernel.active_user_actors()) {
      if (active->is_busy()) round->has_found_work = true;
      // The first signal sees the running coroutines, and the second follows the messages that these hold back.
      for (const bool waits : {false, true}) active->signal(std::make_unique<round_signal>(round, waits));
    }
  }

  const std::unique_ptr<settling_scope> scope_;
  const instant deadline_;
  instant owed_until_{};
  int rounds_{0};
  int idle_rounds_{0};
};

}  // namespace

void settle(const std::shared_ptr<kernel_state>& kernel, instant deadline, std::function<void()> on_done) {
  auto scope = std::make_unique<settling_scope>(kernel, std::move(on_done));
  const auto is_at_rest = [&] {
    return kernel->active_user_actors().empty() && !kernel->hold_until_asks_end(/*token=*/nullptr) &&
           kernel->owed_answers == 0;
  };
  int idle_rounds = 0;
  while (idle_rounds < idle_rounds_needed && is_at_rest()) ++idle_rounds;
  if (idle_rounds == idle_rounds_needed || deadline <= kernel->executor().now()) return;
  (void)spawn_class_at<settler>({.kernel = kernel, .tree_level = cell::level::system}, {.is_brief = true}, "settler",
                                std::move(scope), deadline);
}

}  // namespace muster::actor_kernel
