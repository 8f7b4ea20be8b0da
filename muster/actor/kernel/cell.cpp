#include "muster/actor/kernel/cell.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "muster/actor/kernel/coroutine_set.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/actor/kernel/signal.hpp"
#include "muster/actor/kernel/turn_watch.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"

namespace muster::actor_kernel {
namespace {

/// Some actors may run on the sender's thread, inside `tell`; see `spawn_options::is_brief`. Such an
/// actor handles at most this many messages before `tell` returns.
constexpr std::size_t inline_batch_max = 8;

class timer_signal final : public envelope {
 public:
  explicit timer_signal(std::uint64_t number) noexcept : number_{number} {}
  void deliver(cell& to) override {
    if (!to.life().try_end_backoff(number_)) to.actor_object().deliver_timer(number_);
  }
  [[nodiscard]] bool overtakes(const cell& to) const noexcept override {
    return to.actor_object().timer_overtakes(number_);
  }

 private:
  const std::uint64_t number_;
};

thread_local cell* running_actor{nullptr};

/// Sets `running_actor` and later restores it, because a turn may run inline in another actor's `tell`.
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
    : ref_target{std::move(args.path), args.incarnation, local_hash(args.incarnation)},
      runnable{turn_kind_of(args.options, args.tree_level)},
      kernel_{std::move(args.kernel)},
      executor_{kernel_->executor()},
      batch_max_{args.options.batch_max != 0 ? args.options.batch_max : kernel_->batch_max()},
      tree_level_{args.tree_level},
      has_chosen_name_{!args.options.name.empty()},
      admission_{*this, args.options, std::move(args.history), args.metrics},
      life_{*this,           std::move(args.parent),    args.options.on_failure,
            args.actor_type, std::move(args.run_lease), std::move(args.rules)},
      actor_object_{*this, args.options.coroutines_max} {}

cell::~cell() = default;

// --- called from any thread ---

actor_node cell::node() const { return kernel_->node(); }

std::optional<wait_key> cell::backpressure() const {
  if (admission_.has_room() || is_stopped()) return std::nullopt;
  return wait_key{&kernel_->waits, wait_source(&admission_)};
}

std::string_view cell::measured_key() const noexcept {
  if (const work_metrics* const metrics = admission_.meter().shared()) return metrics->name;
  return life_.parent() != nullptr ? life_.parent()->measured_key() : std::string_view{};
}

std::uint64_t cell::measured_backlog() const noexcept {
  const std::uint64_t entered = mailbox_.counted_pushes();
  const std::uint64_t left = totals_.left_count();
  return is_stopped() ? 0 : entered - std::min(entered, left);
}

void cell::write(const event& entry) const { kernel_->write(entry); }

bool cell::is_decoding_here() const noexcept {
  const void* const thread = decoding_thread_.load(std::memory_order_relaxed);
  // Check whether this is the decoding thread. The address of the thread-local `running_actor` serves as the thread's
  // id.
  return thread != nullptr && thread == static_cast<const void*>(&running_actor);
}

actor_incarnation cell::running_here() noexcept {
  return running_actor != nullptr ? running_actor->incarnation() : actor_incarnation{0};
}

void cell::check_in_turn() const {
  if (running_actor == this) return;
  throw refused{{errc::conflict,
                 fmt::format("the context of {} was used outside the actor's turn; from a callback or another thread, "
                             "send the actor a message or fulfil a muster::promise",
                             path())}};
}

cell* actor_here() noexcept { return running_actor; }

std::uint8_t ask_depth_here() noexcept { return running_actor != nullptr ? running_actor->work().ask_depth : 0; }

trace_ptr* trace_of_turn() noexcept { return running_actor != nullptr ? &running_actor->work().trace : nullptr; }

const trace_ptr& trace_here() noexcept {
  return running_actor != nullptr ? running_actor->work().trace : trace_of_thread();
}

ask_origin ask_origin::here() {
  return running_actor != nullptr ? running_actor->admission().origin_of_asks() : ask_origin{};
}

inline mailbox::push_result cell::enqueue(envelope& item) noexcept {
  if (!mailbox_.try_wake(item)) return mailbox_.push(item);
  inbox_.put_next(std::unique_ptr<envelope>{&item}, actor_object_.used_coroutines());
  return mailbox::push_result::wake;
}

void cell::signal(std::unique_ptr<envelope> item) {
  if (is_decoding_here()) return inbox_.put_next(std::move(item), actor_object_.used_coroutines());
  switch (enqueue(*item)) {
    case mailbox::push_result::queued: (void)item.release(); return;
    case mailbox::push_result::wake:
      (void)item.release();
      executor_.execute(*this);
      return;
    case mailbox::push_result::closed: return;
  }
}

tell_outcome cell::push(std::unique_ptr<envelope> item, send_mode mode) {
  if (mode.request != nullptr) {
    item->request = mode.request;
    if (!admission_.try_enter(*mode.request)) return admission_.refuse_overloaded(*item);
  }
  if (is_decoding_here()) {
    inbox_.put_next(std::move(item), actor_object_.used_coroutines());
    return tell_outcome::accepted;
  }
  if (const trace_ptr& trace = trace_here()) item->trace = trace;
  meter().handle_entering(*item, *this);
  // Read the message's type before the push: afterwards another thread may own the envelope.
  const bool may_run_inline = can_run_inline() && item->type()->may_run_inline;
  const mailbox::push_result outcome = enqueue(*item);
  if (outcome == mailbox::push_result::closed) {
    meter().handle_left(*item, *this);
    return admission_.refuse_stopped(*item->type(), mode.refusal);
  }
  (void)item.release();
  if (outcome == mailbox::push_result::wake) may_run_inline ? executor_.execute_here(*this) : executor_.execute(*this);
  return tell_outcome::accepted;
}

tell_outcome cell::offer(envelope& item) {
  if (!admission_.take_place() && !item.has_credit()) return admission_.refuse_full(*item.type(), on_refusal::report);
  if (item.request && !admission_.try_enter(*item.request)) return tell_outcome::overloaded;
  meter().handle_entering(item, *this);
  const mailbox::push_result outcome = enqueue(item);
  if (outcome == mailbox::push_result::wake) executor_.execute(*this);
  if (outcome != mailbox::push_result::closed) return tell_outcome::accepted;
  meter().handle_left(item, *this);
  return tell_outcome::stopped;
}

tell_outcome cell::offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& /*spare*/) {
  const tell_outcome outcome = offer(*message);
  if (outcome == tell_outcome::accepted) (void)message.release();
  return outcome == tell_outcome::overloaded ? admission_.refuse_overloaded(*message) : outcome;
}

void cell::handle_stop(stop_when stop_mode) {
  life_.order_stop(stop_mode == stop_when::now ? stop_order::now : stop_order::drained);
}

void cell::handle_terminated(const ref_target_ptr& stopped) {
  signal(make_signal(lane::in_order, [stopped](cell& watcher) { watcher.actor_object().deliver_terminated(stopped); }));
}

void cell::handle_timer(std::uint64_t number) { signal(std::make_unique<timer_signal>(number)); }

void cell::add_watcher(const ref_target_ptr& watcher) { watchers_.add(watcher, *this); }

void cell::remove_watcher(const ref_target_ptr& watcher) { watchers_.remove(watcher); }

void cell::publish_unhandled(const message_type& type) {
  kernel_->dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::unhandled);
}

