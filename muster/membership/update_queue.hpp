#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "muster/membership/member.hpp"
#include "muster/membership/messages.hpp"
#include "muster/membership/slot_index.hpp"

namespace muster::membership {

/// The updates that the local member still has to gossip. Each item is a `claim` about the state of a member, and there
/// is at most one item for each incarnation (run) of a member. The item that has been sent least often goes first
/// (SWIM, section 4.1); at a tie, the newest does. An item is dropped once it has been sent often enough.
///
/// When many members join at once, the queue holds an item for each. So items are kept small (about 60 bytes), and an
/// empty queue frees its memory. Internal to this directory.
class update_queue {
 public:
  /// A queued piece of gossip about one member. Unlike a `claim`, it owns its data; `claim` documents the fields.
  struct item {
    member_ptr member;
    claim_state state{};
    std::uint32_t counter{0};
    incarnation accuser;
    std::uint32_t ttl_s{0};
  };

  /// Queues an item, replacing any queued item about the same incarnation.
  void put(item update);
  void clear();

  [[nodiscard]] bool empty() const noexcept { return size() == 0; }
  [[nodiscard]] std::size_t size() const noexcept { return items_.size() - free_slots_.size() - taken_.size(); }

  /// Appends to `out` as many claims as fit into `space_bytes` when encoded. The claims hold views into the items, so
  /// encode them before you call `mark_sent`. That call counts the transmission and puts the items back into the
  /// queue, except those that have now been sent `times_max` times.
  void take(std::vector<claim>& out, std::size_t space_bytes);
  void mark_sent(std::size_t times_max);

 private:
  using slot = slot_index::slot;

  struct queued_item : item {
    std::uint32_t times_sent{0};
    std::uint64_t age{0};  ///< lower is newer
  };
  static_assert(sizeof(queued_item) <= 48);

  [[nodiscard]] static std::uint64_t key_of(const member* member) noexcept;
  void drop(slot index);
  /// Queues items that have been sent `times_sent` times. `group` is sorted by age.
  void insert(std::size_t times_sent, std::span<const slot> group);
  void dequeue(slot index);

  std::vector<queued_item> items_;
  std::vector<slot> free_slots_;
  slot_index by_member_;
  std::vector<std::deque<slot>> by_transmissions_;  // indexed by the number of transmissions; newest item first
  std::vector<slot> taken_;                         // the items between `take` and `mark_sent`, in order
  std::uint64_t next_age_{~std::uint64_t{0}};       // the `age` of the next item; counts down
};

/// Converts a queued item to a claim. The claim's name, address and metadata are views into `*update.member`.
[[nodiscard]] claim to_claim(const update_queue::item& update) noexcept;

}  // namespace muster::membership
