#include "muster/message/inbound.hpp"

#include <atomic>
#include <functional>
#include <map>
#include <utility>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"

namespace muster::message {
namespace {

struct table_entry {
  inbound_type type;
  std::string rival{};  ///< the C++ name of another type with the same `message_name`, if there is one
};
using table = actor_kernel::guarded<std::map<std::string_view, table_entry>>;

table& inbound_table() {
  // Created on first use, during static initialisation. Never destroyed, because actors may outlive static objects.
  static table& types = *new table;
  return types;
}

/// True once `check_message_names` has succeeded. A name conflict that arises later, from a library loaded at run time,
/// is then logged immediately.
std::atomic<bool> were_names_checked{false};  // NOLINT(cppcoreguidelines-avoid-non-const-global-variables)

bool is_in_unnamed_namespace(std::string_view cpp_name) {
  return cpp_name.contains("{anonymous}") || cpp_name.contains("(anonymous");
}

}  // namespace

void add_inbound(const inbound_type& entry) {
  const auto registered = inbound_table().with(
      [&](auto& types) { return types.emplace(entry.name, table_entry{entry}).first->second.type; });
  // Compare the C++ names, because a program and a shared library may register the same type with different function
  // pointers. For a type in an unnamed namespace, compare the function pointers too, because another source file may
  // have a different type with the same C++ name.
  const bool is_same =
      registered.cpp_name == entry.cpp_name &&
      (registered.decode_and_deliver == entry.decode_and_deliver || !is_in_unnamed_namespace(entry.cpp_name));
  const bool has_two_shapes = registered.shape != entry.shape && registered.shape != nullptr && entry.shape != nullptr;
  if (has_two_shapes && registered.shape() != entry.shape()) actor_kernel::keep_types_apart(entry.name);
  if (is_same) return;
  inbound_table().with([&](auto& types) { types.at(entry.name).rival = entry.cpp_name; });
  if (!were_names_checked) return;
  standard_error_log().write(event{severity::error, "message_type_differs"}
                                 .with("type", entry.name)
                                 .with("message", check_message_names().error().message));
}

result<void> check_message_names() {
  return inbound_table().with([](const auto& types) -> result<void> {
    for (const auto& [name, entry] : types) {
      if (entry.rival.empty()) continue;
      return fail(errc::conflict,
                  "two message types have the name '{}': {} and {}; give one of them another message_name", name,
                  entry.type.cpp_name, entry.rival);
    }
    were_names_checked = true;
    return {};
  });
}

const inbound_type* find_inbound(std::string_view name) {
  return inbound_table().with([&](const auto& types) -> const inbound_type* {
    const auto found = types.find(name);
    // Entries are never removed, so the pointer stays valid.
    return found == types.end() || !found->second.rival.empty() ? nullptr : &found->second.type;
  });
}

std::shared_ptr<const cluster::inbound_codecs> inbound_messages(std::shared_ptr<const ice_streams> streams) {
  auto out = std::make_shared<cluster::inbound_codecs>();
  out->set_fallback([streams = std::move(streams)](std::string_view name) -> cluster::inbound_codecs::decoder {
    const inbound_type* const entry = find_inbound(name);
    if (entry == nullptr) return {};
    // This code runs for each message. The decoder captures only two raw pointers, so that `std::function` need not
    // allocate. The enclosing lambda keeps `streams` alive.
    return [decode = entry->decode_and_deliver, stream_source = streams.get()](
               const actor_system& system, const actor_address& to, byte_view content) {
      return decode(system, to, content, stream_source);
    };
  });
  out->set_shapes([](std::string_view name) {
    const inbound_type* const entry = find_inbound(name);
    return entry != nullptr && entry->shape != nullptr ? entry->shape() : std::string{};
  });
  return out;
}

}  // namespace muster::message
