#include "muster/actor/kernel/work_drain.hpp"

#include <algorithm>
#include <atomic>
#include <ranges>
#include <utility>

#include <fmt/ranges.h>

#include "muster/actor/actor.hpp"
#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/signal.hpp"

namespace muster::actor_kernel {
namespace {

/// The maximum number of times that a graceful stop waits for the work that is currently open (one *round*). Several
/// rounds are needed because handling a message may send another; each round follows such a chain by at least one
/// actor.
constexpr int drain_rounds_max = 8;
/// How many consecutive checks (rounds) must find all actors idle before the wait ends. One is not enough, because an
/// actor may get a message just after the round has found it idle.
constexpr int idle_rounds_needed = 2;
constexpr duration poll_interval = std::chrono::milliseconds{5};

/// The events of the `drainer`, the actor that waits for open work during a graceful stop. A *round* waits until the
/// current work is done. A *probe* does not wait for coroutines, and only looks for one that has not stalled (see
/// `stop_schedule`).
enum class drain_event : std::uint8_t { round_ended, probe_due, probe_ended, timeout };

struct drain_step {
  static constexpr bool skips_dead_letter = true;
  drain_event what{};
  bool has_found_work{false};
};

/// One round of waiting in `drain_work`. Each piece of unfinished work holds a reference to this object, so its
/// destructor marks the end of the round.
struct drain_round {
  drain_round(actor_ref<drain_step> waiter, drain_event at_end) noexcept
      : waiter_{std::move(waiter)}, at_end_{at_end} {}
  drain_round(const drain_round&) = delete;
  drain_round& operator=(const drain_round&) = delete;
  ~drain_round() { waiter_.tell({at_end_, has_found_work}); }

  std::atomic<bool> has_found_work{false};

 private:
  const actor_ref<drain_step> waiter_;
  const drain_event at_end_;
};

class round_signal final : public envelope {
 public:
  round_signal(std::shared_ptr<drain_round> round, bool waits) noexcept : round_{std::move(round)}, waits_{waits} {}
  void deliver(cell& to) override {
    if (!to.actor_object().has_open_coroutines()) return;
    round_->has_found_work = true;
    to.actor_object().coroutines().hold_until_ended(round_);
  }
  [[nodiscard]] bool waits_with_messages() const noexcept override { return waits_; }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return !waits_; }

 private:
  const std::shared_ptr<drain_round> round_;
  const bool waits_;
};

std::unique_ptr<envelope> expiry_check(const stop_schedule& times) {
  return make_signal(lane::overtakes, [times](cell& actor) {
    if (!actor.actor_object().has_open_coroutines()) return;
    actor.actor_object().coroutines().destroy_if_expired(times, actor.now());
    actor.actor_object().set_timer(std::max(times.stall_time / 10, poll_interval), /*period=*/duration{0},
                                   expiry_check(times));
  });
}

/// Logs the actors of this system that still owe an answer when the wait ends, and returns the number of requests.
std::size_t report_open_requests(kernel_state& kernel, const stop_schedule& times) {
  auto paths = kernel.owed_answers.open_paths(kernel.executor().now());
  const instant stalled_before = kernel.executor().now() - times.stall_time;
  const auto has_stalled = [&](const pending_ask& ask) { return ask.record().time.start <= stalled_before; };
  for (const auto& ask : kernel.asks().find_all(has_stalled)) {
    const ref_target* const target = ask->target();
    if (target != nullptr && !target->is_remote() && target->path().starts_with("/user/")) paths.insert(target->path());
  }
  if (paths.empty()) return 0;
  kernel.write(event{severity::warning, "answers_given_up"}
                   .with("actors", list_of_paths(paths))
                   .with("count", paths.size())
                   .with("message",
                         "the shutdown no longer waits for these actors to answer their open requests; answer long "
                         "polls before the node leaves, or raise the shutdown timeout"));
  return paths.size();
}

class drainer final : public actor<drain_step> {
 public:
  drainer(std::shared_ptr<void> scope, const stop_schedule& times, placed_actors placed)
      : scope_{std::move(scope)}, times_{times}, placed_{placed} {}

  void on_start(context& self) override {
    self.after(times_.work_drained_by - self.now(), {drain_event::timeout});
    self.after(times_.stall_deadline - self.now(), {drain_event::probe_due});
    begin_round(self);
  }

  void receive(context& self, drain_step step) override {
    switch (step.what) {
      case drain_event::round_ended: return handle_round(self, step.has_found_work);
      case drain_event::probe_due: return begin_probe(self);
      case drain_event::probe_ended:
        idle_probes_ = step.has_found_work ? 0 : idle_probes_ + 1;
        if (idle_probes_ == drain_rounds_max) return self.stop();
        return void(self.after(poll_interval, {drain_event::probe_due}));
      case drain_event::timeout: return self.stop();
    }
  }

