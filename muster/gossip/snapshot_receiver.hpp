#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/gossip/identity.hpp"
#include "muster/gossip/messages.hpp"
#include "muster/gossip/options.hpp"
#include "muster/gossip/snapshot_content.hpp"

namespace muster::gossip {

/// The receiving end of chunked transfers. A transfer carries all registrations of one *origin*, the node incarnation
/// that made them. They are returned only when all chunks have arrived. All chunks of a transfer must come from one
/// member, because another member may split the registrations differently.
class snapshot_receiver {
 public:
  explicit snapshot_receiver(const options& options) noexcept : options_{options} {}

  /// A completed transfer. `matches_summary` says whether the received registrations have the count and checksum that
  /// `summary` states.
  struct completed_transfer {
    origin_id origin;
    gossip::summary summary;
    /// The received registrations, truncated after `registrations_per_origin_max` + 1 elements. The extra one shows
    /// that the limit is exceeded.
    snapshot_content content;
    bool matches_summary{true};
  };
  /// Chunks to ask a member for.
  struct request {
    origin_id to;
    want_chunks message;
  };
  struct add_result {
    std::optional<completed_transfer> completed;
    std::optional<request> next;  ///< a request for more chunks, which the caller must send
  };
  struct failed_transfer {
    origin_id origin;
    origin_id source;
  };

  /// Adds a chunk. The caller must check that this node needs the chunk's version. At most one transfer runs for each
  /// node's registrations, and at most `transfers_max` in total; a chunk that would start a further one is ignored. But
  /// if a transfer's sender sends a chunk of a newer version, the transfer restarts with that version.
  [[nodiscard]] add_result add(const origin_id& from, chunk chunk, instant now);

  [[nodiscard]] bool is_receiving(const node_id& node) const { return transfers_.contains(node); }
  void drop(const node_id& node) { transfers_.erase(node); }
  /// Cancels the transfers from this member.
  void drop_from(const origin_id& source);

  /// Returns new requests for stalled transfers. Transfers that are out of retries are moved to `failed`.
  [[nodiscard]] std::vector<request> retry_stalled(instant now, std::vector<failed_transfer>& failed);
  [[nodiscard]] instant next_deadline() const;

 private:
  static constexpr unsigned retries_max = 3;

  struct incoming_transfer {
    origin_id origin;
    origin_id source;
    gossip::summary summary;
    std::uint32_t chunk_count{0};
    std::map<std::uint32_t, std::vector<registration>> chunks;
    std::uint32_t next_to_request{0};
    /// The number of registrations received, including those beyond `registrations_per_origin_max`.
    std::uint64_t received_count{0};
    std::uint64_t checksum{0};  ///< the sum of the hashes of all received registrations
    std::size_t stored_count{0};
    instant deadline;
    unsigned retries{0};
  };

  [[nodiscard]] static completed_transfer assemble(incoming_transfer&& transfer);

  const options& options_;
  std::map<node_id, incoming_transfer> transfers_;
};

}  // namespace muster::gossip
