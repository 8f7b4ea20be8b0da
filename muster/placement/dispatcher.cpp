#include "muster/placement/dispatcher.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/actor/kernel/rejection.hpp"

namespace muster::placement {
namespace {

using actor_kernel::tell_outcome;
using handoff_stage = local_actors::handoff_stage;

std::uint8_t depth_of(const erased_message& item) noexcept { return item.request ? item.request->depth : 0; }

/// True if the message's sender must be told of a failure before this node leaves the cluster.
bool has_waiting_sender(const erased_message& item) noexcept { return item.request || item.is_from_guest(); }

class encoded_message final : public outbound_message {  // NOLINT(cppcoreguidelines-virtual-class-destructor): is final
 public:
  encoded_message(const erased_message& item, byte_view content) noexcept : item_{item}, content_{content} {}
  [[nodiscard]] std::string_view name() const override { return item_.type()->name; }
  void write(byte_writer& into) const override { into.raw(content_); }
  [[nodiscard]] bool has_credit() const override { return item_.has_credit(); }
  [[nodiscard]] const actor_kernel::request_record* request() const override { return item_.request.get(); }
  [[nodiscard]] const actor_kernel::shared_trace* trace() const override { return item_.trace.get(); }
  [[nodiscard]] std::optional<byte_view> encoded() const override { return content_; }

