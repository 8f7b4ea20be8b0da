#include "muster/actor/kernel/life_driver.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/signal.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/actor/kernel/user_exception.hpp"
#include "muster/actor/kernel/wait_cycles.hpp"

namespace muster::actor_kernel {
namespace {

// Names in the log for the operations that are not messages.
constexpr message_type signal_operation{"a signal", {}};
constexpr message_type drained_operation{"on_drained", {}};
constexpr message_type start_operation{"its start", {}};
constexpr message_type stop_operation{"its stop", {}};

[[gnu::noinline, gnu::flatten]] void release_all(work_context& work) noexcept {
  work.run.reset();
  work.trace.reset();
  work.request.reset();
}

/// Returns the time until a stop gives up on stalled work. It waits briefly even after `stall_deadline`, because the
/// ask that a coroutine awaits may soon fail by itself if its target is stopping too.
duration time_for_stalled_work(const stop_schedule& times, instant now) {
  return std::max({times.stall_deadline - now, times.stall_time / 4, duration{std::chrono::milliseconds{1}}});
}

/// False if no child is left that could wait for anything. A parent often stops on its last child's last message, just
/// before it learns that this child has ended, and should not pay for a timer then.
bool may_still_wait(const cell_list& children) {
  return !children.empty() && (*children.begin() != children.newest() || !children.newest()->is_stopped());
}

/// Makes a running shutdown fail, because the actor has had no chance to make its last writes.
void report_lost_writes(const cell& actor) {
  actor.shared_kernel()->handle_cut_off();
  actor.shared_kernel()->handle_dropped(1);
}

void schedule_stall_check(cell& actor, const stop_schedule& times) {
  if (!actor.actor_object().has_open_coroutines()) return;
  const auto check = [times](cell& checked) {
    actor_object& current = checked.actor_object();
    const bool has_stalled = current.has_open_coroutines() && current.coroutines().has_stalled(times, checked.now());
    has_stalled ? checked.life().handle_order(stop_order::without_waiting) : schedule_stall_check(checked, times);
  };
  actor.actor_object().set_timer(time_for_stalled_work(times, actor.now()), /*period=*/duration{0},
                                 make_signal(lane::overtakes, check));
}

}  // namespace

life_driver::life_driver(cell& owner, boost::intrusive_ptr<cell> parent, const supervision& on_failure,
                         std::string_view actor_type, std::shared_ptr<const lease> run_lease,
                         std::unique_ptr<handoff_hooks> rules) noexcept
    : owner_{owner},
      parent_{std::move(parent)},
      parent_generation_{parent_ ? parent_->work().generation : 0},
      lease_{parent_ ? std::shared_ptr{parent_->life().lease_} : std::move(run_lease)},
      handoff_hooks_{std::move(rules)},
      actor_type_{actor_type},
      supervisor_{on_failure} {}

life_driver::~life_driver() = default;

bool life_driver::is_superseded() const noexcept {
  return parent_ && (parent_->actor_object().generation() != parent_generation_ || parent_->life().is_superseded());
}

bool life_driver::has_lost_lease() const { return lease_ && lease_->has_expired(owner_.executor()); }

// --- orders to stop ---

void life_driver::order_stop(stop_order order) {
  // For an immediate stop, set the flag and also queue a signal, because the flag alone would not wake an idle actor.
  if (order == stop_order::now) must_stop_now_.store(true, std::memory_order_relaxed);
  owner_.actor_object().cancellation().handle_order(order);
  // The order waits behind a handler that awaits a promise, so start that promise's limit now. A shutdown has its own.
  const auto limit_handler = [this](cell& actor) {
    if (cycle_.is_open() && actor.actor_object().holds_back() && !actor.kernel().is_shutting_down()) limit_drain();
  };
  if (order == stop_order::drained) owner_.signal(make_signal(lane::overtakes, limit_handler));
  // A graceful stop lets a restart complete, so that the queued messages are handled. It does not wait for a backoff.
  const bool follows_restart = order == stop_order::drained && supervisor_.rules().backoff == duration{0};
  const lane urgent = order == stop_order::without_waiting ? lane::overtakes : lane::in_order;
  const lane taken = follows_restart ? lane::with_messages : urgent;
  owner_.signal(make_signal(taken, [order](cell& actor) { actor.life().handle_order(order); }));
}

void life_driver::stop_when_stalled(const stop_schedule& times) {
  owner_.signal(make_signal(lane::overtakes, [times](cell& actor) { schedule_stall_check(actor, times); }));
}

void life_driver::give_up() {
  must_stop_now_.store(true, std::memory_order_relaxed);
  owner_.actor_object().cancellation().handle_order(stop_order::now);
  auto [waiting, was_idle] = owner_.mailbox_.close();
  while (waiting != nullptr) {
    const std::unique_ptr<envelope> item{std::exchange(waiting, waiting->next)};
    if (item->type() == nullptr) continue;
    owner_.admission().handle_left(*item);
    owner_.admission().reject_leftover(*item);
  }
  owner_.admission().wake_all_senders();
  // Wake an idle actor so that it stops. A busy actor notices the closed mailbox after its current message.
  if (was_idle) owner_.executor().execute(owner_);
}

void life_driver::handle_order(stop_order order) {
  actor_object& current = owner_.actor_object();
  // Pass only an urgent stop on to the children now. In a graceful stop, `clean_up` stops them later, because this
  // actor's coroutines may still need them. The blocking calls of `on_stop` always run.
  if (order > std::max(cycle_.order, stop_order::overdue) && cycle_.stage != life_stage::finishing) {
    for (cell* const child : current.children()) child->life().order_stop(order);
  }
  if (has_postponed_messages_) owner_.shared_kernel()->handle_cut_off();  // a stop does not wait for a backoff
  const bool is_first = cycle_.order == stop_order::none;
  cycle_ = cycle_.after(order);
  if (is_first && !cycle_.is_ending() && (has_open_work() || owner_.on_drained_countdown_ != 0)) limit_drain();
}

// Nothing else ends a callback that always asks again, or a promise whose message never comes.
void life_driver::limit_drain() {
  const stop_schedule times = owner_.shared_kernel()->stop_times();
  const auto give_up_on_stalled = [this, times, is_draining = !cycle_.is_open()](cell& actor) {
    if (is_draining) cycle_ = cycle_.after(stop_order::overdue);
    report_lost_work(actor.actor_object().fail_stalled_promises(times));
  };
  // The timer repeats, because the remaining coroutines may create more promises.
  owner_.actor_object().set_timer(time_for_stalled_work(times, owner_.now()),
                                  /*period=*/time_for_stalled_work(times, times.stall_deadline),
                                  make_signal(lane::overtakes, give_up_on_stalled));
}

bool life_driver::has_open_work() const noexcept {
  const actor_object& current = owner_.actor_object();
  return current.has_open_coroutines() || (current.has_open_callbacks() && cycle_.order < stop_order::overdue);
}

bool life_driver::needs_messages() const noexcept {
  return cycle_.takes_messages() && cycle_.order == stop_order::drained && owner_.actor_object().has_open_promises();
}

void life_driver::advance_drain() noexcept {
  if (cycle_.takes_messages() && !has_open_work() && owner_.on_drained_countdown_ != 0) owner_.notify_drained();
  if (!has_open_work()) return apply(life_event::work_ends);
  // A timer that expired before the promise was created may be the one that fulfils it.
  if (needs_messages()) owner_.inbox_.release(owner_.actor_object().used_coroutines());
}

// --- the user's code ---

[[gnu::always_inline]] inline void life_driver::reset_work() noexcept {
  work_context& work = owner_.work();
  if (work.run || work.trace || work.request) release_all(work);
  work.generation = owner_.actor_object().generation();
  work.ask_depth = is_leased() ? 1 : 0;
}

template <typename Function>
inline bool life_driver::is_interrupted(const message_type* operation, Function&& function) noexcept {
  const turn_watch::scope watched{owner_, *operation};
  try {
    function();
    if (owner_.actor_object().used_coroutines() != nullptr) resume_coroutines(operation);
    return false;
  } catch (...) {
    return handle_failure(*operation, text_of(std::current_exception()));
  }
}

template <typename Function>
inline void life_driver::run_supervised(const message_type& operation, Function&& function) noexcept {
  if (is_interrupted(&operation, std::forward<Function>(function))) recover(operation);
  reset_work();
}

void life_driver::recover(const message_type& operation) noexcept {
  const auto replace_retired = [this] {
    reset_work();
    if (cycle_.stage != life_stage::retired) return;
    apply(life_event::start);
    if (cycle_.takes_messages()) owner_.make_instance();
  };
  while (is_interrupted(&operation, replace_retired)) {
  }
}

void life_driver::resume_coroutines(const message_type*& operation) {
  actor_object& current = owner_.actor_object();
  current.used_coroutines()->resume_woken(operation,
                                          [this] { return cycle_.is_ending() || must_stop_now() || has_lost_lease(); });
  current.end_idle_retired();
  if (handoff_hooks_) handoff_hooks_->handle_progress(owner_);
  if (!current.has_open_coroutines()) apply(life_event::coroutines_end);
}

bool life_driver::handle_failure(const message_type& operation, std::string_view cause) {
  actor_object& current = owner_.actor_object();
  const bool is_of_retired = cycle_.is_alive() && owner_.work().generation != current.generation();
  // A graceful stop waits for a restart, but not for a start that keeps failing.
  if (cycle_.stage == life_stage::loading && current.cancellation().has_order()) ++late_failed_starts_;
  const bool restarts = cycle_.is_open() && !is_of_retired && !(handoff_hooks_ && handoff_hooks_->winds_down()) &&
                        late_failed_starts_ <= supervisor::default_limit && supervisor_.may_restart(owner_.now());
  owner_.work().finish_run(request_outcome::exception);
  event line{severity::error, "actor_failed"};
  line.with("actor", owner_.address()).with("type", actor_type_).with("doing", operation.log_name).with("cause", cause);
  line.with("then", restarts || is_of_retired ? "restart" : "stop");
  if (!owner_.measured_key().empty()) line.with("key", owner_.measured_key());
  line.with("message", "the actor threw an exception; fix the cause, or catch the exception in the actor");
  owner_.write(line);
  // A failure in `on_stop`, or before a `stop_notice` has been handled, loses the actor's last writes.
  if (cycle_.stage == life_stage::finishing || (handoff_hooks_ && handoff_hooks_->winds_down())) {
    report_lost_writes(owner_);
  }
  if (is_of_retired || !cycle_.is_alive()) return is_of_retired;
  // During a shutdown, the work that this failure ends counts as dropped.
  if (!restarts || has_open_work()) owner_.shared_kernel()->handle_cut_off();

  const supervision& rules = supervisor_.rules();
  if (rules.spares_coroutines && cycle_.takes_messages() && current.object() != nullptr &&
      current.has_open_coroutines()) {
    if (!restarts) handle_order(stop_order::drained);
    current.retire();
    prepare_next_instance(life_event::retire);
    return true;
  }
  if (!restarts) {
    apply(life_event::fail);
    return false;
  }
  report_lost_work(current.clean_up());
  current.end();
  prepare_next_instance(rules.backoff > duration{0} ? life_event::back_off : life_event::restart);
  return false;
}

// --- envelopes ---

void life_driver::handle(std::unique_ptr<envelope> item) noexcept {
  if ((!cycle_.is_open() || handoff_hooks_) && try_set_aside(item)) return;
  const message_type* const type = item->type();
  if (type != nullptr) {
    owner_.admission().handle_left(*item);
    if (!owner_.admission().try_begin(*item)) return reset_work();
    if (handoff_hooks_) handoff_hooks_->handle_begun(owner_);
  }
  run_supervised(type != nullptr ? *type : signal_operation, [&] { item->deliver(owner_); });
}

bool life_driver::try_set_aside(std::unique_ptr<envelope>& item) noexcept {
  const bool is_stopping = cycle_.stage >= life_stage::stopping;
  auto verdict = handoff_hooks::verdict::hold;
  if (cycle_.is_alive()) {
    if (item->overtakes(owner_) || (needs_messages() && !item->outlives_instance)) return false;
    if (cycle_.is_open()) verdict = handoff_hooks_->judge(owner_, *item);
    if (verdict == handoff_hooks::verdict::begin) return false;
  } else if (item->type() == nullptr && (is_stopping || !item->waits_with_messages())) {
    return false;
  }
  const bool discards = is_stopping ? !may_renew() : cycle_.order != stop_order::none;
  if (item->type() != nullptr && (discards ? !handoff_hooks_ : try_fail_awaited_ask(*item))) {
    owner_.admission().handle_left(*item);
    owner_.admission().reject_leftover(*item);
    return true;
  }
  if (cycle_.stage == life_stage::backing_off && item->type() != nullptr) has_postponed_messages_ = true;
  owner_.inbox_.hold(std::move(item));
  if (verdict == handoff_hooks::verdict::release) owner_.inbox_.release(owner_.actor_object().used_coroutines());
  if (discards && handoff_hooks_) discard_held();  // the hooks must get all messages in order
  return true;
}

bool life_driver::try_fail_awaited_ask(const envelope& item) noexcept {
  if (!waits_for_children() || !item.request || item.request->origin) return false;
  const auto ask = owner_.shared_kernel()->asks().find(item.request->ask);
  if (!ask || &ask->record() != item.request.get()) return false;  // another actor system may use the same number
  const auto allowed = check_may_wait(ask->waiter(), &owner_);
  if (!allowed) ask->refuse_call(allowed.error());
  return !allowed;
}

void life_driver::discard_held() noexcept {
  for (auto& held : owner_.inbox_.take_held()) {
    auto item = std::move(held);
    if (item->type() == nullptr) continue;  // drop internal signals without a dead letter
    owner_.admission().handle_left(*item);
    if (handoff_hooks_ && !has_lost_lease()) handoff_hooks_->take_leftover(item);
    if (item) owner_.admission().reject_leftover(*item);
  }
}

bool life_driver::call_on_drained() noexcept {
  if (!cycle_.is_alive() || owner_.actor_object().object() == nullptr || has_lost_lease()) return false;
  run_supervised(drained_operation, [&] { owner_.call_on_drained(); });
  return true;
}

// --- transitions ---

life_driver::step life_driver::advance() noexcept {
  if (must_stop_now() || has_lost_lease()) apply(life_event::halt);
  if (cycle_.order != stop_order::none) advance_drain();
  if (cycle_.stage == life_stage::stop_due) begin_stop();
  const cell_list& children = owner_.actor_object().children();
  if (cycle_.stage == life_stage::stopping && children.empty()) finish();
  set_waiting_for_children(!cycle_.is_alive() && may_still_wait(children));
  if (!children.empty()) return step::none;
  if (cycle_.stage == life_stage::finishing && try_end()) return step::ended;
  if (cycle_.stage != life_stage::starting) return step::none;
  start();
  return step::started;
}

void life_driver::set_waiting_for_children(bool waits) noexcept {
  if (waits == waits_for_children()) return;
  waits_for_children_ = waits;
  if (!waits) return void(owner_.actor_object().cancel_timer(wait_cycle_timer_));
  owner_.admission().wake_all_senders();  // a descendant must not wait for room any longer
  // Search repeatedly, because a cycle can also be closed by an ask between two other actors.
  const auto search = [](const cell& actor) { break_wait_cycles(*actor.shared_kernel()); };
  wait_cycle_timer_ =
      owner_.actor_object().set_timer(wait_cycle_interval, wait_cycle_interval, make_signal(lane::overtakes, search));
}

void life_driver::start() noexcept {
  actor_object& current = owner_.actor_object();
  apply(life_event::start);
  reset_work();
  run_supervised(start_operation, [&] {
    owner_.make_instance();
    current.used_coroutines() != nullptr ? current.coroutines().finish_first() : apply(life_event::coroutines_end);
  });
  if (!cycle_.is_alive()) return;
  has_postponed_messages_.store(false, std::memory_order_relaxed);
  owner_.admission().handle_progress();  // the request that caused a restart no longer keeps the actor busy
  owner_.inbox_.release(current.used_coroutines());
}

void life_driver::prepare_next_instance(life_event event) noexcept {
  owner_.actor_object().next_generation();
  if (event != life_event::retire) owner_.on_drained_countdown_ = 0;
  apply(event);
  if (cycle_.stage != life_stage::backing_off) return;
  kernel_state& kernel = *owner_.shared_kernel();
  backoff_timer_ = {deadline_after(owner_.now(), supervisor_.next_backoff(owner_.now())), kernel.next_unique_number()};
  kernel.timers().add(backoff_timer_, &owner_);
}

void life_driver::tell_routers() noexcept {
  is_passed_over_ = !is_passed_over_;
  owner_.shared_kernel()->backoffs.set_local(owner_, is_passed_over_);
}

bool life_driver::try_end_backoff(std::uint64_t timer_number) noexcept {
  if (timer_number != backoff_timer_.number) return false;
  backoff_timer_ = {};
  apply(life_event::backoff_ends);
  return true;
}

bool life_driver::try_wind_up() noexcept {
  if (!handoff_hooks_->winds_down() || cycle_.is_ending() || has_open_work()) return false;
  run_supervised(stop_operation, [this] {
    if (!handoff_hooks_->try_notify(owner_)) apply(life_event::halt);
  });
  return true;
}

void life_driver::begin_stop() noexcept {
  apply(life_event::begin_stop);
  set_waiting_for_children(false);  // `clean_up` cancels the timer, so `advance` must start it again
  report_lost_work(owner_.actor_object().clean_up());
  if (handoff_hooks_) handoff_hooks_->handle_progress(owner_);
  if (backoff_timer_ != timer_key{}) owner_.shared_kernel()->timers().cancel(std::exchange(backoff_timer_, {}));
  if (!may_renew()) discard_held();
}

void life_driver::report_lost_work(std::size_t count) const noexcept {
  if (count == 0) return;
  // A stop that the program itself has made immediate is not forced.
  const bool is_forced =
      cycle_.order == stop_order::overdue || cycle_.order == stop_order::without_waiting || has_lost_lease();
  if (owner_.path().starts_with("/user/") && cycle_.act != last_act::quit) {
    if (is_forced) owner_.shared_kernel()->handle_cut_off();
    owner_.shared_kernel()->handle_dropped(count);
  }
  if (!is_forced) return;
  const life_driver* root = this;
  while (root->parent_) root = &root->parent_->life();
  // For singletons and entities, only count the destroyed coroutines, because thousands of entities may stop at once.
  // Their host logs the total.
  if (root->handoff_hooks_) return root->handoff_hooks_->count_lost_coroutines(count);
  owner_.write(event{severity::warning, "coroutines_destroyed"}
                   .with("name", owner_.path())
                   .with("count", count)
                   .with("message",
                         "the actor had to stop, so its waiting coroutines, promises or callbacks were cancelled; this "
                         "is normal for long polls, but otherwise check why the awaited work did not finish"));
}

bool life_driver::may_renew() const {
  return handoff_hooks_ && !must_stop_now() && !has_lost_lease() && handoff_hooks_->renews(owner_);
}

void life_driver::finish() noexcept {
  actor_object& current = owner_.actor_object();
  set_waiting_for_children(false);
  apply(life_event::finish);
  if (current.object() != nullptr) {
    has_lost_lease() ? report_lost_writes(owner_) : run_supervised(stop_operation, [&] { owner_.call_on_stop(); });
  }
  const turn_watch::scope watched{owner_, stop_operation};
  current.end();  // destroys the object, and cancels any timers or watches that `on_stop` added
}

bool life_driver::try_end() noexcept {
  if (may_renew() && !owner_.inbox_.try_close(owner_.mailbox_)) {
    // The next instance must stop too, but gets its own time to drain.
    const stop_order next = cycle_.order == stop_order::overdue ? stop_order::drained : cycle_.order;
    if (next != stop_order::none) order_stop(next);
    prepare_next_instance(life_event::renew);
    return false;
  }

  // Keep the cell alive until this function returns, because `kernel.remove` below may drop the last other reference.
  const ref_target_ptr ended{&owner_};
  kernel_state& kernel = *owner_.shared_kernel();
  owner_.inbox_.close(owner_.mailbox_);
  discard_held();
  owner_.admission().wake_all_senders();
  owner_.drop_factory();
  if (owner_.turns() == turn_kind::own_thread) owner_.executor().dismiss(owner_);  // ends the actor's own thread
  turn_watch::forget_actor();
  kernel.remove(owner_);
  owner_.watchers_.notify_ended(ended);
  if (parent_) {
    parent_->signal(make_signal(
        lane::overtakes, [ended](cell& actor) { actor.actor_object().children().erase(static_cast<cell&>(*ended)); }));
  }
  kernel.handle_ended(owner_);
  return true;
}

}  // namespace muster::actor_kernel
