#include "muster/actor/cell.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "muster/actor/activities.hpp"
#include "muster/actor/kernel_state.hpp"
#include "muster/actor/rejection.hpp"
#include "muster/actor/turn_watch.hpp"
#include "muster/actor/undecoded_message.hpp"

namespace muster::actor_kernel {
namespace {

/// Some actors may run on the sender's thread, inside `tell`; see `spawn_options::is_brief`. Such an
/// actor handles at most this many messages before `tell` returns.
constexpr std::size_t inline_batch_max = 8;

// What an actor does when it handles no message.
constexpr message_type signal_operation{"a signal", {}};
constexpr message_type drained_operation{"on_drained", {}};
constexpr message_type start_operation{"its start", {}};
constexpr message_type stop_operation{"its stop", {}};

class stop_signal final : public envelope {
 public:
  void deliver(cell& to) override { to.deliver_stop(); }
};

class stop_without_waiting_signal final : public envelope {
 public:
  void deliver(cell& to) override { to.deliver_stop_without_waiting(); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }
};

/// Comes first as a signal, and then as the message of a timer.
class stall_check final : public envelope {
 public:
  stall_check(const stop_schedule& times, bool is_timer) noexcept : times_{times}, is_timer_{is_timer} {}
  void deliver(cell& to) override {
    if (!to.has_open_coroutines()) return;
    if (is_timer_ && to.coroutines().has_stalled(times_, to.now())) return to.deliver_stop_without_waiting();
    // Even if the time is over, an ask may soon fail by itself, because its target stops too.
    const duration delay = std::max(times_.patient_until - to.now(), times_.stall_time / 4);
    to.set_timer(delay, /*period=*/duration{0}, std::make_unique<stall_check>(times_, /*is_timer=*/true));
  }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const stop_schedule times_;
  const bool is_timer_;
};

class wind_down_signal final : public envelope {
 public:
  void deliver(cell& to) override { to.deliver_wind_down(); }
};

class child_stopped_signal final : public envelope {
 public:
  explicit child_stopped_signal(endpoint_ptr child) noexcept : child_{std::move(child)} {}
  void deliver(cell& to) override { to.deliver_child_stopped(child_); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const endpoint_ptr child_;
};

class terminated_signal final : public envelope {
 public:
  explicit terminated_signal(endpoint_ptr stopped) noexcept : stopped_{std::move(stopped)} {}
  void deliver(cell& to) override { to.deliver_terminated(stopped_); }

 private:
  const endpoint_ptr stopped_;
};

class timer_signal final : public envelope {
 public:
  explicit timer_signal(std::uint64_t number) noexcept : number_{number} {}
  void deliver(cell& to) override { to.deliver_timer(number_); }
  [[nodiscard]] bool overtakes(const cell& to) const noexcept override { return to.timer_overtakes(number_); }

 private:
  const std::uint64_t number_;
};

thread_local cell* running_actor{nullptr};

/// A turn may run inside another actor's `tell`.
class running_scope {
 public:
  explicit running_scope(cell& actor) noexcept : outer_{std::exchange(running_actor, &actor)} {}
  running_scope(const running_scope&) = delete;
  running_scope& operator=(const running_scope&) = delete;
  ~running_scope() { running_actor = outer_; }

 private:
  cell* const outer_;
};

turn_kind turn_kind_of(const spawn_options& options, cell::level tree_level) noexcept {
  switch (options.threads) {
    case actor_threads::blocking: return turn_kind::blocking;
    case actor_threads::own: return turn_kind::own_thread;
    case actor_threads::shared: break;
  }
  if (!options.is_brief) return turn_kind::plain;
  return tree_level == cell::level::system ? turn_kind::system : turn_kind::brief;
}

}  // namespace

cell::cell(init_args&& args)
    : endpoint{std::move(args.path), args.incarnation, local_hash(args.incarnation)},
      runnable{turn_kind_of(args.options, args.tree_level)},
      kernel_{std::move(args.kernel)},
      executor_{kernel_->executor()},
      parent_{std::move(args.parent)},
      lease_{parent_ ? parent_->lease_ : args.run_lease},
      tree_level_{args.tree_level},
      renews_{args.renews},