 private:
  const erased_message& item_;
  const byte_view content_;
};

}  // namespace

bool dispatcher::state::is_direct(const key_target& to) const {
  return table.local()[to.slot()] && !waiting.contains(to.key()) && !table.holder_of(to.hashed_key());
}

bool dispatcher::state::is_unroutable(const key_target& to) const {
  return (refuses == refusal::unroutable || !outage.empty()) && !table.local()[to.slot()] &&
         table.remote_owner(to.slot()) == nullptr && !table.holder_of(to.hashed_key()) &&
         !table.is_leaving(to.hashed_key());
}

// --- reads ---

bool dispatcher::is_valid(std::string_view key) const noexcept {
  return setup_.kind == layout::singleton ? key == singleton_key : !key.empty() && key.size() <= key_bytes_max;
}

actor_kernel::ref_target_ptr dispatcher::find(std::string_view key) {
  return is_valid(key) ? new key_target{shared_from_this(), key} : nullptr;
}

std::optional<actor_node> dispatcher::node_of(std::string_view key) const {
  const key_hash hash = hash_of(setup_.kind, key);
  const std::size_t slot = slot_of(hash);
  return state_.with([&](const state& locked) -> std::optional<actor_node> {
    if (locked.table.holder_of(hash)) return std::nullopt;
    if (locked.table.local()[slot]) return setup_.kernel->node();
    if (const actor_node* const owner = locked.table.remote_owner(slot)) return *owner;
    return std::nullopt;
  });
}

std::size_t dispatcher::actor_count() const {
  return state_.with([](const state& locked) { return locked.actors ? locked.actors->size() : 0; });
}

std::size_t dispatcher::waiting_count() const {
  return state_.with([](const state& locked) { return locked.waiting_count + locked.exempt_count; });
}

std::vector<std::uint64_t> dispatcher::sent_asks(
    const std::function<bool(const route_table&, key_hash)>& matches) const {
  const auto asks = setup_.kernel->asks().find_all([prefix = setup_.path + '/'](const actor_kernel::pending_ask& ask) {
    return ask.target() != nullptr && !ask.target()->is_remote() && ask.target()->stands_for_key() &&
           ask.target()->path().starts_with(prefix);
  });
  std::vector<std::uint64_t> numbers;
  state_.with([&](const state& locked) {
    std::set<const actor_kernel::request_record*> unsent;
    for (const auto& [key, queue] : locked.waiting) {
      for (const waiting_message& entry : queue) unsent.insert(entry.item->request.get());
    }
    for (const auto& ask : asks) {
      const auto& to = static_cast<const key_target&>(*ask->target());
      if (matches(locked.table, to.hashed_key()) && !unsent.contains(&ask->record())) {
        numbers.push_back(ask->record().ask);
      }
    }
  });
  return numbers;
}

std::optional<actor_kernel::wait_key> dispatcher::backpressure(const key_target& to) const {
  const actor_kernel::wait_key for_queues{&setup_.kernel->waits, queues_source(), to.hash()};
  const actor_kernel::wait_key for_routes{&setup_.kernel->waits, routes_source(), to.hash()};
  return state_.with([&](const state& locked) -> std::optional<actor_kernel::wait_key> {
    if (!can_wait(locked, to.key(), /*size_bytes=*/0)) return for_queues;
    if (const auto queue = locked.waiting.find(to.key()); queue != locked.waiting.end()) {
      // Messages are already waiting, so the sender should pause. But guests can keep a queue non-empty forever. In
      // that case, give local senders a share of the queue's limits, so that they do not starve.
      if (!queue->second.front().item->is_from_guest()) return for_queues;
      if (!locked.is_throttled(to)) return for_routes;
      constexpr std::size_t share_divisor = 8;
      const bool has_share = locked.waiting_count <= setup_.options.waiting_max / share_divisor &&
                             locked.waiting_bytes <= setup_.options.waiting_bytes_max / share_divisor;
      return has_share ? std::nullopt : std::optional{for_queues};
    }
    if (locked.table.holder_of(to.hashed_key())) return for_routes;
    if (locked.table.local()[to.slot()]) {
      const auto actor = locked.actors->find(to);
      return actor ? actor->backpressure() : std::nullopt;
    }
    const actor_node* const owner = locked.table.remote_owner(to.slot());
    const auto cluster_route = owner != nullptr ? setup_.kernel->route() : nullptr;
    return cluster_route ? cluster_route->backpressure({*owner, to.path(), any_incarnation}) : std::nullopt;
  });
}

actor_kernel::ref_target_ptr dispatcher::local_actor(const key_target& to) const {
  return state_.with([&](const state& locked) { return locked.is_direct(to) ? locked.actors->find(to) : nullptr; });
}

cluster::lease_holder_metrics dispatcher::metrics() const {
  return state_.with([&](const state& locked) {
    return cluster::lease_holder_metrics{.kind = setup_.kind == layout::singleton ? "singleton" : "entities",
                                         .name = setup_.name,
                                         .actors = locked.actors ? locked.actors->size() : 0,
                                         .waiting_messages = locked.waiting_count + locked.exempt_count,
                                         .slots_gained = locked.slots_gained,
                                         .slots_lost = locked.slots_lost,
                                         .destroyed_coroutines = locked.actors ? locked.actors->lost_coroutines() : 0};
  });
}

// --- messages ---

std::optional<tell_outcome> dispatcher::try_deliver(const key_target& to, actor_kernel::undecoded_message& item) {
  if (!has_guest_traffic_ && cluster::is_guest_name(item.sender().name)) has_guest_traffic_ = true;
  return state_.with([&](state& locked) {
    return locked.is_direct(to) ? locked.actors->deliver(to, item, handoff_stage::stays) : std::nullopt;
  });
}

bool dispatcher::try_send_away(std::string_view key, erased_message& item) {
  const key_hash hash = hash_of(setup_.kind, key);
  if (!is_valid(key) || may_be_local_.at(slot_of(hash)).load(std::memory_order_relaxed)) return false;
  const bytes encoded = item.to_bytes();
  return state_.with([&](state& locked) {
    if (locked.is_closed || locked.table.local()[slot_of(hash)] || locked.waiting.contains(key)) return false;
    const actor_node* const owner = locked.table.holder_of(hash) ? nullptr : locked.table.remote_owner(slot_of(hash));
    return owner != nullptr && send_to_node(locked, *owner, key, item, encoded) == tell_outcome::accepted;
  });
}

tell_outcome dispatcher::send(key_target& to, erased_message_ptr& item) {
  if (may_be_local_.at(to.slot()).load(std::memory_order_relaxed)) {
    const auto outcome = state_.with([&](state& locked) -> attempt {
      const bool is_outsider =
          item->request && !item->is_forwarded() && actor_kernel::cell::running_here().value() == 0;
      if (locked.refuses != refusal::none && is_outsider) return tell_outcome::stopped;
      return locked.is_direct(to) ? deliver(locked, to, item, handoff_stage::stays) : std::nullopt;
    });
    if (outcome) return *outcome;
  }
  bytes encoded = item->to_bytes();
  message_queue finished;
  const auto outcome = state_.with([&](state& locked) { return send_or_queue(locked, to, item, encoded, finished); });
  reject_refused(finished);
  return outcome;
}

tell_outcome dispatcher::send_or_queue(state& locked, key_target& to, erased_message_ptr& item, bytes& encoded,
                                       message_queue& finished) const {
  const bool is_unroutable = has_waiting_sender(*item) && locked.is_unroutable(to);
  if (locked.is_closed || (is_unroutable && locked.refuses == refusal::unroutable)) return tell_outcome::stopped;
  if (is_unroutable && item->request) {
    finished.emplace_back(&to, std::move(item)).failure = dead_letter_reason::unreachable;
    return tell_outcome::accepted;
  }
  const auto host = locked.table.holder_of(to.hashed_key());
  const bool is_local = locked.table.local()[to.slot()];
  if (host && host->node != nullptr && item->sender() != nullptr && *item->sender() == *host->node) {
    add_to_backlog(locked, to, std::move(item), std::move(encoded));
    return tell_outcome::accepted;
  }
  // Deliver a forwarded message to an actor that is still finishing its work here during a handoff. Other nodes forward
  // only the messages that this work needs. The rule does not apply if the key's slot has become local again.
  const bool is_needed_here =
      host && host->node == nullptr && !is_local && item->is_forwarded() && locked.table.is_leaving(to.hashed_key());
  if (!locked.waiting.contains(to.key())) {
    if (const auto outcome =
            is_needed_here ? deliver_to_leaving(locked, to, item, encoded) : try_send(locked, to, item, encoded)) {
      return *outcome;
    }
  }
  // Nested asks (those made while handling another request) bypass the queue limit, so that accepted work can finish.
  // Their number is bounded by the coroutines that await them.
  const bool is_nested = depth_of(*item) != 0;
  const bool is_exempt = item->is_from_guest();
  if (!item->has_credit() && !is_nested && !is_exempt && !can_wait(locked, to.key(), encoded.size())) {
    setup_.record_refusal(request_outcome::mailbox_full);
    return tell_outcome::full;
  }
  if (may_expire(*item)) item->request->mark_waiting();
  item->grant_credit();
  ++(is_exempt ? locked.exempt_count : locked.waiting_count);
  if (!is_exempt) locked.waiting_bytes += encoded.size();
  const instant deadline =
      actor_kernel::deadline_after(setup_.kernel->executor().now(), setup_.options.waiting_timeout);
  const std::uint64_t sender = item->is_forwarded() ? other_nodes : actor_kernel::cell::running_here().value();
  // Leave a singleton's message free to go to another node, because it may be waiting for a singleton that cannot start
  // here.
  const bool was_local = host ? is_needed_here : is_local && setup_.kind == layout::entities;
  const auto queue = locked.waiting.try_emplace(std::string{to.key()}).first;
  queue->second.push_back(
      {&to, std::move(item), std::move(encoded), deadline, sender, was_local, /*failure=*/{}, is_exempt});
  if (host && is_needed(*host, queue->second.back())) flush_needed(locked, *host, queue->second, finished);
  if (queue->second.empty()) locked.waiting.erase(queue);
  return tell_outcome::accepted;
}

bool dispatcher::may_expire(const erased_message& item) const noexcept {
  return item.request && item.request->expires() && setup_.options.actors.sheds != shedding::never;
}

bool dispatcher::can_wait(const state& locked, std::string_view key, std::size_t size_bytes) const {
  // `waiting_max` limits the waiting messages of all entities together. The messages that already wait for `key` count
  // twice in this check, so that one stuck entity can use only half of the limit.
  const auto key_queue = locked.waiting.find(key);
  const std::size_t waiting_for_key = setup_.kind == layout::entities && key_queue != locked.waiting.end()
                                          ? std::min(key_queue->second.size(), locked.waiting_count)
                                          : 0;
  return locked.waiting_count + waiting_for_key < setup_.options.waiting_max &&
         locked.waiting_bytes + size_bytes <= setup_.options.waiting_bytes_max;
}

dispatcher::attempt dispatcher::deliver(state& locked, const key_target& to, erased_message_ptr& item,
                                        handoff_stage stay) {
  if (!locked.actors) return std::nullopt;
  locked.actors->prepare(*item);
  const attempt outcome = locked.actors->deliver(to, *item, stay);
  if (outcome == tell_outcome::accepted) (void)item.release();
  return outcome;
}

dispatcher::attempt dispatcher::send_to_node(state& locked, const actor_node& node, std::string_view key,
                                             erased_message& item, byte_view encoded) const {
  if (!item.is_sendable()) return tell_outcome::unsendable;
  const auto cluster_route = setup_.kernel->route();
  if (cluster_route == nullptr) return std::nullopt;
  locked.recipient.node = node;
  locked.recipient.path.assign(setup_.path).append(1, '/').append(key);
  locked.recipient.incarnation = any_incarnation;
  // Do not send a request that its caller has withdrawn. It stays in the queue, and expires at the next flush.
  if (item.request && !item.request->try_take()) return std::nullopt;
  const auto outcome = cluster_route->tell(locked.recipient, encoded_message{item, encoded});
  if (outcome) {
    item.handle_sent();
    if (locked.told_slots && !item.request) locked.told_slots->set(slot_of(setup_.kind, key));
    return tell_outcome::accepted;
  }
  if (outcome.error().code == errc::invalid_argument) return tell_outcome::too_large;
  if (outcome.error().code == errc::incompatible) return tell_outcome::unsendable;
  if (may_expire(item)) item.request->mark_waiting();
  return std::nullopt;  // the node is unreachable, or its send queue is full
}

dispatcher::attempt dispatcher::try_send(state& locked, const key_target& to, erased_message_ptr& item,
                                         byte_view encoded) const {
  if (locked.table.holder_of(to.hashed_key())) return std::nullopt;
  if (locked.table.local()[to.slot()]) return deliver(locked, to, item, handoff_stage::stays);
  const actor_node* const owner = locked.table.remote_owner(to.slot());
  if (owner == nullptr) return std::nullopt;
  if (item->is_from_guest() && locked.throttles_guests) {
    const auto cluster_route = setup_.kernel->route();
    if (cluster_route && !cluster_route->has_room({*owner, to.path(), any_incarnation})) return std::nullopt;
  }
  return send_to_node(locked, *owner, to.key(), *item, encoded);
}

void dispatcher::finish(state& locked, message_queue& queue, message_queue::iterator done, tell_outcome outcome,
                        message_queue& finished) {
  if (outcome != tell_outcome::accepted && !done->failure) done->failure = actor_kernel::reason_of(outcome);
  --(done->is_exempt ? locked.exempt_count : locked.waiting_count);
  if (!done->is_exempt) locked.waiting_bytes -= done->encoded.size();
  finished.splice(finished.end(), queue, done);
}

bool dispatcher::try_finish_first(state& locked, message_queue& queue, message_queue& finished) const {
  const instant now = setup_.kernel->executor().now();
  waiting_message& first = queue.front();
  attempt outcome;
  if (may_expire(*first.item) && now >= first.item->request->time.deadline) {
    first.failure = dead_letter_reason::expired;
  } else {
    outcome = first.was_local && locked.table.is_leaving(first.to->hashed_key())
                  ? deliver_to_leaving(locked, *first.to, first.item, first.encoded)
                  : try_send(locked, *first.to, first.item, first.encoded);
    // Extend the deadline of a guest's message that waits only because of backpressure. A member's message would
    // already be in the receiver's mailbox, where it could wait without a time limit.
    if (!outcome && first.item->is_from_guest() && locked.table.remote_owner(first.to->slot()) != nullptr) {
      first.deadline = actor_kernel::deadline_after(now, setup_.options.waiting_timeout);
    }
    if (!outcome && !locked.is_closed && now < first.deadline) return false;
  }
  finish(locked, queue, queue.begin(), outcome.value_or(tell_outcome::unreachable), finished);
  return true;
}

void dispatcher::flush_queue(state& locked, message_queue& queue, message_queue& finished) const {
  const instant now = setup_.kernel->executor().now();
  // Do not let messages expire while their actor is being handed off. A handoff always finishes, but a slow handler or
  // a large backlog can make it take long.
  if (!queue.empty() && now >= queue.front().deadline && locked.table.holder_of(queue.front().to->hashed_key())) {
    for (waiting_message& entry : queue)
      entry.deadline = actor_kernel::deadline_after(now, setup_.options.waiting_timeout);
  }
  while (!queue.empty() && try_finish_first(locked, queue, finished)) {
  }
  if (queue.empty()) return;
  const key_target& to = *queue.front().to;
  if (const auto host = locked.table.holder_of(to.hashed_key())) return flush_needed(locked, *host, queue, finished);
  if (!locked.is_unroutable(to)) return;
  for (auto next = queue.begin(); next != queue.end();) {
    const auto entry = next++;
    if (locked.refuses == refusal::unroutable && has_waiting_sender(*entry->item)) {
      finish(locked, queue, entry, tell_outcome::stopped, finished);
    } else if (entry->item->request) {
      finish(locked, queue, entry, tell_outcome::unreachable, finished);
    }
  }
}

bool dispatcher::is_needed(const holder& host, const waiting_message& entry) noexcept {
  if ((entry.was_local && host.node == nullptr) || host.needed_depth == pinned_key::all_messages) return true;
  return host.needed_depth != 0 && depth_of(*entry.item) >= host.needed_depth;
}

void dispatcher::flush_needed(state& locked, const holder& host, message_queue& queue, message_queue& finished) const {
  if (host.node == nullptr && !locked.table.is_leaving(queue.front().to->hashed_key())) return;

  // For each sender, its last message that the actor needs to finish its work.
  std::map<std::uint64_t, const waiting_message*> last_needed;
  for (const waiting_message& entry : queue) {
    if (is_needed(host, entry)) last_needed[entry.sender] = &entry;
  }
  for (auto next = queue.begin(); !last_needed.empty();) {
    const auto entry = next++;
    const auto last = last_needed.find(entry->sender);
    if (last == last_needed.end()) continue;
    if (last->second == &*entry) last_needed.erase(last);
    if (may_expire(*entry->item) && setup_.kernel->executor().now() >= entry->item->request->time.deadline) {
      entry->failure = dead_letter_reason::expired;
    }
    const attempt outcome = entry->failure ? tell_outcome::unreachable
                            : host.node != nullptr
                                ? send_to_node(locked, *host.node, entry->to->key(), *entry->item, entry->encoded)
                                : deliver_to_leaving(locked, *entry->to, entry->item, entry->encoded);
    if (!outcome) return;
    finish(locked, queue, entry, *outcome, finished);
  }
}

void dispatcher::reject_refused(const message_queue& finished) const {
  if (!finished.empty()) setup_.kernel->waits.wake_each(queues_source());
  for (const waiting_message& entry : finished) {
    if (entry.failure == dead_letter_reason::expired) setup_.record_refusal(request_outcome::expired);
    if (!entry.failure) continue;
    const bool lacks_host = entry.failure == dead_letter_reason::unreachable && entry.item->request;
    const std::string outage = lacks_host ? state_.with([](const state& locked) { return locked.outage; }) : "";
    if (outage.empty()) {
      entry.to->reject(*entry.item, *entry.failure);
    } else {
      setup_.kernel->dead_letter_sink().publish(actor_kernel::refs::any(entry.to.get()), *entry.item->type(),
                                                *entry.failure);
      fail_request(*setup_.kernel, *entry.item->request, {errc::unavailable, outage},
                   actor_kernel::delivery_status::not_delivered);
    }
    if (entry.item->is_from_guest() && !entry.item->request) entry.item->report_undelivered();
  }
}

void dispatcher::flush() {
  message_queue finished;
  state_.with([&](state& locked) {
    for (auto& [key, queue] : locked.waiting) flush_queue(locked, queue, finished);
    std::erase_if(locked.waiting, [](const auto& entry) { return entry.second.empty(); });
    send_backlogs(locked, finished);
  });
  setup_.kernel->waits.wake_each(routes_source());
  reject_refused(finished);
}

void dispatcher::close() {
  set_lease(nullptr);
  (void)vacate(~slot_set{});
  // Destroy `actors` outside the lock. It holds the constructor arguments for the user's actor class, and destroying
  // those runs user code.
  const auto actors = state_.with([&](state& locked) {
    locked.is_closed = true;
    settle_backlogs(locked);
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
    locked.slots_lost += locked.table.local().count();
    locked.table.handle_lost_lease();
    if (locked.actors) locked.actors->set_lease(std::move(lease));
  });
  // A sender may wait for the mailbox of an actor that has now lost its key, but is stuck in a handler.
  setup_.kernel->waits.wake_all();
}

void dispatcher::set_routes(routes current) {
  state_.with([&](state& locked) {
    const slot_set gained = current.local & ~locked.table.local();
    const slot_set lost = locked.table.local() & ~current.local;
    locked.slots_gained += gained.count();
    locked.slots_lost += lost.count();
    if (locked.actors) locked.actors->set_has_successor(current.has_successor);
    locked.table.update(std::move(current));
    settle_backlogs(locked);
    if ((gained | lost).none()) return;
    for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
      may_be_local_.at(slot).store(locked.table.local()[slot], std::memory_order_relaxed);
    }
  });
}

