#include "muster/receptionist/row_resolver.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/event.hpp"

namespace muster::receptionist {

row_resolver::row_resolver(std::shared_ptr<actor_kernel::kernel_state> system) noexcept : system_{std::move(system)} {}
row_resolver::~row_resolver() = default;

actor_kernel::ref_target_ptr row_resolver::find_own(const row& registration) const {
  return system_->find(registration.path.view(), actor_incarnation{registration.incarnation});
}

actor_address row_resolver::address_of(const row& registration) const {
  // For a local actor, ask the actor system for the node's identity, which changes when the node joins or rejoins a
  // cluster. The `origin` of a local registration does not follow these changes: its incarnation is always 0.
  actor_node node = registration.origin->is_own
                        ? system_->node()
                        : actor_node{std::string{registration.origin->id.node.view()},
                                     node_incarnation{registration.origin->id.incarnation.value()}};
  return {std::move(node), std::string{registration.path.view()}, actor_incarnation{registration.incarnation}};
}

void row_resolver::note_mismatch(const gossip::shared_text& key, std::string_view requested_type,
                                 const row& registration) {
  constexpr std::size_t logged_max = 4096;
  const bool is_new = logged_.with([&](auto& logged) {
    return logged.size() < logged_max && logged.emplace(key.view(), requested_type, registration.type.view()).second;
  });
  if (!is_new) return;
  mismatches_.fetch_add(1, std::memory_order_relaxed);
  // Log the first actor that has this wrong type. Further actors of that type are left out of listings too, but are not
  // logged.
  system_->write(
      event{severity::error, "service_type_differs"}
          .with("key", key)
          .with("asked_for", requested_type)
          .with("registered", registration.type)
          .with("first_left_out", address_of(registration))
          .with("message",
                "a listing omits actors, because they are registered under this key with a different message type than "
                "the requested one; use only one type for each key, and give it a `message_name`"));
}

}  // namespace muster::receptionist
