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
/// `origin_table`, so a registration costs 32 bytes here.
class frozen_origins {
 public:
  explicit frozen_origins(const options& options) noexcept : options_{options} {}

  /// Returns the first chunk of a snapshot. An existing snapshot is reused if it has version `at_least` or later and
  /// the table's log still has all operations since the snapshot. (The receiver would drop an older snapshot.) At
  /// `transfers_max` snapshots, the least recently used one is evicted.
  [[nodiscard]] chunk first_chunk(const origin_table& table, const origin_record& origin, version at_least,
                                  instant now);
  /// Empty if there is no snapshot of that version, or if it has no such chunk.
  [[nodiscard]] std::optional<chunk> chunk_of(const origin_id& origin, version at, std::uint32_t index, instant now);

  void drop(const node_id& node);
  /// Drops the snapshots that have been unused for `frozen_timeout`.
  void expire(instant now);
  [[nodiscard]] std::size_t size() const noexcept { return frozen_.size(); }

 private:
  struct frozen {
    origin_id origin;
    mark at;
    std::vector<registration> all;
    std::vector<std::size_t> starts;  ///< the index in `all` at which each chunk starts
    instant used;
  };

  [[nodiscard]] static chunk cut(const frozen& from, std::uint32_t index);

  const options& options_;
  std::vector<frozen> frozen_;
};

/// Estimates the encoded size of all registrations of the origin. Stops counting once it exceeds `enough`.
[[nodiscard]] std::size_t bytes_of_whole(const origin_table& table, const origin_record& origin, std::size_t enough);

}  // namespace muster::gossip
