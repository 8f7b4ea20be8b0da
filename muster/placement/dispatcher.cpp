#include "muster/placement/dispatcher.hpp"

#include <algorithm>
#include <utility>

#include "muster/actor/kernel_state.hpp"

namespace muster::placement {
namespace {

using actor_kernel::tell_outcome;

class encoded_message final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
 public:
  encoded_message(std::string_view type, byte_view content) noexcept : type_{type}, content_{content} {}
  [[nodiscard]] std::string_view name() const override { return type_; }
  void write(byte_writer& into) const override { into.raw(content_); }

 private:
  const std::string_view type_;
  const byte_view content_;
};

}  // namespace

const actor_node* dispatcher::state::remote_owner(std::size_t slot) const {
  const auto owner = std::ranges::find_if(remote, [&](const auto& entry) { return entry.second[slot]; });
  return owner == remote.end() ? nullptr : &owner->first;
}

// --- reads ---

actor_kernel::endpoint_ptr dispatcher::find(std::string_view key) {
  const bool is_valid = setup_.kind == layout::singleton ? key == singleton_key : !key.empty();
  return is_valid && key.size() <= key_bytes_max ? new key_endpoint{shared_from_this(), key} : nullptr;
}

std::optional<actor_node> dispatcher::node_of(std::string_view key) const {
  const std::size_t slot = slot_of(setup_.kind, key);
  return state_.with([&](const state& locked) -> std::optional<actor_node> {
    if (locked.local[slot]) return setup_.kernel->node();
    if (const actor_node* const owner = locked.remote_owner(slot)) return *owner;
    return std::nullopt;
  });
}

std::size_t dispatcher::actor_count() const {
  return state_.with([](const state& locked) { return locked.actors ? locked.actors->size() : 0; });
}

std::size_t dispatcher::waiting_count() const {
  return state_.with([](const state& locked) { return locked.waiting_count; });
}

bool dispatcher::has_room(const key_endpoint& to) const {
  return state_.with([&](const state& locked) {
    // Messages wait for a reason that more messages would not remove, so the sender should pause.
    if (locked.waiting.contains(to.key()) || !can_wait(locked, to.key(), /*size_bytes=*/0)) return false;
    if (locked.local[to.slot()]) {
      const auto actor = locked.actors->find(to);
      return !actor || actor->has_room();
    }
    const actor_node* const owner = locked.remote_owner(to.slot());
    const auto cluster_route = owner != nullptr ? setup_.kernel->route() : nullptr;
    return cluster_route == nullptr || cluster_route->has_room({*owner, to.path(), any_incarnation});
  });
}

actor_kernel::endpoint_ptr dispatcher::local_actor(const key_endpoint& to) const {
  return state_.with([&](const state& locked) {
    return locked.local[to.slot()] && !locked.waiting.contains(to.key()) ? locked.actors->find(to) : nullptr;
  });
}

cluster::tenant_figures dispatcher::figures() const {
  return state_.with([&](const state& locked) {
    return cluster::tenant_figures{.kind = setup_.kind == layout::singleton ? "singleton" : "entities",
                                   .name = setup_.name,
                                   .actors = locked.actors ? locked.actors->size() : 0,
                                   .waiting_messages = locked.waiting_count,
                                   .slots_gained = locked.slots_gained,
                                   .slots_lost = locked.slots_lost};
  });
}

// --- messages ---

tell_outcome dispatcher::send(key_endpoint& to, erased_message_ptr& item) {
  const auto local_outcome = state_.with([&](state& locked) {
    const bool is_direct = locked.local[to.slot()] && !locked.waiting.contains(to.key());
    return is_direct ? locked.actors->deliver(to, item) : std::nullopt;
  });
  if (local_outcome) return *local_outcome;

  byte_writer into;
  item->write(into);
  bytes encoded = std::move(into).take();
  return state_.with([&](state& locked) {
    if (locked.is_closed) return tell_outcome::stopped;
    if (!locked.waiting.contains(to.key())) {
      if (const auto outcome = try_send(locked, to, item, encoded)) return *outcome;
    }
    if (!item->has_credit() && !can_wait(locked, to.key(), encoded.size())) return tell_outcome::full;
    ++locked.waiting_count;
    locked.waiting_bytes += encoded.size();
    const instant deadline =
        actor_kernel::deadline_after(setup_.kernel->executor().now(), setup_.options.waiting_timeout);
    locked.waiting[std::string{to.key()}].push_back(
        {&to, std::move(item), std::move(encoded), deadline, locked.local[to.slot()]});
    return tell_outcome::accepted;
  });
}

bool dispatcher::can_wait(const state& locked, std::string_view key, std::size_t size_bytes) const {
  // `waiting_max` limits the waiting messages of all entities together. The messages that already wait for `key` count
  // twice in this check, so that one stuck entity can use only half of the limit.
  const auto key_queue = locked.waiting.find(key);
  const std::size_t waiting_for_key =
      setup_.kind == layout::entities && key_queue != locked.waiting.end() ? key_queue->second.size() : 0;
  return locked.waiting_count + waiting_for_key < setup_.options.waiting_max &&
         locked.waiting_bytes + size_bytes <= setup_.options.waiting_bytes_max;
}