      coroutines_max_{args.options.coroutines_max},
      capacity_{args.options.mailbox.capacity},
      batch_max_{args.options.batch_max != 0 ? args.options.batch_max : kernel_->batch_max()},
      actor_type_{args.actor_type},
      parent_generation_{parent_ ? parent_->work_.generation : 0},
      meter_{args.figures},
      admission_{args.options.sheds, std::move(args.history)},
      supervisor_{args.options.on_failure} {
  reset_work();
}

cell::~cell() {
  while (inbox_ != nullptr) {
    delete std::exchange(inbox_, inbox_->next);
  }
}

// --- called from any thread ---

actor_node cell::node() const { return kernel_->node(); }

std::string_view cell::measured_key() const noexcept {
  if (const work_figures* const figures = meter_.shared()) return figures->name;
  return parent_ ? parent_->measured_key() : std::string_view{};
}

void cell::write(const event& entry) const { kernel_->write(entry); }

const void* cell::this_thread() noexcept {
  static thread_local const char marker{};
  return &marker;
}

actor_incarnation cell::running_here() noexcept {
  return running_actor != nullptr ? running_actor->incarnation() : actor_incarnation{0};
}

std::uint8_t ask_depth_here() noexcept { return running_actor != nullptr ? running_actor->work().ask_depth : 0; }

trace_ptr& trace_here() noexcept {
  if (running_actor != nullptr) return running_actor->work().trace;
  thread_local trace_ptr of_thread;
  return of_thread;
}

ask_origin ask_origin::here() { return running_actor != nullptr ? running_actor->origin_of_asks() : ask_origin{}; }

void cell::signal(std::unique_ptr<envelope> item) {
  if (is_decoding_here()) return put_next(std::move(item));
  switch (mailbox_.push(*item)) {
    case mailbox::push_result::queued: (void)item.release(); return;
    case mailbox::push_result::wake:
      (void)item.release();
      executor_.execute(*this);
      return;
    case mailbox::push_result::closed: return;
  }
}

tell_outcome cell::offer(envelope& item) {
  if (capacity_ != 0 && queued_count_.fetch_add(1, std::memory_order_relaxed) >= capacity_ && !item.has_credit()) {
    return refuse_full(*item.type(), on_refusal::report);
  }
  if (item.request && !try_enter(*item.request)) return tell_outcome::overloaded;
  meter_.handle_entering(item, *this);
  const mailbox::push_result outcome = mailbox_.push(item);
  if (outcome == mailbox::push_result::wake) executor_.execute(*this);
  if (outcome != mailbox::push_result::closed) return tell_outcome::accepted;
  meter_.handle_left(item);
  return tell_outcome::stopped;
}

tell_outcome cell::offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& /*spare*/) {
  const tell_outcome outcome = offer(*message);
  if (outcome == tell_outcome::accepted) (void)message.release();
  return outcome == tell_outcome::overloaded ? refuse_overloaded(*message) : outcome;
}

void cell::handle_stop(stop_when stop_mode) {
  if (stop_mode == stop_when::now) stop_now_.store(true, std::memory_order_relaxed);
  // `stop_when::now` needs the signal too, because the signal wakes an idle actor.
  signal(std::make_unique<stop_signal>());
}

void cell::stop_without_waiting() { signal(std::make_unique<stop_without_waiting_signal>()); }

void cell::stop_when_stalled(const stop_schedule& times) {
  signal(std::make_unique<stall_check>(times, /*is_timer=*/false));
}

void cell::wind_down() { signal(std::make_unique<wind_down_signal>()); }

void cell::handle_terminated(const endpoint_ptr& stopped) { signal(std::make_unique<terminated_signal>(stopped)); }

void cell::handle_timer(std::uint64_t number) { signal(std::make_unique<timer_signal>(number)); }

void cell::add_watcher(const endpoint_ptr& watcher) { watchers_.add(watcher, *this); }

void cell::remove_watcher(const endpoint_ptr& watcher) { watchers_.remove(watcher); }

void cell::give_up() {
  stop_now_.store(true, std::memory_order_relaxed);
  const auto closed = mailbox_.close();
  discard_all(closed.waiting);
  // A turn that is running or scheduled notices the closed mailbox after its current message.
  if (closed.reader_was_idle) executor_.execute(*this);
}

bool cell::try_enter(request_record& request) {
  if (admission_.try_enter(request, executor_)) return true;
  if (capacity_ != 0) queued_count_.fetch_sub(1, std::memory_order_relaxed);
  record_refusal(*this, request_outcome::overloaded);
  return false;
}

tell_outcome cell::refuse_overloaded(const envelope& item) {
  reject(*kernel_, *this, item, dead_letter_reason::overloaded);
  return tell_outcome::accepted;
}

tell_outcome cell::refuse_full(const message_type& type, on_refusal refusal_mode) {
  queued_count_.fetch_sub(1, std::memory_order_relaxed);
  if (mailbox_.closed()) return refuse_stopped(type, refusal_mode);
  record_refusal(*this, request_outcome::mailbox_full);
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::mailbox_full);
  }
  return tell_outcome::full;
}

