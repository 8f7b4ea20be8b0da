#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace muster::gossip {

/// A hash table that is split into shards, so that each rehash is short. Rehashing a million elements at once would
/// block the node's actor, which also runs the failure detector.
template <typename Table>
class sharded {
 public:
  explicit sharded(const Table& empty = {}) : shards_(shard_count, empty) {}

  [[nodiscard]] auto& of(this auto& self, std::uint64_t hash) noexcept { return self.shards_[index_of(hash)]; }
  [[nodiscard]] const std::vector<Table>& shards() const noexcept { return shards_; }

  /// Frees the memory of shards that are nearly empty.
  void shrink() {
    for (Table& shard : shards_) {
      if (shard.size() < shard.bucket_count() / 8) shard.rehash(0);
    }
  }

 private:
  static constexpr std::size_t shard_count = 64;

  /// Maps a hash to a shard, unevenly on purpose: the first shard gets twice as many elements as the last. Shards of
  /// equal size would all rehash at the same moment.
  [[nodiscard]] static std::size_t index_of(std::uint64_t hash) noexcept {
    constexpr std::uint64_t range = 1U << 16U;
    // Choose the shard by bits 8 to 23, because Boost's tables themselves use the hash's lowest byte and highest bits.
    const std::uint64_t position = (hash >> 8U) % range;
    return position * (position + 2 * range) * shard_count / (3 * range * range);
  }

  std::vector<Table> shards_;
};

}  // namespace muster::gossip
