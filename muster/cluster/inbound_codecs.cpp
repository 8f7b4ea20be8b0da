#include "muster/cluster/inbound_codecs.hpp"

#include "muster/actor/kernel_state.hpp"
#include "muster/cluster/path_messages.hpp"

namespace muster::cluster {

std::optional<delivery_failure> inbound_codecs::deliver(const actor_system& system, const actor_address& to,
                                                        std::string_view name, byte_view content) const {
  if (name == actor_kernel::unanswered_name) {
    if (const auto asker = system.kernel()->find(to.path, to.incarnation)) asker->handle_unanswered();
    return std::nullopt;
  }
  if (name == path_answer::message_name) {
    return read_and_tell<path_answer, path_codec<path_answer>>(system, to, content);
  }
  const auto known = by_name_.find(name);
  if (known != by_name_.end()) return known->second(system, to, content);
  if (others_) {
    if (const decoder handler = others_(name)) return handler(system, to, content);
  }
  const auto target = system.resolve(to);
  return !target || target->is_stopped() ? delivery_failure::stopped : delivery_failure::unhandled;
}

void write_address(byte_writer& into, const actor_address& address) {
  into.string(address.node.name);
  into.size(address.node.incarnation.value());
  into.string(address.path);
  into.size(address.incarnation.value());
}

actor_address read_address(byte_reader& from) {
  actor_address out;
  out.node.name = from.string();
  out.node.incarnation = node_incarnation{from.size()};
  out.path = from.string();
  out.incarnation = actor_incarnation{from.size()};
  return out;
}

}  // namespace muster::cluster
