#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::gossip {

/// Selects the members from which this node accepts another node's registrations. The node that made a registration is
/// its *origin*.
enum class update_source : std::uint8_t {
  any_member,   ///< members relay each other's registrations, so any peer can make up for a lost message
  origin_only,  ///< only from the node that made them; another member's update just triggers a request to that node
};

/// The timing and limits of gossip on one node. Size limits should be equal on all nodes;
/// docs/internals/protocols/gossip.md describes the effect if they differ. A *transfer* sends a snapshot of one node's
/// registrations in chunks.
struct options {
  // Timing.
  duration gossip_interval{std::chrono::seconds{1}};  ///< how often to compare state with a random peer
  /// After an incarnation (one run of a node) has been removed, its updates are refused for this long. Must be longer
  /// than stale messages and state can survive, even in a paused or disconnected peer.
  duration forgotten_horizon{std::chrono::hours{24}};
  duration want_timeout{std::chrono::milliseconds{500}};  ///< timeout before an unanswered request is resent
  duration transfer_timeout{std::chrono::seconds{1}};     ///< time until a stalled transfer is retried (3 times)
  duration frozen_timeout{std::chrono::seconds{10}};      ///< how long a sender keeps a snapshot that is not used

  /// Whether a node's registrations are accepted from any member, or only from that node. This setting may differ
  /// between nodes. With TLS, `cluster::join` defaults to `origin_only`, so that no node can forge another's
  /// registrations.
  update_source taken_from{update_source::any_member};

  // Dissemination.
  /// If more peers than this are up, a change is sent to only a few of them, which relay it. Applies only with
  /// `update_source::any_member`.
  std::size_t push_peers_max{256};
  std::size_t push_fan_out{8};   ///< above `push_peers_max`: how many peers a node sends its own change to
  std::size_t relay_fan_out{4};  ///< above `push_peers_max`: how many peers a receiver relays a new change to

  // Size limits.
  std::size_t registrations_per_origin_max{1'000'000};
  std::size_t registrations_max{4'000'000};  ///< the limit for all nodes together
  std::size_t keys_max{2'000'000};           ///< the limit on distinct keys, for all nodes together
  std::size_t key_bytes_max{1024};
  std::size_t path_bytes_max{1024};
  std::size_t type_bytes_max{1024};
  std::size_t node_bytes_max{255};                        ///< the maximum length of a node's name
  std::size_t message_bytes_max{std::size_t{64} * 1024};  ///< must be at least 8 KiB
  /// The limit on the total size of all replies to one message.
  std::size_t reply_bytes_max{std::size_t{4} * 1024 * 1024};
  std::size_t log_operations_max{16'384};  ///< How many recent changes are kept for peers that missed them.
  std::size_t log_bytes_max{std::size_t{4} * 1024 * 1024};
  std::size_t transfer_window_chunks{4};  ///< chunks in flight per transfer
  std::size_t transfers_max{8};           ///< concurrent chunked transfers, in each direction
  /// How many removed nodes are remembered in order to reject their updates. Beyond that, the oldest are dropped.
  std::size_t forgotten_max{100'000};
  /// The most registrations that are dropped, copied or moved in one step. Larger jobs take several calls of
  /// `replicator::do_slice`. 0 means no limit, but a cluster node replaces 0 with its own default.
  std::size_t slice_registrations_max{0};

  /// Validates the options. Fails with `invalid_argument` and a message that names the option, its value and the
  /// allowed values.
  [[nodiscard]] result<void> check() const;
};

}  // namespace muster::gossip
