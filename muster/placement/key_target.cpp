#include "muster/placement/key_target.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {
namespace {

using actor_kernel::on_refusal;
using actor_kernel::tell_outcome;

std::string path_of_key(std::string_view parent, std::string_view key) {
  std::string path;
  path.reserve(parent.size() + 1 + key.size());
  path.append(parent).append(1, '/').append(key);
  return path;
}

}  // namespace

key_target::key_target(std::shared_ptr<dispatcher> region_dispatcher, std::string_view key)
    : ref_target{path_of_key(region_dispatcher->setup().path, key), any_incarnation,
                 std::hash<std::string_view>{}(key)},
      dispatcher_{std::move(region_dispatcher)},
      key_{std::string_view{path()}.substr(path().size() - key.size())},
      key_hash_{hash_of(dispatcher_->setup().kind, key)} {}

actor_node key_target::node() const { return kernel().node(); }

const actor_kernel::kernel_state& key_target::kernel() const noexcept { return *dispatcher_->setup().kernel; }

actor_kernel::erased_acceptor key_target::find_acceptor(const actor_kernel::message_type& type) const noexcept {
  return dispatcher_->setup().types.find_acceptor(type);
}

tell_outcome key_target::offer_undecoded(std::unique_ptr<actor_kernel::undecoded_message>& message,
                                         actor_kernel::cell& /*spare*/) {
  const auto* const type = dispatcher_->setup().types.find_type(message->type()->name);
  if (type == nullptr) return tell_outcome::unsendable;
  message->outlives_instance = true;
  if (const auto outcome = dispatcher_->try_deliver(*this, *message)) {
    if (outcome != tell_outcome::accepted) return report(*outcome, *message, on_refusal::report);
    (void)message.release();
    return *outcome;
  }
  erased_message_ptr item = std::make_unique<routed_bytes>(std::move(message), *type);
  const auto outcome = send(item, on_refusal::report);
  if (outcome != tell_outcome::accepted) message = static_cast<routed_bytes&>(*item).take();
  return outcome;
}

actor_kernel::ref_target_ptr key_target::mailbox_owner() { return dispatcher_->local_actor(*this); }

void key_target::count_ask(const error* failure) const noexcept {
  if (auto* const asks = dispatcher_->setup().asks) {
    asks->count(failure != nullptr ? actor_kernel::outcome_of_ask(*failure) : actor_kernel::ask_outcome::answered);
  }
}

std::optional<actor_kernel::wait_key> key_target::backpressure() const { return dispatcher_->backpressure(*this); }

void key_target::queue_mark(std::unique_ptr<actor_kernel::envelope> mark) {
  dispatcher_->queue_mark(key_, std::move(mark));
}

void key_target::handle_credit() { dispatcher_->flush_key(key_); }

tell_outcome key_target::send(erased_message_ptr& item, on_refusal refusal_mode) {
  item->outlives_instance = true;
  const auto outcome = dispatcher_->send(*this, item);
  return outcome == tell_outcome::accepted ? outcome : report(outcome, *item, refusal_mode);
}

tell_outcome key_target::report(tell_outcome outcome, const actor_kernel::envelope& item, on_refusal refusal_mode) {
  // The link protocol has no code for rejecting a message as `overloaded` or `too_large`. So in these cases, fail the
  // ask from here.
  const bool fails_ask =
      outcome == tell_outcome::overloaded || (outcome == tell_outcome::too_large && item.is_encoded && item.request);
  if (fails_ask || refusal_mode == on_refusal::dead_letter) reject(item, actor_kernel::reason_of(outcome));
  return fails_ask ? tell_outcome::accepted : outcome;
}

void key_target::reject(const actor_kernel::envelope& item, dead_letter_reason reason) {
  actor_kernel::kernel_state& system = *dispatcher_->setup().kernel;
  if (reason != dead_letter_reason::unsendable) return actor_kernel::reject(system, *this, item, reason);
  const auto* const routed = dynamic_cast<const erased_message*>(&item);
  const auto outcome = routed != nullptr && !routed->is_sendable() ? tell_outcome::unsendable : tell_outcome::too_large;
  system.dead_letter_sink().publish(actor_kernel::refs::any(this), *item.type(), reason, cause_of(outcome, *this));
  if (!item.request) return;
  fail_request(system, *item.request, to_result(outcome, *this).error(), actor_kernel::delivery_status::not_delivered);
}

}  // namespace muster::placement
