#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/options.hpp"
#include "muster/gossip/origin_table.hpp"

namespace muster::gossip {

/// The sending end of chunked transfers. A transfer carries all registrations of one *origin*, the node incarnation
/// that made them. This class keeps a snapshot of them, so that all chunks have the same version even if the
/// registrations change meanwhile. One snapshot serves all receivers. A snapshot shares its strings with the
/// `origin_table`, so it costs only 32 bytes per registration.
class snapshot_sender {
 public:
  explicit snapshot_sender(const options& options) noexcept : options_{options} {}

  /// Returns the first chunk of a snapshot. `version_min` is the lowest version that the receiver can use. A stored
  /// snapshot is reused if it is that recent and the receiver can get all later changes from `table.log()`. At most
  /// `transfers_max` snapshots are stored; the least recently used one is evicted.
  [[nodiscard]] chunk first_chunk(const origin_table& table, const origin_record& origin, version version_min,
                                  instant now);
  /// Returns one chunk of a stored snapshot, or `nullopt` if there is no snapshot of that version or no such chunk.
  [[nodiscard]] std::optional<chunk> chunk_of(const origin_id& origin, version snapshot_version, std::uint32_t index,
                                              instant now);

  /// Drops the stored snapshots of the registrations of `node`, for all its incarnations.
  void drop(const node_id& node);
  /// Drops the snapshots ("frozen" copies of registrations) that have been unused for `options::frozen_timeout`.
  void expire(instant now);

 private:
  struct stored_snapshot {
    origin_id origin;
    gossip::summary summary;
    std::vector<registration> registrations;
    std::vector<std::size_t> chunk_starts;  ///< the index in `registrations` at which each chunk starts
    instant last_used;
  };

  [[nodiscard]] static chunk make_chunk(const stored_snapshot& snapshot, std::uint32_t index);

  const options& options_;
  std::vector<stored_snapshot> snapshots_;
};

/// Estimates the encoded size of all registrations of `origin`. Stops as soon as the sum exceeds `limit_bytes`.
[[nodiscard]] std::size_t snapshot_bytes(const origin_table& table, const origin_record& origin,
                                         std::size_t limit_bytes);

}  // namespace muster::gossip
