#include "muster/routing/local_topics.hpp"

#include <chrono>
#include <cstddef>
#include <limits>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/routing/topic_registrar.hpp"

namespace muster::routing {

any_key relay_key(std::string_view topic_name) {
  constexpr std::size_t bytes_max = 256;
  if (topic_name.empty() || topic_name.size() > bytes_max) {
    throw refused{{errc::invalid_argument, fmt::format("the name of the topic '{}' has {} bytes; it must have 1 to {}",
                                                       topic_name.substr(0, bytes_max), topic_name.size(), bytes_max)}};
  }
  return any_key{fmt::format("muster.topic/{}", topic_name)};
}

std::shared_ptr<local_topics> local_topics::for_receptionist(const receptionist::handle& services) {
  // One instance for each receptionist, keyed by the address of the receptionist's ref target. An instance keeps that
  // ref target alive, so the address cannot be reused while the instance exists.
  static actor_kernel::guarded<std::map<const actor_kernel::ref_target*, std::weak_ptr<local_topics>>> instances;
  const any_ref receptionist_ref = services.ref();
  return instances.with([&](auto& locked) {
    std::erase_if(locked, [](const auto& entry) { return entry.second.expired(); });
    std::weak_ptr<local_topics>& slot = locked[actor_kernel::refs::target(receptionist_ref).get()];
    auto instance = slot.lock();
    if (!instance) slot = instance = std::make_shared<local_topics>(services);
    return instance;
  });
}

local_topics::local_topics(receptionist::handle services) : receptionist_{std::move(services)} {}

actor_kernel::spawn_location local_topics::here() const {
  return {.kernel = receptionist_.kernel(), .tree_level = actor_kernel::cell::level::system};
}

result<void> local_topics::subscribe(const topic_id& id, const any_ref& subscriber, const relay_factory& make_relay) {
  if (receptionist_.is_guest()) {
    return fail(errc::unsupported, "a guest cannot subscribe to the topic '{}'; only a member can", id.name);
  }
  if (subscriber.is_stopped() || subscriber.is_remote() ||
      &actor_kernel::refs::target(subscriber)->kernel() != receptionist_.kernel().get()) {
    return fail(errc::invalid_argument, "{} cannot subscribe to the topic '{}'; only a running actor of this node can",
                subscriber, id.name);
  }
  return state_.with([&](state& locked) {
    result<void> outcome = locked.table.add(id, subscriber, receptionist_.settings());
    if (outcome) outcome = ensure_registrar_and_relay(locked, id, make_relay);
    if (outcome) outcome = locked.registrar.try_tell({id, subscriber});
    if (!outcome) locked.table.remove(id, subscriber);
    return outcome;
  });
}

result<void> local_topics::ensure_registrar_and_relay(state& locked, const topic_id& id,
                                                      const relay_factory& make_relay) {
  if (locked.relays.contains(id)) return {};
  const auto unique_name = [&](std::string_view kind) {
    return fmt::format("topics/{}-{}", kind, receptionist_.kernel()->next_unique_number());
  };
  if (!locked.registrar) {
    auto registrar = try_spawn<topic_registrar>(spawn_options{.name = unique_name("registrar"), .is_brief = true},
                                                shared_from_this());
    if (!registrar) return fail(std::move(registrar).error());
    locked.registrar = *registrar;
  }
  constexpr std::size_t backlog_max = 100'000;
  // Restart the relay actor after every exception, and do not mark it as non-blocking (`is_brief`). It copies each
  // message for this node's subscribers, and the copy constructor is user code, which may throw or block.
  constexpr supervision always_restart{.on_failure = supervision::action::restart,
                                       .restarts_max = std::numeric_limits<std::size_t>::max(),
                                       .window = std::chrono::milliseconds{1}};
  auto request =
      make_relay({.name = unique_name("relay"), .mailbox = {.capacity = backlog_max}, .on_failure = always_restart});
  if (!request) return fail(std::move(request).error());
  locked.relays.emplace(id, *std::move(request));
  return {};
}

void local_topics::unsubscribe(const topic_id& id, const any_ref& subscriber) {
  state_.with([&](state& locked) {
    if (locked.table.remove(id, subscriber)) (void)locked.registrar.try_tell({id, subscriber});
  });
}

subscriber_list local_topics::subscribers(const topic_id& id) {
  return state_.with([&](state& locked) { return locked.table.list(id); });
}

any_ref local_topics::relay(const topic_id& id) const {
  return state_.with(
      [&](const state& locked) { return locked.table.count(id) > 0 ? locked.relays.at(id).ref : any_ref{}; });
}

bool local_topics::is_subscriber(const any_ref& subscriber) const {
  return state_.with([&](const state& locked) { return locked.table.contains(subscriber); });
}

void local_topics::unsubscribe_all(const any_ref& subscriber) {
  const auto topics = state_.with([&](const state& locked) { return locked.table.topics_of(subscriber); });
  for (const topic_id& id : topics) unsubscribe(id, subscriber);
}

std::optional<receptionist::register_> local_topics::registration(const topic_id& id) const {
  return state_.with([&](const state& locked) {
    return locked.relays.contains(id) ? std::optional{locked.relays.at(id)} : std::nullopt;
  });
}

any_ref local_topics::take_unused_relay(const topic_id& id) {
  return state_.with([&](state& locked) -> any_ref {
    if (locked.table.count(id) > 0 || !locked.relays.contains(id)) return {};
    return locked.relays.extract(id).mapped().ref;
  });
}

}  // namespace muster::routing