void dispatcher::set_refusal(refusal wanted) {
  state_.with([&](state& locked) { locked.refuses = wanted; });
}

void dispatcher::set_outage(std::string cause) {
  state_.with([&](state& locked) { locked.outage = std::move(cause); });
}

slot_set dispatcher::vacate(const slot_set& slots) {
  slot_set vacated;
  if (slots.none()) return vacated;
  std::vector<pinned_key> unsent;
  state_.with([&](const state& locked) { list_backlogs(locked, slots, unsent); });
  const slot_set with_backlogs = slots_of(unsent);
  // Release the lock after each slot (a group of keys), so that senders can run in between.
  for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
    if (!slots[slot]) continue;
    state_.with([&](state& locked) {
      vacated[slot] = !locked.actors || (locked.actors->stop_all(slot) && !with_backlogs[slot]);
      if (vacated[slot]) locked.table.handle_vacated(slot);
    });
  }
  return vacated;
}

pinned_keys dispatcher::review_pinned(const slot_set& stopping, std::size_t count_max) {
  return state_.with([&](state& locked) {
    const slot_set listed = locked.table.own_pinned_slots() & ~stopping;
    std::vector<pinned_key> keys;
    // If an actor was still serving asks, keep its key in the list until the next call, because more asks may be in
    // flight.
    for (const pinned_key& key : locked.table.own_pinned()) {
      if (key.needed_depth != 0 && listed[slot_of(key.hash)]) keys.push_back({key.hash});
    }
    for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
      if (listed[slot]) locked.actors->list_leaving(slot, keys);
    }
    std::vector<pinned_key> unsent;
    list_backlogs(locked, listed, keys);
    list_backlogs(locked, stopping, unsent);
    std::array<std::size_t, slots_max> unsent_counts{};
    for (const pinned_key& key : unsent) ++unsent_counts.at(slot_of(key.hash));
    slot_set added;
    std::size_t count = keys.size();
    for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
      const std::size_t key_count = locked.actors->size_of(slot) + unsent_counts.at(slot);
      if (!stopping[slot] || count + key_count > count_max) continue;
      count += key_count;
      added.set(slot);
      locked.actors->list_leaving(slot, keys);
    }
    list_backlogs(locked, added, keys);
    locked.table.set_own_pinned(sorted(std::move(keys)), stopping);
    settle_backlogs(locked);
    return locked.table.own_pinned();
  });
}

void dispatcher::stop_stalled(const actor_kernel::stop_schedule& times) {
  for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
    state_.with([&](state& locked) { locked.actors->stop_stalled(slot, times); });
  }
}

bool dispatcher::lacks_singleton() const {
  return state_.with([&](const state& locked) {
    return locked.table.local()[0] && locked.actors->size() == 0 &&
           !locked.table.holder_of(hash_of(setup_.kind, singleton_key));
  });
}

any_ref dispatcher::start_singleton() {
  return actor_kernel::refs::any(state_.with([](state& locked) {
    return locked.actors->has_lease() ? locked.actors->start(/*slot=*/0, singleton_key) : nullptr;
  }));
}

void dispatcher::stop_idle() {
  // Release the lock after each slot, so that senders can run in between.
  for (std::size_t slot = 0; slot < slot_count(setup_.kind); ++slot) {
    state_.with([&](state& locked) { locked.actors->stop_idle(slot); });
  }
}

}  // namespace muster::placement
