#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/messages.hpp"
#include "muster/membership/slot_index.hpp"

namespace muster::membership {

/// The current members of the cluster, as this participant (the local member) knows them. A *slot* is an index into the
/// table, and slot 0 holds the participant itself. The table also keeps a digest (hashes of its content, for comparing
/// with peers) and the order in which the members are pinged. It takes about 45 bytes per member, plus the shared
/// member object. Internal to this directory.
///
/// Invariants: names and addresses are unique, and the digest matches the content.
class member_table {
 public:
  using slot = slot_index::slot;
  static constexpr slot none = slot_index::none;
  static constexpr slot self = 0;

  struct entry {
    member_ptr member;         ///< null if the slot is free
    std::uint32_t counter{0};  ///< the member raises it to refute a suspicion (`claim::counter`)
    claim_state state{claim_state::alive};
    bool knows_us{false};  ///< the member has us in its table, so we need not send a `hello` before a `ping`
  };

  [[nodiscard]] const entry& at(slot index) const { return entries_[index]; }
  /// Adds a member and returns its slot. Neither its name nor its address may be in the table already.
  slot add(member_ptr member, claim_state state, std::uint32_t counter, prng& random);
  void remove(slot index);
  void set(slot index, claim_state state, std::uint32_t counter);
  void set_knows_us(slot index, bool value) { entries_[index].knows_us = value; }

  [[nodiscard]] slot find_name(std::string_view name) const;
  [[nodiscard]] slot find_address(std::string_view address) const;
  /// Returns the slot of the member with this name and incarnation, or `none`.
  [[nodiscard]] slot find(std::string_view name, incarnation number) const;
  [[nodiscard]] slot find(const member& member) const { return find(member.name, member.incarnation); }
  /// Speeds up the lookups of the members that `claims` (incoming gossip) mention, by prefetching their entries. A
  /// large table does not fit in the CPU cache.
  void prefetch(std::span<const claim> claims) const;

  [[nodiscard]] std::size_t size() const noexcept { return size_; }
  /// The number of reachable members, including those that are only suspected.
  [[nodiscard]] std::size_t reachable() const noexcept { return size_ - unreachable_; }
  [[nodiscard]] std::size_t unreachable() const noexcept { return unreachable_; }
  [[nodiscard]] std::size_t suspected() const noexcept { return suspected_; }

  /// Calls `visit(slot)` for every member.
  template <typename Visit>
  void for_each(const Visit& visit) const {
    for (slot index = 0; index < entries_.size(); ++index) {
      if (entries_[index].member) visit(index);
    }
  }

  /// Picks a random other member for which `is_eligible(slot)` is true, or returns `none`.
  template <typename Predicate>
  [[nodiscard]] slot pick(prng& random, const Predicate& is_eligible) const {
    // Try a few random slots first, because most slots are eligible. If all tries fail, scan from a random position.
    constexpr int tries = 16;
    for (int i = 0; i < tries; ++i) {
      const auto index = static_cast<slot>(random.below(entries_.size()));
      if (index != self && entries_[index].member && is_eligible(index)) return index;
    }
    const auto start = static_cast<slot>(random.below(entries_.size()));
    for (std::size_t i = 0; i < entries_.size(); ++i) {
      const auto index = static_cast<slot>((start + i) % entries_.size());
      if (index != self && entries_[index].member && is_eligible(index)) return index;
    }
    return none;
  }

  /// Returns the next member to ping. Successive calls return each of the other members once in random order, and then
  /// reshuffle (SWIM, section 4.3). `none` if this participant is alone.
  [[nodiscard]] slot next_to_probe(prng& random);

  /// The hash of the whole table. Equal tables have equal hashes in every process. A suspected member counts as alive.
  [[nodiscard]] std::uint64_t root() const noexcept;
  /// Divides the members into `count` buckets, and returns the hash of each bucket. `count` is a power of two, at most
  /// `buckets_max`.
  [[nodiscard]] std::vector<std::uint64_t> buckets(std::size_t count) const;
  /// Returns the number of hash buckets to use when a table of this size is compared with a peer's.
  [[nodiscard]] std::size_t bucket_count() const noexcept;

 private:
  [[nodiscard]] static std::uint64_t digest_of(const entry& entry) noexcept;
  void update_totals(const entry& entry, bool is_added);

  std::vector<entry> entries_;
  std::vector<slot> free_;
  slot_index by_name_;
  slot_index by_address_;
  std::size_t size_{0};
  std::size_t unreachable_{0};
  std::size_t suspected_{0};
  std::array<std::uint64_t, buckets_max> digest_{};  // for each bucket, the XOR of its members' `digest_of`
  std::vector<slot> order_;  // the probe order; a freed slot stays in it, so a reused slot may occur twice
  std::size_t order_position_{0};
};

}  // namespace muster::membership