  void on_stop(context& self) override {
    kernel_state& kernel = *self.kernel_cell().shared_kernel();
    const std::size_t open_count = self.now() >= times_.stall_deadline ? report_open_requests(kernel, times_) : 0;
    if (idle_rounds_ != idle_rounds_needed || open_count != 0) kernel.handle_cut_off();
    // At the timeout, an open request may belong to a busy handler that can still answer. Earlier, all have stalled.
    if (self.now() < times_.work_drained_by) kernel.handle_dropped(open_count);
  }

 private:
  void handle_round(context& self, bool has_found_work) {
    // Limit the wait for the answers to other nodes' requests, because an actor may keep a `reply_to` forever.
    if (!self.kernel_cell().kernel().owed_answers.empty(self.now()) && self.now() < times_.stall_deadline) {
      self.after(poll_interval, {drain_event::round_ended, /*has_found_work=*/true});
      return;
    }
    idle_rounds_ = has_found_work ? 0 : idle_rounds_ + 1;
    if (idle_rounds_ == idle_rounds_needed || ++rounds_ == drain_rounds_max) return self.stop();
    begin_round(self);
  }

  void begin_round(context& self) const {
    const auto round = std::make_shared<drain_round>(self.self(), drain_event::round_ended);
    kernel_state& kernel = *self.kernel_cell().shared_kernel();
    if (kernel.asks().hold_until_ended(round)) round->has_found_work = true;
    for (const auto& active : kernel.active_user_actors(placed_)) {
      if (active->is_busy()) round->has_found_work = true;
      // Send two signals. The first overtakes the messages that wait for the actor's coroutines, to find those
      // coroutines. The second stays behind all queued messages, so that the stop waits for these too.
      for (const bool waits : {false, true}) active->signal(std::make_unique<round_signal>(round, waits));
    }
  }

  /// Starts a check of whether any active actor has a coroutine that has not stalled. The check ends only when each
  /// busy actor has handled its queued messages, except those that wait for its coroutines.
  void begin_probe(context& self) const {
    const auto probe = std::make_shared<drain_round>(self.self(), drain_event::probe_ended);
    const auto check = [probe, times = times_](cell& actor) {
      // Ignore the coroutines of `on_start`. They may be endless background loops, and no caller waits for them.
      if (!actor.actor_object().has_open_coroutines() || actor.life().cycle().stage == life_stage::loading) return;
      if (!actor.actor_object().coroutines().has_stalled(times, actor.now())) probe->has_found_work = true;
    };
    for (const auto& active : self.kernel_cell().kernel().active_user_actors(placed_)) {
      active->signal(make_signal(lane::overtakes, check));
    }
  }

  const std::shared_ptr<void> scope_;
  const stop_schedule times_;
  const placed_actors placed_;
  int rounds_{0};
  int idle_rounds_{0};
  int idle_probes_{0};
};

}  // namespace

void drain_work(const std::shared_ptr<kernel_state>& kernel, const stop_schedule& times, placed_actors placed,
                std::function<void()> on_done) {
  ++kernel->drainers;
  // The deleter runs however the wait ends, even if the drainer cannot be spawned.
  std::shared_ptr<void> scope{nullptr, [kernel, on_done = std::move(on_done)](void*) {
                                on_done();
                                --kernel->drainers;
                              }};
  const auto is_at_rest = [&] {
    return kernel->active_user_actors(placed).empty() && !kernel->asks().hold_until_ended(/*token=*/nullptr) &&
           kernel->owed_answers.empty(kernel->executor().now());
  };
  int idle_rounds = 0;
  while (idle_rounds < idle_rounds_needed && is_at_rest()) ++idle_rounds;
  if (idle_rounds == idle_rounds_needed) return;
  if (times.work_drained_by <= kernel->executor().now()) return kernel->handle_cut_off();
  (void)spawn_class_at<drainer>({.kernel = kernel, .tree_level = cell::level::system}, {.is_brief = true}, "settler",
                                std::move(scope), times, placed);
}

void cancel_expired_requests(const kernel_state& kernel, const stop_schedule& times) {
  for (const auto& active : kernel.active_user_actors(placed_actors::included)) active->signal(expiry_check(times));
}

std::string list_of_paths(const std::multiset<std::string>& paths) {
  constexpr std::size_t names_max = 10;
  const std::set<std::string> names{paths.begin(), paths.end()};
  return fmt::format("{}{}", fmt::join(names | std::views::take(names_max), ", "),
                     names.size() > names_max ? ", ..." : "");
}

}  // namespace muster::actor_kernel