std::optional<tell_outcome> dispatcher::try_send(state& locked, const key_endpoint& to, erased_message_ptr& item,
                                                 byte_view encoded) const {
  if (locked.local[to.slot()]) return locked.actors->deliver(to, item);
  const actor_node* const owner = locked.remote_owner(to.slot());
  const auto cluster_route = owner != nullptr ? setup_.kernel->route() : nullptr;
  if (cluster_route == nullptr) return std::nullopt;
  const auto outcome =
      cluster_route->tell({*owner, to.path(), any_incarnation}, encoded_message{item->type()->name, encoded});
  if (outcome) {
    item->handle_sent();
    return tell_outcome::accepted;
  }
  if (outcome.error().code == errc::invalid_argument) return tell_outcome::too_large;
  return std::nullopt;  // the node is unreachable, or its send queue is full
}

void dispatcher::flush_queue(state& locked, message_queue& queue, message_queue& finished) const {
  while (!queue.empty()) {
    waiting_message& first = queue.front();
    const instant now = setup_.kernel->executor().now();
    if (now >= first.item->deadline()) {
      first.refusal = dead_letter_reason::expired;
    } else {
      const auto outcome = first.was_local && locked.vacating[first.to->slot()]
                               ? locked.actors->deliver(*first.to, first.item)
                               : try_send(locked, *first.to, first.item, first.encoded);
      if (!outcome && !locked.is_closed && now < first.deadline) return;
      if (outcome != tell_outcome::accepted) {
        first.refusal = actor_kernel::reason_of(outcome.value_or(tell_outcome::unreachable));
      }
    }
    --locked.waiting_count;
    locked.waiting_bytes -= first.encoded.size();
    finished.splice(finished.end(), queue, queue.begin());
  }
}

void dispatcher::flush() {
  message_queue finished;
  state_.with([&](state& locked) {
    for (auto& [key, queue] : locked.waiting) flush_queue(locked, queue, finished);
    std::erase_if(locked.waiting, [](const auto& entry) { return entry.second.empty(); });
  });
  for (const waiting_message& entry : finished) {
    if (entry.refusal) entry.to->publish_dead_letter(*entry.item, *entry.refusal);
  }
}

void dispatcher::close() {
  set_lease(nullptr);
  (void)vacate(~slot_set{});
  // Destroy `actors` outside the lock. It holds the constructor arguments for the user's actor class, and destroying
  // those runs user code.
  const auto actors = state_.with([](state& locked) {
    locked.is_closed = true;
    return std::move(locked.actors);
  });
  flush();
}

// --- slots and actors ---

void dispatcher::host(actor_factory factory, actor_ref<actor_ended> region) {
  auto actors = std::make_unique<local_actors>(setup_, std::move(factory), std::move(region));
  state_.with([&](state& locked) { locked.actors = std::move(actors); });
}

void dispatcher::set_lease(std::shared_ptr<const actor_kernel::lease> lease) {
  state_.with([&](state& locked) {
    locked.slots_lost += locked.local.count();
    locked.local.reset();
    locked.vacating.reset();
    if (locked.actors) locked.actors->set_lease(std::move(lease));
  });
}

void dispatcher::set_routes(const slot_set& local, remote_slots remote) {
  state_.with([&](state& locked) {
    locked.slots_gained += (local & ~locked.local).count();
    locked.slots_lost += (locked.local & ~local).count();
    locked.vacating |= locked.local & ~local;
    locked.local = local;
    locked.remote = std::move(remote);
  });
}

slot_set dispatcher::vacate(const slot_set& slots) {
  slot_set vacated;
  if (slots.none()) return vacated;
  // Release the lock after each slot (a group of keys), so that senders can run in between.
  for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
    if (!slots[slot]) continue;
    state_.with([&](state& locked) {
      vacated[slot] = !locked.actors || locked.actors->stop_all(slot);
      if (vacated[slot]) locked.vacating.reset(slot);
    });
  }
  return vacated;
}

any_ref dispatcher::start_singleton() {
  return actor_kernel::refs::any(state_.with([](state& locked) {
    return locked.local[0] && locked.actors->has_lease() ? locked.actors->start(/*slot=*/0, singleton_key) : nullptr;
  }));
}

bool dispatcher::handle_ended(const actor_ended& notice) {
  return state_.with([&](state& locked) { return locked.actors->handle_ended(notice); });
}

void dispatcher::stop_idle() {
  // Release the lock after each slot, so that senders can run in between.
  for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
    state_.with([&](state& locked) { locked.actors->stop_idle(slot); });
  }
}

}  // namespace muster::placement
