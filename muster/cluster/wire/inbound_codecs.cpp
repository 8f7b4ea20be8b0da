#include "muster/cluster/wire/inbound_codecs.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/wire/missing_answer.hpp"
#include "muster/cluster/wire/path_messages.hpp"

namespace muster::cluster {

std::string inbound_codecs::shape_of(std::string_view name) const {
  // Report no shape (byte layout) for the library's own messages, because they have their own compatibility rules for
  // upgrades.
  return shapes_ && !decoders_.contains(name) && !name.starts_with("muster.") ? shapes_(name) : std::string{};
}

inbound_codecs::decoder inbound_codecs::find(std::string_view name) const {
  if (const auto found = decoders_.find(name); found != decoders_.end()) return found->second;
  return fallback_ ? fallback_(name) : decoder{};
}

std::optional<delivery_failure> inbound_codecs::deliver(const actor_system& system, const actor_address& to,
                                                        std::string_view name, byte_view content) const {
  if (name == actor_kernel::unanswered_name) {  // a local actor has called `ask`, and the other node will not answer
    byte_reader reader{content};
    const std::string asked_path{content.empty() ? "" : reader.string()};
    const auto asker = system.kernel()->find(to.path, to.incarnation);
    if (asker && reader.at_end()) {
      asker->handle_unanswered(asked_path);
    } else if (asker) {
      const error cause = read_missing_answer(reader);
      is_safe_to_repeat(cause) ? asker->refuse_call(cause) : (void)asker->try_fail_ask(cause);
    }
    return std::nullopt;
  }
  if (name == path_answer::message_name) {
    return read_and_tell<path_answer, path_codec<path_answer>>(system, to, content);
  }
  if (const decoder handler = find(name)) return handler(system, to, content);
  const auto target = system.resolve(to);
  return !target || target->is_stopped() ? delivery_failure::stopped : delivery_failure::unhandled;
}

void write_address(byte_writer& writer, const actor_address& address) {
  writer.string(address.node.name);
  writer.size(address.node.incarnation.value());
  writer.string(address.path);
  writer.size(address.incarnation.value());
}

actor_address read_address(byte_reader& reader) {
  actor_address out;
  out.node.name = reader.string();
  out.node.incarnation = node_incarnation{reader.size()};
  out.path = reader.string();
  out.incarnation = actor_incarnation{reader.size()};
  return out;
}

}  // namespace muster::cluster
