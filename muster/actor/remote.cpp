#include "muster/actor/remote.hpp"

#include <algorithm>
#include <charconv>

#include "muster/actor/kernel_state.hpp"
#include "muster/actor/undecoded_message.hpp"

namespace muster::actor_kernel {

remote_target::remote_target(std::shared_ptr<kernel_state> kernel, const actor_address& target_address)
    : endpoint{target_address.path, target_address.incarnation, std::hash<actor_address>{}(target_address)},
      kernel_{std::move(kernel)},
      address_{target_address} {}

namespace {

struct current_decoding {
  std::string_view path;
  const actor_address* address{nullptr};
  endpoint* receiver{nullptr};
  instant arrival{instant_never};
};
thread_local current_decoding decoding;

bool is_path_of_key(std::string_view path) noexcept {
  return path.starts_with("/system/singleton/") || path.starts_with("/system/entities/");
}

tell_outcome outcome_of(errc code) noexcept {
  switch (code) {
    case errc::limit_exceeded: return tell_outcome::full;
    case errc::invalid_argument: return tell_outcome::too_large;
    default: return tell_outcome::unreachable;
  }
}

/// `message::write_ref` writes the node after the path and the actor's number, and `cluster::write_address` before
/// them.
bool stands_beside_path(const actor_node& node, byte_view before, byte_view after) {
  byte_reader ref{after};
  (void)ref.u64();
  if (ref.string() == node.name && ref.u64() == node.incarnation.value()) return true;
  byte_writer address;
  address.string(node.name);
  address.size(node.incarnation.value());
  const bytes start = std::move(address).take();
  return before.size() >= start.size() && std::ranges::equal(before.last(start.size()), start);
}

}  // namespace

decoding_scope::decoding_scope(std::string_view path, const actor_address* address, endpoint* receiver,
                               instant arrival) noexcept {
  decoding = {path, address, receiver, arrival};
}

decoding_scope::~decoding_scope() { decoding = {}; }

endpoint* decoding_scope::receiver_at(const actor_address& address) noexcept {
  return &address == decoding.address ? decoding.receiver : nullptr;
}

instant decoding_scope::arrival() noexcept { return decoding.arrival; }

std::vector<std::uint64_t> asks_named_in(byte_view content, const actor_node& asker) {
  const std::string_view text{reinterpret_cast<const char*>(content.data()), content.size()};
  std::vector<std::uint64_t> numbers;
  for (auto at = text.find(ask_path_prefix, 1); at != text.npos; at = text.find(ask_path_prefix, at + 1)) {
    // Such a path is short, so one byte before it gives its size.
    const std::string_view path = text.substr(at, content[at - 1]);
    if (path.size() <= ask_path_prefix.size()) continue;
    std::uint64_t number = 0;
    const char* const end = path.data() + path.size();
    if (std::from_chars(path.data() + ask_path_prefix.size(), end, number).ptr != end) continue;
    if (stands_beside_path(asker, content.first(at - 1), content.subspan(at + path.size()))) numbers.push_back(number);
  }
  return numbers;
}

bool remote_target::stands_for_key() const noexcept {
  return incarnation() == any_incarnation && is_path_of_key(path());
}

bool remote_target::has_room() const {
  const auto route = kernel_->route();
  return !route || route->has_room(address_);
}

void remote_target::handle_ref_received() {
  if (!path().starts_with(ask_path_prefix)) return;
  if (!owes_answer_.exchange(true, std::memory_order_relaxed)) ++kernel_->owed_answers;
  if (is_path_of_key(decoding.path)) asked_path_ = decoding.path;
}

void remote_target::discharge() noexcept {
  if (owes_answer_.load(std::memory_order_relaxed) && owes_answer_.exchange(false, std::memory_order_relaxed)) {
    --kernel_->owed_answers;
  }
}

remote_target::~remote_target() {
  if (owes_answer_.load(std::memory_order_relaxed)) report_unanswered(/*reason=*/std::nullopt);
  discharge();
}

bool remote_target::try_fail_ask(const error& cause) {
  if (!path().starts_with(ask_path_prefix)) return false;
  report_unanswered(unanswered_reason::refused, with_fate(cause, request_fate::unknown));
  discharge();
  return true;
}

void remote_target::refuse_call(const error& cause) {
  report_unanswered(unanswered_reason::refused, with_fate(cause, request_fate::not_delivered));
  discharge();
}

void remote_target::report_unanswered(std::optional<unanswered_reason> reason, const error& cause) const {
  class notice final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
   public:
    notice(std::string_view asked_path, std::optional<unanswered_reason> why, const error& failure) noexcept
        : asked_path_{asked_path}, reason_{why}, cause_{failure} {}
    [[nodiscard]] std::string_view name() const override { return unanswered_name; }
    void write(byte_writer& out) const override {
      constexpr std::size_t message_bytes_max = 4096;
      if (!asked_path_.empty() || reason_) out.string(asked_path_);
      if (reason_) out.u8(static_cast<std::uint8_t>(*reason_));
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
  // If the notice is lost, the ask fails at its timeout.
  if (const auto route = kernel_->route()) (void)route->tell(address_, notice{asked_path_, reason, cause});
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
  if (refusal_mode == on_refusal::report) return outcome;  // the sender may still answer in another way
  kernel_->dead_letter_sink().publish(refs::any(this), type, reason_of(outcome));
  if (outcome != tell_outcome::unreachable && owes_answer_.load(std::memory_order_relaxed)) {
    report_unanswered(outcome == tell_outcome::unsendable ? unanswered_reason::unsendable
                                                          : unanswered_reason::beyond_limit);
    discharge();
  }
  return outcome;
}

void remote_target::add_watcher(const endpoint_ptr& watcher) {
  const death_watch watch{this, watcher};
  if (const auto route = kernel_->route()) {
    route->watch(watch);
  } else {
    // Without a route, for example after this node has left the cluster, every remote actor counts as stopped.
    watch.notify_terminated();
  }
}

void remote_target::remove_watcher(const endpoint_ptr& watcher) {
  if (const auto route = kernel_->route()) route->unwatch({this, watcher});
}

void remote_target::handle_stop(stop_when stop_mode) {
  if (const auto route = kernel_->route()) route->stop(address_, stop_mode);
}

}  // namespace muster::actor_kernel