// --- the turn ---

// `return executor_.execute(*this)` yields: it ends this turn and schedules the next.
void cell::run() noexcept {
  const running_scope scope{*this};
  const bool runs_inline = is_running_inline();
  std::size_t budget = runs_inline ? std::min(batch_max_, inline_batch_max) : batch_max_;
  while (true) {
    // A turn that runs inside `tell` never starts or stops the actor. A later turn on the executor does that.
    if (runs_inline && !may_run_on_sender()) return executor_.execute(*this);
    if (!runs_inline && !life_.is_steady()) {
      const life_driver::step taken = life_.advance();
      if (taken == life_driver::step::ended) return;
      if (taken == life_driver::step::started) {
        if (budget-- == 0) return executor_.execute(*this);
        continue;
      }
    }
    coroutine_set* const coroutines = actor_object_.used_coroutines();
    envelope*& next = inbox_.next_link(coroutines);
    if (next == nullptr) next = mailbox_.take();
    if (next == nullptr) {
      if ((on_drained_countdown_ != 0 && notify_drained()) || life_.stops_when_idle()) continue;
      // Touch no member after `try_go_idle` succeeds: a new turn on another thread may destroy the cell.
      if (mailbox_.try_go_idle()) return;
      // A closed mailbox here means that the shutdown has timed out (`life_driver::give_up`). Forget the children, so
      // that the actor stops without waiting for them.
      if (mailbox_.closed()) actor_object_.children().clear();
      continue;
    }
    // If the next message may not be handled inside `tell`, yield. Skipping it would break the mailbox's order.
    if ((runs_inline && !may_run_on_sender()) || budget-- == 0) return executor_.execute(*this);
    // If this actor has woken another actor, that one may be waiting for this thread (see `runnable::is_brief`). We
    // have another message to handle, so move the waiting actor to a different thread.
    if (is_brief()) executor_.hand_over();
    if (coroutines != nullptr && coroutines->try_hold_back(*next, *this)) continue;
    life_.handle(std::unique_ptr<envelope>{std::exchange(next, next->next)});
    admission_.handle_progress();
    if (on_drained_countdown_ == 0) continue;
    on_drained_countdown_ > 1 ? void(--on_drained_countdown_) : void(notify_drained());
  }
}

bool cell::may_run_on_sender() noexcept {
  if (!life_.is_steady() || actor_object_.used_coroutines() != nullptr) return false;
  const envelope* const next = inbox_.next_link(/*coroutines=*/nullptr);
  return next == nullptr || (next->type() != nullptr && next->type()->may_run_inline);
}

bool cell::notify_drained() noexcept {
  if (actor_object_.holds_back()) return false;
  on_drained_countdown_ = 0;
  return life_.call_on_drained();
}

void undecoded_message::deliver(cell& to) { to.decode_in_turn(*this, to); }

std::string cell::decode_in_turn(undecoded_message& message, ref_target& receiver) noexcept {
  const envelope* const former_next = inbox_.next_link(actor_object_.used_coroutines());
  decoding_thread_.store(static_cast<const void*>(&running_actor), std::memory_order_relaxed);
  std::string failure = message.decode_for(receiver);
  decoding_thread_.store(nullptr, std::memory_order_relaxed);
  envelope* const decoded = inbox_.next_link(actor_object_.used_coroutines());
  if (decoded == former_next || &receiver != this) return failure;
  decoded->outlives_instance = message.outlives_instance;
  decoded->request = message.request;
  decoded->trace = message.trace;
  decoded->queued_at = message.queued_at;
  if (message.request) admission_.handle_decoded(*message.request);
  return failure;
}

}  // namespace muster::actor_kernel