tell_outcome cell::refuse_stopped(const message_type& type, on_refusal refusal_mode) {
  record_refusal(*this, request_outcome::stopped);
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

void cell::publish_unhandled(const message_type& type) {
  kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::unhandled);
}

void cell::discard_all(envelope* list) noexcept {
  while (list != nullptr) {
    discard(std::unique_ptr<envelope>{std::exchange(list, list->next)});
  }
}

void cell::discard(std::unique_ptr<envelope> item) noexcept {
  if (item->type() == nullptr) return;  // a signal
  if (capacity_ != 0) queued_count_.fetch_sub(1, std::memory_order_relaxed);
  if (item->request) admission_.handle_left(*item->request);
  meter_.handle_left(*item);
  record_refusal(*this, request_outcome::stopped);
  reject(*kernel_, *this, *item, dead_letter_reason::stopped);
  item->handle_discarded(*this);
}

// --- the turn ---

// `return executor_.execute(*this)` yields: it ends this turn and schedules the next.
void cell::run() noexcept {
  const running_scope scope{*this};
  const bool runs_inline = is_at_teller();
  std::size_t budget = runs_inline ? std::min(batch_max_, inline_batch_max) : batch_max_;
  while (true) {
    // A turn that runs inside `tell` never starts or stops the actor. If a stop is requested during such a turn, a
    // later turn on the executor carries it out.
    if (runs_inline) {
      if (!may_run_on_sender()) return executor_.execute(*this);
    } else {
      if (has_lost_lease()) stop_requested_ = true;
      if ((stop_requested_ || stop_now_.load(std::memory_order_relaxed)) && phase_ != phase::stopping) begin_stop();
      if (phase_ == phase::stopping && children_.empty()) {
        end_instance();
        if (!try_renew()) return finish_stop();
      }
      if (may_start()) {
        if (budget == 0) return executor_.execute(*this);
        --budget;
        start();
        continue;
      }
    }
    envelope*& next = next_link();
    if (next == nullptr) {
      next = mailbox_.take();
      if (next == nullptr) {
        if (notify_drained()) continue;
        if (is_winding_down_ && phase_ != phase::stopping && !has_open_coroutines()) {
          stop_requested_ = true;
          continue;
        }
        // Touch no member after `try_go_idle` succeeds: a new turn on another thread may destroy the cell.
        if (mailbox_.try_go_idle()) return;
        if (mailbox_.closed()) {
          // The actor system's shutdown has timed out (see `give_up`), so stop without waiting for the children.
          children_.clear();
          stop_requested_ = true;
        }
        continue;
      }
    }
    // If the next message may not be handled inside `tell`, yield. Skipping it would break the mailbox's order.
    if (runs_inline && !may_run_on_sender()) return executor_.execute(*this);
    if (budget == 0) return executor_.execute(*this);
    --budget;
    // If this actor has woken another actor, that one may be waiting for this thread (see `runnable::is_brief`). We
    // have another message to handle, so move the waiting actor to a different thread.
    if (is_brief()) executor_.hand_over();
    if (has_coroutines_ && coroutines().try_hold_back(*next, *this)) continue;
    handle(std::unique_ptr<envelope>{std::exchange(next, next->next)});
    if (on_drained_countdown_ > 1) {
      --on_drained_countdown_;
    } else {
      (void)notify_drained();  // does nothing unless the actor has requested `on_drained`
    }
  }
}

bool cell::has_lost_lease() const { return lease_ && lease_->has_expired(executor_); }

bool cell::notify_drained() noexcept {
  if (on_drained_countdown_ == 0 || lacks_instance_ || (has_coroutines_ && coroutines().holds_back())) return false;
  on_drained_countdown_ = 0;
  if (phase_ != phase::running || has_lost_lease()) return false;
  run_supervised(drained_operation, [&] { call_on_drained(); });
  return true;
}

