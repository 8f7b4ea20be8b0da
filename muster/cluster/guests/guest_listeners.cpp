#include "muster/cluster/guests/guest_listeners.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/conflated_ref.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/cluster/messaging/backoffs.hpp"

namespace muster::cluster::guests {

void guest_listeners::handle(const node_input::subscription& input) {
  std::erase_if(listeners_.subscribers,
                [&](const auto& known) { return known == input.subscriber || known.is_stopped(); });
  if (!input.is_wanted) return;
  listeners_.subscribers.push_back(input.subscriber);
  conflated_ref{input.subscriber}.tell({members(), {}});
}

void guest_listeners::handle(const node_input::add_lease_holder& input) {
  listeners_.lease_holders.push_back(input.lease_holder);
  notify_lease_holders(/*leave_guard=*/nullptr);
}

void guest_listeners::handle(const node_input::run_callback& input) {
  call_user_code("reading the registrations", [&] { input.callback(*this); });
}

void guest_listeners::publish(const guest_view::effects& effects) {
  if (effects.members_changed) {
    const auto current = std::make_shared<const member_snapshot>(view_.snapshot());
    state_.members.with([&](auto& snapshot) { snapshot = current; });
    // A new `conflated_ref` replaces no earlier message, so no event is lost, and it reaches even a full mailbox.
    for (const auto& subscriber : listeners_.subscribers) conflated_ref{subscriber}.tell({current, effects.events});
    notify_lease_holders(/*leave_guard=*/nullptr);
  }
  if (effects.registrations.empty()) return;
  record_backoffs(*state_.kernel.lock(), effects.registrations);
  // Iterate over a copy, because an observer may remove itself during the call.
  for (const auto& observer : std::vector{listeners_.observers})
    call_user_code("reading the registrations", [&] { observer->handle_update(effects.registrations); });
}

void guest_listeners::hand_over(std::function<void()> on_done) {
  notify_lease_holders(std::make_shared<pending_callback>(std::move(on_done)));
}

std::shared_ptr<const member_snapshot> guest_listeners::members() const {
  return state_.members.with([](const auto& snapshot) { return snapshot; });
}

void guest_listeners::notify_lease_holders(const std::shared_ptr<void>& leave_guard) const {
  for (const auto& lease_holder : listeners_.lease_holders)
    lease_holder.tell({members(), /*silenced=*/{}, /*lease=*/nullptr, leave_guard});
}

void guest_listeners::call_user_code(std::string_view doing, const std::function<void()>& function) const noexcept {
  std::string cause;
  try {
    return function();
  } catch (const std::exception& thrown) {
    cause = thrown.what();
  } catch (...) {
    cause = "an exception that is not a std::exception";
  }
  state_.kernel.lock()->write(event{severity::error, "function_of_user_failed"}
                                  .with("node", self().name)
                                  .with("doing", doing)
                                  .with("cause", cause)
                                  .with("message",
                                        "a callback that the program gave to its cluster node threw an exception; the "
                                        "node keeps running, but the callback needs a fix"));
}

result<bool> guest_listeners::add(const gossip::shared_text& key, const gossip::entry& /*entry*/) {
  return fail(errc::unsupported, "a guest cannot register an actor under '{}'; only a member can", key);
}

void guest_listeners::for_each_entry(
    std::string_view key, const std::function<void(const gossip::origin_id&, const gossip::entry&)>& visit) const {
  for (const gossip::change& known : view_.whole().changes) {
    if (known.key.view() == key) visit(known.origin, known.entry);
  }
}

bool guest_listeners::is_reachable(const actor_node& node) const {
  const member* const found = view_.snapshot().find(node);
  return found != nullptr && found->is_reachable;
}

void guest_listeners::observe(std::shared_ptr<registration_observer> observer) {
  listeners_.observers.push_back(observer);
  observer->handle_update(view_.whole());
}

void guest_listeners::stop_observing(const registration_observer& observer) {
  std::erase_if(listeners_.observers, [&](const auto& known) { return known.get() == &observer; });
}

}  // namespace muster::cluster::guests
