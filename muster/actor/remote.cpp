#include "muster/actor/remote.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"

namespace muster::actor_kernel {

remote_target::remote_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
    : ref_target{target_address.path, target_address.incarnation, std::hash<actor_address>{}(target_address)},
      kernel_{std::move(kernel)},
      address_{target_address} {}

namespace {

thread_local const decoding_scope* decoding = nullptr;

bool is_path_of_key(std::string_view path) noexcept {
  return path.starts_with("/system/singleton/") || path.starts_with("/system/entities/");
}

tell_outcome outcome_of(errc code) noexcept {
  switch (code) {
    case errc::limit_exceeded: return tell_outcome::full;
    case errc::invalid_argument: return tell_outcome::too_large;
    case errc::incompatible: return tell_outcome::incompatible;
    default: return tell_outcome::unreachable;
  }
}

}  // namespace

decoding_scope::decoding_scope(std::string_view path, const actor_address* address, ref_target* receiver,
                               instant arrival, instant deadline) noexcept
    : outer_{std::exchange(decoding, this)},
      path_{path},
      address_{address},
      receiver_{receiver},
      arrival_{arrival},
      deadline_{deadline} {}

decoding_scope::~decoding_scope() { decoding = outer_; }

ref_target* decoding_scope::receiver_at(const actor_address& address) noexcept {
  return decoding != nullptr && &address == decoding->address_ ? decoding->receiver_ : nullptr;
}

instant decoding_scope::arrival() noexcept { return decoding != nullptr ? decoding->arrival_ : instant_never; }

void decoding_scope::set_failure(std::string_view cause) {
  if (decoding != nullptr) decoding->failure_ = cause;
}

std::string ask_path(std::uint64_t number) { return numbered_path("/system/ask", "/", number); }

bool remote_target::stands_for_key() const noexcept {
  return incarnation() == any_incarnation && is_path_of_key(path());
}

std::optional<wait_key> remote_target::backpressure() const {
  const auto route = kernel_->route();
  return route ? route->backpressure(address_) : std::nullopt;
}

void remote_target::handle_ref_received() {
  if (!path().starts_with(ask_path_prefix)) return;
  if (decoding != nullptr && is_path_of_key(decoding->path_)) {
    asked_path_ = decoding->path_;
    decoding->reply_to_ = this;
  }
  if (owes_answer_.exchange(true, std::memory_order_relaxed)) return;
  // Make a graceful stop wait for this request's answer, unless the request reached a singleton or an entity while the
  // stop was already waiting in `drain_work`. These actors still accept requests then, and a steady stream of such
  // requests would keep the stop from finishing.
  if (!asked_path_.empty() && kernel_->is_draining()) return;
  auto& owed = kernel_->owed_answers;
  owed_ = decoding != nullptr ? owed.add(decoding->path_, decoding->deadline_) : owed.add("", instant_never);
}

void remote_target::discharge() noexcept {
  if (owes_answer_.load(std::memory_order_relaxed) && owes_answer_.exchange(false, std::memory_order_relaxed)) {
    if (owed_) kernel_->owed_answers.remove(*std::exchange(owed_, std::nullopt));
  }
}

remote_target::~remote_target() {
  if (owes_answer_.load(std::memory_order_relaxed)) {
    report_unanswered(*kernel_, address_, asked_path_, /*reason=*/std::nullopt);
  }
  discharge();
}

bool remote_target::try_fail_ask(const error& cause) {
  if (!path().starts_with(ask_path_prefix)) return false;
  report_unanswered(*kernel_, address_, asked_path_, unanswered_reason::refused,
                    with_delivery_status(cause, delivery_status::unknown));
  discharge();
  return true;
}

void remote_target::refuse_call(const error& cause) {
  report_unanswered(*kernel_, address_, asked_path_, unanswered_reason::refused,
                    with_delivery_status(cause, delivery_status::not_delivered));
  discharge();
}

void report_unanswered(const kernel_state& kernel, const actor_address& asker, std::string_view asked_path,
                       std::optional<unanswered_reason> reason, const error& cause) {
  class notice final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
   public:
    notice(std::string_view path, std::optional<unanswered_reason> why, const error& failure) noexcept
        : asked_path_{path}, reason_{why}, cause_{failure} {}
    [[nodiscard]] std::string_view name() const override { return unanswered_name; }
    void write(byte_writer& out) const override {
      constexpr std::size_t message_bytes_max = 4096;
      if (!asked_path_.empty() || reason_) out.string(asked_path_);
      if (reason_) out.u8(static_cast<std::uint8_t>(*reason_));
      if (reason_ == unanswered_reason::beyond_limit) out.string(cause_.message);
      if (reason_ != unanswered_reason::refused) return;
      out.u8(static_cast<std::uint8_t>(cause_.code));
      out.string(std::string_view{cause_.message}.substr(0, message_bytes_max));
      if (is_safe_to_repeat(cause_)) out.u8(1);
    }

   private:
    const std::string_view asked_path_;
    const std::optional<unanswered_reason> reason_;
    const error& cause_;
  };
  // Ignore a failure to send this notice, because the ask then still fails at its timeout.
  if (const auto route = kernel.route()) (void)route->tell(asker, notice{asked_path, reason, cause});
}

tell_outcome remote_target::send(const outbound_message& message, const message_type& type, on_refusal refusal_mode) {
  tell_outcome outcome = tell_outcome::unreachable;
  if (const auto route = kernel_->route()) {
    const auto sent = route->tell(address_, message);
    outcome = sent ? tell_outcome::accepted : outcome_of(sent.error().code);
  }
  if (outcome != tell_outcome::accepted) return refuse(type, refusal_mode, outcome);
  discharge();
  return outcome;
}

tell_outcome remote_target::refuse(const message_type& type, on_refusal refusal_mode, tell_outcome outcome) {
  // If the sender gets the failure reported, do not fail the remote ask: the sender may still send a different answer.
  if (refusal_mode == on_refusal::report) return outcome;
  const std::string cause = cause_of(outcome, *this);
  kernel_->dead_letter_sink().publish(refs::any(this), type, reason_of(outcome), cause);
  if (outcome != tell_outcome::unreachable && owes_answer_.load(std::memory_order_relaxed)) {
    report_unanswered(
        *kernel_, address_, asked_path_,
        outcome == tell_outcome::unsendable ? unanswered_reason::unsendable : unanswered_reason::beyond_limit,
        {errc::limit_exceeded, fmt::format("the answer cannot be sent: {}", cause)});
    discharge();
  }
  return outcome;
}

void remote_target::add_watcher(const ref_target_ptr& watcher) {
  const death_watch watch{this, watcher};
  if (const auto route = kernel_->route()) {
    route->watch(watch);
  } else {
    // Without a route, for example after this node has left the cluster, every remote actor counts as stopped.
    watch.notify_terminated();
  }
}

void remote_target::remove_watcher(const ref_target_ptr& watcher) {
  if (const auto route = kernel_->route()) route->unwatch({this, watcher});
}

void remote_target::handle_stop(stop_when stop_mode) {
  if (const auto route = kernel_->route()) route->stop(address_, stop_mode);
}

}  // namespace muster::actor_kernel