void cell::handle(std::unique_ptr<envelope> item) noexcept {
  const message_type* const type = item->type();
  // Timers and messages to itself could keep an actor that winds down busy for ever.
  const bool must_wait = lacks_instance_ || (is_winding_down_ && !item->outlives_instance);
  if (must_wait && phase_ == phase::running && !item->overtakes(*this)) {
    return was_asked_to_stop_ ? discard(std::move(item)) : stash_.push_back(std::move(item));
  }
  if (type != nullptr) {
    if (phase_ == phase::stopping && !may_renew()) return discard(std::move(item));
    if (phase_ != phase::running) return stash_.push_back(std::move(item));
    has_handled_message_ = true;
    if (capacity_ != 0) queued_count_.fetch_sub(1, std::memory_order_relaxed);
    if (!try_begin(*item)) return reset_work();
    // A shallow message may have come along with a deep ask. If it kept `needed_depth` from rising, a steady stream of
    // such pairs would keep the actor from ever moving.
    if (is_winding_down_) work_.ask_depth = std::max(work_.ask_depth, deeper_than(needed_depth()));
  } else if (phase_ == phase::starting && item->waits_with_messages()) {
    return stash_.push_back(std::move(item));
  }
  run_supervised(type != nullptr ? *type : signal_operation, [&] { item->deliver(*this); });
}

void undecoded_message::deliver(cell& to) { to.decode_in_turn(*this, to); }

void cell::decode_in_turn(undecoded_message& message, endpoint& receiver) noexcept {
  const envelope* const former_next = next_link();
  decoding_thread_.store(this_thread(), std::memory_order_relaxed);
  message.decode_for(receiver);
  decoding_thread_.store(nullptr, std::memory_order_relaxed);
  envelope* const decoded = next_link();
  if (decoded == former_next || &receiver != this) return;
  decoded->outlives_instance = message.outlives_instance;
  decoded->request = message.request;
  decoded->trace = message.trace;
  decoded->queued_at = message.queued_at;
  if (message.request) admission_.handle_decoded(*message.request);
}

envelope*& cell::next_link() noexcept { return has_coroutines_ ? coroutines().next_link(inbox_) : inbox_; }

void cell::put_next(std::unique_ptr<envelope> item) noexcept {
  envelope*& next = next_link();
  item->next = next;
  next = item.release();
}

template <typename Function>
bool cell::is_interrupted(const message_type* operation, Function&& function) noexcept {
  const turn_watch::scope watched{*this, *operation};
  try {
    function();
    if (has_coroutines_) resume_coroutines(operation);
    return false;
  } catch (const std::exception& exception) {
    return handle_failure(*operation, exception.what());
  } catch (...) {
    return handle_failure(*operation, "an exception that is not a std::exception");
  }
}

template <typename Function>
void cell::run_supervised(const message_type& operation, Function&& function) noexcept {
  const auto recover = [this] {
    reset_work();
    try_replace_instance();
  };
  for (bool must_recover = is_interrupted(&operation, std::forward<Function>(function)); must_recover;) {
    must_recover = is_interrupted(&operation, recover);
  }
  reset_work();
}

bool cell::try_continue(const work_context& origin) noexcept {
  if (!is_running() || !has_generation(origin.generation)) return false;
  work_ = origin;
  return true;
}

void cell::resume_coroutines(const message_type*& operation) {
  coroutines().resume_woken(
      operation, [this] { return stop_requested_ || stop_now_.load(std::memory_order_relaxed) || has_lost_lease(); });
  end_retired_instances();
  // An actor whose requests do not interleave would serve no ask before its coroutine has ended anyway.
  if (is_winding_down_ && coroutines_max_ > 1) needed_depth_ = coroutines().ask_depth_min();
  if (!coroutines().empty()) return;
  is_in_on_start_ = false;
  if (was_asked_to_stop_) stop_requested_ = true;
}

void cell::start() noexcept {
  phase_ = phase::running;
  has_handled_message_ = false;
  has_failed_to_start_ = lacks_instance_ = false;
  is_in_on_start_ = true;
  reset_work();
  run_supervised(start_operation, [&] {
    make_instance();
    is_in_on_start_ = has_coroutines_;
    if (has_coroutines_) coroutines().finish_first();
  });
  if (phase_ == phase::running) unstash();
}

void cell::unstash() noexcept {
  // Stashed messages are older than those in the inbox, so they go first.
  while (!stash_.empty()) {
    put_next(std::move(stash_.back()));
    stash_.pop_back();
  }
}

