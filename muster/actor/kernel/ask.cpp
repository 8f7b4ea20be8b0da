#include "muster/actor/kernel/ask.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"

namespace muster::actor_kernel {

namespace {

request_ptr make_record(std::uint64_t number, instant now, const pending_ask::terms& wanted) {
  return new request_record{
      number, {now, wanted.expires ? deadline_after(now, wanted.timeout) : instant_never}, wanted.depth};
}

}  // namespace

std::uint64_t next_ask_number(kernel_state& kernel, const cell* asker) { return kernel.asks().next_number(asker); }

pending_ask::pending_ask(kernel_state& kernel, std::uint64_t number, ref_target_ptr target, const terms& wanted)
    : ref_target{target && target->is_remote() ? ask_path(number) : std::string{}, actor_incarnation{number},
                 local_hash(actor_incarnation{number})},
      kernel_{kernel},
      kernel_owner_{wanted.asker != nullptr && &wanted.asker->kernel() == &kernel ? nullptr : kernel.share()},
      target_{std::move(target)},
      timeout_{wanted.timeout},
      record_{make_record(number, kernel_.executor().now(), wanted)},
      timer_{deadline_after(record_->time.start, timeout_), number},
      asker_{wanted.asker},
      target_stopped_{target_ && target_->stands_for_key()} {}

const std::string& pending_ask::late_path() const noexcept {
  const std::string* known = late_path_;
  if (known != nullptr) return *known;
  auto made = std::make_unique<const std::string>(ask_path(incarnation().value()));
  return late_path_.compare_exchange_strong(known, made.get()) ? *made.release() : *known;
}

actor_node pending_ask::node() const { return kernel_.node(); }

void pending_ask::begin() {
  if (!kernel_.asks().add(*this)) fail_with(kernel_.stopped_error());
}

void pending_ask::handle_sent(tell_outcome outcome) {
  if (outcome == tell_outcome::accepted) return;
  fail_with(target_ ? to_result(outcome, *target_).error()
                    : error{errc::invalid_argument, "cannot send a message to a null ref"},
            delivery_status::not_delivered);
}

void pending_ask::forget_ask::operator()(pending_ask* ask) const noexcept { ask->kernel_.asks().remove(*ask); }

/// Decodes a remote answer in the asker's turn, so that the answer stays in order with its sender's other messages.
class pending_ask::answer_signal final : public envelope {
 public:
  answer_signal(pending_ask& ask, std::unique_ptr<undecoded_message> message)
      : ask_{&ask}, message_{std::move(message)} {}
  ~answer_signal() override {
    ask_->is_answer_queued_ = false;
    if (ask_->is_stopped()) return;
    ask_->fail_with({errc::incompatible, fmt::format("the answer '{}' from the node '{}' could not be read{}{}",
                                                     declared_part(message_->type()->log_name), message_->sender().name,
                                                     failure_.empty() ? "" : ": ", failure_)});
  }
  void deliver(cell& to) override { failure_ = to.decode_in_turn(*message_, *ask_); }
  [[nodiscard]] bool overtakes(const cell&) const noexcept override { return true; }

 private:
  const boost::intrusive_ptr<pending_ask> ask_;
  const std::unique_ptr<undecoded_message> message_;
  std::string failure_;
};

tell_outcome pending_ask::offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& spare) {
  if (is_stopped() || is_answer_queued_.exchange(true)) return tell_outcome::stopped;
  (asker_ != nullptr ? *asker_ : spare).signal(std::make_unique<answer_signal>(*this, std::move(message)));
  return tell_outcome::accepted;
}

void pending_ask::handle_unanswered(std::string_view asked_path) {
  // A singleton or an entity may have forwarded `reply_to` to several actors. If one of them drops it, another may
  // still answer.
  if (!target_ || !target_->stands_for_key() || asked_path == target_->path()) release_holder();
}

void pending_ask::handle_system_stopped() {
  is_answer_queued_ = false;
  fail_with(kernel_.stopped_error());
}

pending_ask::completion pending_ask::end() {
  if (has_ended_.exchange(true)) return nullptr;
  if (is_watching_) target_->remove_watcher(this);
  if (is_watched_) watchers_.notify_ended(this);
  return completion{this};
}

void pending_ask::fail_with(error cause, delivery_status status) {
  const ref_target_ptr keep_alive{this};
  if (is_answer_queued_) return;
  if (const auto completing = end()) complete(with_delivery_status(std::move(cause), status));
}

void pending_ask::handle_terminated(const ref_target_ptr&) {
  // The ask fails once the target has stopped and no actor that could answer holds its `reply_to`. This function writes
  // `target_stopped_` and then reads `holders_`. `release_holder` writes `holders_` and then reads `target_stopped_`.
  // These operations are sequentially consistent, so at least one of the two functions sees both writes.
  target_stopped_.store(true);
  if (holders_.load() <= 0) end_without_answer();
}

void pending_ask::release_holder() {
  if (is_stopped() || holders_.fetch_sub(1) > 1) return;
  if (target_stopped_.load()) return end_without_answer();
  // Start watching the target only now that no copy of `reply_to` is left. Until now, the holder of a copy could have
  // answered even after the target stopped. Watching late saves answered asks the cost of a watch.
  if (!target_ || is_answer_queued_ || is_watching_.exchange(true)) return;
  target_->add_watcher(this);
  if (has_ended_.load()) target_->remove_watcher(this);
}

void pending_ask::handle_undelivered(const actor_address& to, const error& cause, delivery_status status) {
  // Fail the ask only if the undelivered message was for the ask's own target, and not for another actor to which
  // `reply_to` was forwarded.
  if (target_ && target_->path() == to.path && (target_->stands_for_key() || target_->node() == to.node)) {
    fail_with(cause, was_sent_again_ ? delivery_status::unknown : status);
  }
}

void pending_ask::end_without_answer() {
  if (is_stopped()) return;
  if (target_ && target_->stands_for_key()) {
    return fail_with(
        {errc::unavailable,
         fmt::format("{} will not answer: the request was not delivered, or its reply_to was dropped unanswered",
                     target_->path())});
  }
  fail_with({errc::unavailable,
             fmt::format("{} stopped before it answered", target_ ? target_->address() : actor_address{})});
}

void pending_ask::handle_timer(std::uint64_t) {
  const ref_target_ptr keep_alive{this};
  if (is_answer_queued_ && asker_ != nullptr) return;
  const auto completing = end();
  if (!completing) return;
  const delivery_status status = record_->try_withdraw() ? delivery_status::not_delivered : delivery_status::unknown;
  complete(with_delivery_status(
      {errc::timed_out, fmt::format("no answer from {} within {} ms", target_ ? target_->address() : actor_address{},
                                    std::chrono::duration_cast<std::chrono::milliseconds>(timeout_).count())},
      status));
}

void pending_ask::add_watcher(const ref_target_ptr& watcher) {
  // `end` sets `has_ended_` and then reads `is_watched_`. This function does the reverse, so in a race at least one of
  // the two notifies the watcher.
  is_watched_ = true;
  if (has_ended_) watchers_.notify_ended(this);
  watchers_.add(watcher, *this);
}

void pending_ask::remove_watcher(const ref_target_ptr& watcher) { watchers_.remove(watcher); }

tell_outcome pending_ask::refuse_late_answer(const message_type& type, on_refusal refusal_mode) {
  if (refusal_mode == on_refusal::dead_letter) {
    kernel_.dead_letter_sink().publish(refs::any(this), type, dead_letter_reason::stopped);
  }
  return tell_outcome::stopped;
}

}  // namespace muster::actor_kernel
