// The part of `dispatcher` that passes on the messages of guests. See docs/internals/protocols/guests.md.

#include <utility>

#include "muster/placement/dispatcher.hpp"

namespace muster::placement {

bool dispatcher::state::is_throttled(const key_target& to) const {
  return throttles_guests && table.remote_owner(to.slot()) != nullptr && !table.holder_of(to.hashed_key());
}

void dispatcher::queue_mark(std::string_view key, std::unique_ptr<actor_kernel::envelope> mark) {
  state_.with([&](state& locked) {
    const auto queue = locked.waiting.find(key);
    if (queue != locked.waiting.end()) queue->second.back().marks.push_back(std::move(mark));
  });
}

void dispatcher::flush_key(std::string_view key) {
  message_queue finished;
  state_.with([&](state& locked) {
    const auto queue = locked.waiting.find(key);
    if (queue == locked.waiting.end()) return;
    message_queue& messages = queue->second;
    while (!messages.empty() && messages.front().item->is_from_guest() &&
           try_finish_first(locked, messages, finished)) {
    }
    if (messages.empty()) locked.waiting.erase(queue);
  });
  reject_refused(finished);
}

void dispatcher::set_throttles_guests(bool throttles_guests) {
  state_.with([&](state& locked) { locked.throttles_guests = throttles_guests; });
}

std::set<actor_node> dispatcher::release_guests(const std::set<actor_node>& guests) {
  std::set<actor_node> released = guests;
  if (guests.empty()) return released;
  message_queue finished;
  state_.with([&](state& locked) {
    for (auto& [key, queue] : locked.waiting) {
      const key_target& to = *queue.front().to;
      const actor_node* owner = locked.is_throttled(to) ? locked.table.remote_owner(to.slot()) : nullptr;
      for (auto next = queue.begin(); next != queue.end();) {
        const auto entry = next++;
        const actor_node* const sender = entry->item->sender();
        if (sender == nullptr || !guests.contains(*sender)) continue;
        if (const attempt outcome =
                owner != nullptr ? send_to_node(locked, *owner, key, *entry->item, entry->encoded) : attempt{}) {
          finish(locked, queue, entry, *outcome, finished);
        } else {
          owner = nullptr;  // stop sending for this key, so that no later message overtakes this unsent one
          released.erase(*sender);
        }
      }
    }
    std::erase_if(locked.waiting, [](const auto& entry) { return entry.second.empty(); });
  });
  reject_refused(finished);
  return released;
}

slot_set dispatcher::take_told_slots() {
  return state_.with([](state& locked) { return std::exchange(locked.told_slots, slot_set{}).value_or(slot_set{}); });
}

}  // namespace muster::placement