void cell::begin_stop() noexcept {
  phase_ = phase::stopping;
  needed_depth_ = 0;
  if (has_open_coroutines()) report_lost_coroutines();
  cancel_activities();
  if (backoff_timer_ != timer_key{}) kernel_->timers().cancel(std::exchange(backoff_timer_, {}));
  if (may_renew()) return;
  for (auto& item : std::exchange(stash_, {})) {
    discard(std::move(item));
  }
}

void cell::report_lost_coroutines() noexcept {
  if (!has_passed_on_stop_without_waiting_ && !has_lost_lease()) return;  // the program itself has ended them
  if (!is_leased()) {
    return write(
        event{severity::warning, "coroutines_destroyed"}.with("name", path()).with("count", coroutines().size()));
  }
  // Thousands of entities may lose theirs at once, so their region reports the sum.
  cell* placed = this;
  while (placed->parent_) placed = placed->parent_.get();
  placed->lost_coroutines_ += static_cast<std::uint32_t>(coroutines().size());
}

void cell::end_instance() noexcept {
  if (has_instance() && !has_lost_lease()) run_supervised(stop_operation, [&] { call_on_stop(); });
  // `on_stop` may have added timers or watches.
  cancel_activities();
  const turn_watch::scope watched{*this, stop_operation};
  drop_instance();
}

bool cell::may_renew() const {
  // An instance that ends before its first message would never empty the mailbox.
  const bool wants_successor = is_stopping_itself_ ? renews_ && has_handled_message_
                                                   : is_winding_down_ && !was_asked_to_stop_ && !has_failed_to_start_;
  return wants_successor && !stop_now_.load(std::memory_order_relaxed) && !has_lost_lease();
}

bool cell::try_renew() noexcept {
  if (!may_renew()) return false;
  bool has_work = std::ranges::any_of(stash_, [](const auto& item) { return item->outlives_instance; });
  envelope** link = &inbox_;
  while (!has_work) {
    if (*link == nullptr) *link = mailbox_.take();
    if (*link != nullptr) {
      has_work = (*link)->outlives_instance;
      link = &(*link)->next;
    } else if (mailbox_.try_close()) {
      return false;
    }
  }
  stop_requested_ = is_stopping_itself_ = false;
  ++generation_;
  on_drained_countdown_ = 0;
  phase_ = phase::starting;
  if (std::exchange(was_asked_to_stop_, false)) handle_stop(stop_when::drained);
  return true;
}

void cell::finish_stop() noexcept {
  // `kernel_->remove` below drops the actor system's reference to this cell, which may be the last one.
  const endpoint_ptr keep_alive{this};
  drop_factory();
  for (auto& item : std::exchange(stash_, {})) {
    discard(std::move(item));
  }
  discard_all(std::exchange(inbox_, nullptr));
  discard_all(mailbox_.close().waiting);
  if (turns() == turn_kind::own_thread) executor_.dismiss(*this);  // ends the actor's own thread
  turn_watch::forget_actor();
  kernel_->remove(*this);
  watchers_.notify_ended(keep_alive);
  if (parent_) parent_->signal(std::make_unique<child_stopped_signal>(keep_alive));
  kernel_->handle_ended(*this);
}

// --- children and stop requests ---

void cell::add_child(cell& child) noexcept {
  children_.push_back(child);
  has_passed_on_stop_now_ = has_passed_on_stop_without_waiting_ = false;
}

void cell::deliver_stop() {
  was_asked_to_stop_ = true;
  if (has_coroutines_) return coroutines().finish_first();  // `resume_coroutines` then stops the actor
  stop_requested_ = true;
  // If `stop_when::now` arrives while the children still handle their queued messages, pass it on to them.
  if (phase_ != phase::stopping || !stop_now_.load(std::memory_order_relaxed)) return;
  if (std::exchange(has_passed_on_stop_now_, true)) return;
  for (cell* const child : children_) child->handle_stop(stop_when::now);
}

void cell::deliver_stop_without_waiting() {
  stop_requested_ = was_asked_to_stop_ = true;
  if (!std::exchange(has_passed_on_stop_without_waiting_, true)) {
    for (cell* const child : children_) child->stop_without_waiting();
  }
  // The next instance must not wait either.
  if (may_renew()) stash_.push_back(std::make_unique<stop_without_waiting_signal>());
}

void cell::deliver_wind_down() {
  is_winding_down_ = true;
  if (phase_ == phase::starting) deliver_stop();  // the backoff may be long
}

void cell::deliver_child_stopped(const endpoint_ptr& stopped) {
  children_.erase(static_cast<cell&>(*stopped));
  try_replace_instance();
}

}  // namespace muster::actor_kernel
