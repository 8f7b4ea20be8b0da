#include "muster/placement/key_endpoint.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/actor/undecoded_message.hpp"
#include "muster/placement/dispatcher.hpp"

namespace muster::placement {
namespace {

std::string path_of_key(std::string_view parent, std::string_view key) {
  std::string path;
  path.reserve(parent.size() + 1 + key.size());
  path.append(parent).append(1, '/').append(key);
  return path;
}

/// A message from another node. It is routed as bytes, and decoded only in the turn of the key's actor.
struct routed_bytes final : erased_message {
  [[nodiscard]] const actor_kernel::message_type* type() const noexcept override { return decoded_type; }
  [[nodiscard]] bool has_credit() const noexcept override { return message->has_credit(); }
  void write(byte_writer& into) override { into.raw(message->content()); }
  void handle_sent() noexcept override { message->handle_passed_on(); }
  void deliver(actor_kernel::cell& to) override { to.decode_in_turn(*message, to); }
  void handle_discarded(const actor_kernel::cell& receiver) override { message->handle_discarded(receiver); }

  const actor_kernel::message_type* decoded_type{nullptr};
  std::unique_ptr<actor_kernel::undecoded_message> message;
};

}  // namespace

key_endpoint::key_endpoint(std::shared_ptr<dispatcher> region_dispatcher, std::string_view key)
    : endpoint{path_of_key(region_dispatcher->setup().path, key), any_incarnation, std::hash<std::string_view>{}(key)},
      dispatcher_{std::move(region_dispatcher)},
      key_{std::string_view{path()}.substr(path().size() - key.size())},
      slot_{slot_of(dispatcher_->setup().kind, key)} {}

actor_node key_endpoint::node() const { return kernel().node(); }

const actor_kernel::kernel_state& key_endpoint::kernel() const noexcept { return *dispatcher_->setup().kernel; }

actor_kernel::erased_acceptor key_endpoint::find_acceptor(const actor_kernel::message_type& type) const noexcept {
  return dispatcher_->setup().types.find_acceptor(type);
}

actor_kernel::tell_outcome key_endpoint::offer_undecoded(std::unique_ptr<actor_kernel::undecoded_message>& message,
                                                         actor_kernel::cell& /*spare*/) {
  const auto* const type = dispatcher_->setup().types.find_type(message->type()->name);
  if (type == nullptr) return actor_kernel::tell_outcome::unsendable;
  auto routed = std::make_unique<routed_bytes>();
  routed->decoded_type = type;
  routed->message = std::move(message);
  erased_message_ptr item = std::move(routed);
  const auto outcome = send(item, actor_kernel::on_refusal::report);
  if (outcome != actor_kernel::tell_outcome::accepted) message = std::move(static_cast<routed_bytes&>(*item).message);
  return outcome;
}

actor_kernel::endpoint_ptr key_endpoint::mailbox_owner() { return dispatcher_->local_actor(*this); }

bool key_endpoint::has_room() const { return dispatcher_->has_room(*this); }

actor_kernel::tell_outcome key_endpoint::send(erased_message_ptr& item, actor_kernel::on_refusal refusal_mode) {
  const auto outcome = dispatcher_->send(*this, item);
  if (outcome != actor_kernel::tell_outcome::accepted && refusal_mode == actor_kernel::on_refusal::dead_letter) {
    publish_dead_letter(*item, actor_kernel::reason_of(outcome));
  }
  return outcome;
}

void key_endpoint::publish_dead_letter(const erased_message& item, dead_letter_reason reason) {
  dispatcher_->setup().kernel->dead_letter_sink().publish(actor_kernel::refs::any(this), *item.type(), reason);
}

}  // namespace muster::placement
