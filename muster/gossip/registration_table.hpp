#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "muster/gossip/identity.hpp"
#include "muster/gossip/sharded.hpp"
#include "muster/gossip/stable_hash.hpp"

namespace muster::gossip {

/// The registrations of all origins (an origin is one incarnation of a node), indexed by content, by key and by origin.
/// Each registration takes a 56-byte `slot`, linked into one list for its key and one for its origin. Slots can share
/// the memory of equal strings.
class registration_table {
 public:
  using slot_number = std::uint32_t;
  static constexpr slot_number none = 0xffff'ffffU;
  /// Identifies the node incarnation that made a registration. The caller assigns the numbers.
  using owner = std::uint32_t;

  /// The list of one node incarnation's registrations, oldest first. The caller stores the `chain` and passes it in.
  struct chain {
    slot_number first{none};
    slot_number last{none};
    std::uint32_t count{0};
  };

  struct slot {
    shared_text key;
    gossip::entry entry;
    owner owner_number{0};
    std::uint32_t hash{0};  ///< the slot's hash in `index_`, stored to avoid computing it again
    slot_number next_of_key{none};
    slot_number previous_of_key{none};
    slot_number next_of_owner{none};
    slot_number previous_of_owner{none};
  };

  registration_table() = default;
  registration_table(const registration_table&) = delete;
  registration_table& operator=(const registration_table&) = delete;

  /// Returns the registration's slot, or `none` if it does not exist. Here and in `add`, `hash` is the registration's
  /// `hash_of`.
  [[nodiscard]] slot_number find(owner owner_number, std::string_view key, const entry& entry,
                                 std::uint64_t hash) const;
  /// Stores a registration, which must not exist yet, and returns its slot.
  slot_number add(owner owner_number, chain& owner_chain, const registration& registration, std::uint64_t hash);
  void remove(slot_number index, chain& owner_chain);
  void move_to_end(slot_number index, chain& owner_chain);
  /// Frees excess memory after many removals.
  void shrink();

  [[nodiscard]] const slot& at(slot_number index) const noexcept {
    return (*pages_[index / page_slots])[index % page_slots];
  }
  [[nodiscard]] bool contains_key(std::string_view key) const { return count_of(key) != 0; }
  [[nodiscard]] std::size_t count_of(std::string_view key) const { return list_of(key).count; }
  [[nodiscard]] std::size_t key_count() const noexcept { return key_count_; }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

  template <typename Visit>
  void for_each_of_key(std::string_view key, Visit&& visit) const {
    for (slot_number i = list_of(key).first; i != none; i = at(i).next_of_key) {
      visit(at(i));
    }
  }
  template <typename Visit>
  void for_each_of(const chain& owner_chain, Visit&& visit) const {
    for (slot_number i = owner_chain.first; i != none; i = at(i).next_of_owner) {
      visit(at(i));
    }
  }
  template <typename Visit>
  void for_each_key(Visit&& visit) const {
    for (const auto& shard : keys_.shards()) {
      for (const auto& [key, list] : shard) visit(key, static_cast<std::size_t>(list.count));
    }
  }

 private:
  static constexpr std::size_t page_slots = 256;
  using page = std::array<slot, page_slots>;

  struct key_list {
    slot_number first{none};
    std::uint32_t count{0};
  };
  /// The key for looking up a registration in `index_`, which stores only slot numbers.
  struct probe {
    owner owner_number;
    std::string_view key;
    const gossip::entry& entry;
    std::uint32_t hash;
  };
  struct slot_hash {
    using is_transparent = void;
    using is_avalanching = void;
    const registration_table* table;
    std::size_t operator()(slot_number index) const noexcept { return mixed(table->at(index).hash); }
    std::size_t operator()(const probe& lookup_key) const noexcept { return mixed(lookup_key.hash); }
  };
  struct slot_equal {
    using is_transparent = void;
    const registration_table* table;
    bool operator()(slot_number left, slot_number right) const noexcept { return left == right; }
    bool operator()(const probe& left, slot_number right) const noexcept;
    bool operator()(slot_number left, const probe& right) const noexcept { return (*this)(right, left); }
  };
  using slot_set = boost::unordered_flat_set<slot_number, slot_hash, slot_equal>;

  [[nodiscard]] key_list list_of(std::string_view key) const;
  [[nodiscard]] slot& slot_at(slot_number index) noexcept { return (*pages_[index / page_slots])[index % page_slots]; }
  [[nodiscard]] slot_number allocate_slot();
  void append(slot_number index, chain& owner_chain);
  void unlink(slot_number index, chain& owner_chain);
  /// Returns an equal text from a small cache, so that repeated paths and types share memory.
  [[nodiscard]] const shared_text& intern(const shared_text& text);

  std::vector<std::unique_ptr<page>> pages_;
  slot_number free_{none};  ///< the free list, linked by `next_of_key`
  sharded<boost::unordered_flat_map<shared_text, key_list, text_hash, text_equal>> keys_;
  sharded<slot_set> index_{slot_set{0, slot_hash{this}, slot_equal{this}}};
  std::size_t key_count_{0};
  std::size_t size_{0};
  std::array<shared_text, 64> text_cache_;
};

}  // namespace muster::gossip
