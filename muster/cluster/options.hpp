#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/gossip/options.hpp"
#include "muster/membership/options.hpp"

namespace muster::cluster {

class known_node_pool;

// The allowed range of `options::frame_bytes_max`.
inline constexpr std::size_t frame_bytes_least = 4096;
inline constexpr std::size_t frame_bytes_most = std::size_t{256} * 1024 * 1024;
// The minimum for `options::guest_backlog_bytes_max` and `options::guest_backlog_total_bytes_max`.
inline constexpr std::size_t guest_backlog_bytes_least = std::size_t{1024} * 1024;
// The allowed range of `options::arbiter_lease`.
inline constexpr std::chrono::seconds arbiter_lease_least{1};
inline constexpr std::chrono::hours arbiter_lease_most{1};

/// A node's identity, seeds and limits.
struct options {
  /// The node's name. It must be unique in the cluster, and have at most `membership::name_bytes_max` bytes. If empty,
  /// the actor system's node name is used.
  std::string name;
  /// The cluster's name. Nodes of another cluster are refused. If empty, the actor system's name is used.
  std::string cluster;
  /// The addresses to join; may include this node's own. If the list is empty, the node starts a cluster that others
  /// may join.
  std::vector<std::string> seeds;
  bytes meta;  ///< user data, shown to all members; at most membership::meta_bytes_max bytes
  /// This node's roles, such as "worker". Shown to all members. They count towards the size of `meta`.
  std::vector<std::string> roles{};

  /// The timing and limits of the membership protocol. The node overwrites the fields `name`, `incarnation`, `address`,
  /// `cluster`, `seeds`, `configured_seeds`, `meta`, `invited_by`, `may_be_seed`, `may_form_cluster` and
  /// `has_just_started`; when it joins again, also `former_size`.
  membership::options membership;
  /// The timing and limits of the gossip protocol. Gossip refuses a removed node for `gossip.forgotten_horizon`. The
  /// node lowers that time if it exceeds `membership.removed_horizon`, so that gossip does not refuse a node that
  /// membership has accepted again.
  gossip::options gossip;

  // Messages to and from the actors of other nodes.
  std::size_t frame_bytes_max{std::size_t{1024} * 1024};  ///< the limit for one encoded actor message
  /// Limits the size of the unacknowledged messages to each other node. Above the limit, `try_tell` fails with
  /// `limit_exceeded`.
  std::size_t waiting_bytes_max{std::size_t{8} * 1024 * 1024};
  /// Limits the incoming frames that wait for the node's actor. Above the limit, links pause. Other frames are dropped,
  /// and the event `frames_dropped` gives their number. A part of the limit is reserved for membership frames.
  std::size_t arrived_bytes_max{std::size_t{64} * 1024 * 1024};
  /// Limits the watches between this node and each other node, separately in each direction.
  std::size_t watches_per_node_max{100'000};
  duration watch_retry{std::chrono::milliseconds{500}};  ///< the delay before resending an unconfirmed watch
  /// A watched actor counts as terminated if its node stays unknown for this long.
  duration unknown_node_timeout{std::chrono::seconds{10}};
  /// Before leaving, a node withdraws its registrations and keeps running until no message has been sent or received
  /// for `drain_quiet`, but at most for `drain_timeout`. With a `drain_timeout` of 0, the node skips this wait.
  duration drain_quiet{std::chrono::milliseconds{200}};
  duration drain_timeout{std::chrono::seconds{2}};
  /// After this node rejoins with a new incarnation, it keeps the members that it knew. Each of them becomes
  /// unreachable unless the restarted membership protocol reports it as up within this time. With
  /// `membership.keep_majority`, the time is at least `membership.majority_delay`.
  duration reunion_timeout{std::chrono::seconds{3}};

  /// Saves memory in a simulation: its nodes share their records of peers through this pool. If null, every node
  /// creates its own records.
  known_node_pool* known_nodes{nullptr};

  /// If the node is forced to leave, the actor system rejoins automatically, unless another process has taken its name.
  /// The first attempt comes after 0.5 s. The delay doubles, up to 30 s, each time that an attempt fails or the new
  /// node lasts less than a minute.
  bool rejoin{false};

  /// With an arbiter: how long singletons and entities keep running without an answer from it. The other nodes wait a
  /// little longer than this before they replace the actors of a node that has failed.
  duration arbiter_lease{std::chrono::seconds{10}};

  /// A link gives up its messages if a reachable node acknowledges none of them for this long.
  duration link_timeout{std::chrono::seconds{30}};
  /// Identifies the arbiter's record, so that members can check that they all use the same one. `join` sets it.
  std::string arbiter_record{};
  /// With at most this many peers, a node opens its links in advance, so that a first message need not wait for a
  /// connection. With more peers it opens them on demand, because most would only cost sockets and heartbeats.
  std::size_t eager_links_max{16};
  /// How long a node that has joined waits for the registrations of a member that does not answer. It waits five times
  /// as long if a transfer is in progress. After that, its listings count as complete.
  duration gather_timeout{std::chrono::seconds{2}};
  /// True if the node keeps its address across restarts, so that a running cluster may have it as a seed. Such a node
  /// gives that cluster 1.5 s to find it, before it hosts actors and before its listings count as complete. The wait
  /// ends early if an established member answers.
  bool may_be_seed{false};
  /// If true, the node is not ready until the program calls `node::set_ready`. Until then it takes no singleton or
  /// entity from another host.
  bool holds_readiness{false};
  /// The node is a *guest*: it calls the cluster's actors through one of its seeds, but is not a member. Its name gets
  /// a random suffix. See docs/guide/clusters.md.
  bool guest{false};
  /// How many guests may be connected to this member. With 0 it admits none, but its actors still answer the guests of
  /// other members.
  std::size_t guests_max{2000};
  /// Limits on the size of guests' unhandled messages on this member: for each guest, and for all guests together.
  /// Above a limit, further messages stay queued on the guest.
  std::size_t guest_backlog_bytes_max{std::size_t{32} * 1024 * 1024};
  std::size_t guest_backlog_total_bytes_max{std::size_t{256} * 1024 * 1024};
};

/// The largest frame that a node with these options accepts.
[[nodiscard]] std::size_t incoming_frame_bytes_max(const options& options) noexcept;

/// Checks the options. Fails with `invalid_argument` and a message that names the option, its value and the allowed
/// values. Membership and gossip check their own options.
[[nodiscard]] result<void> validate(const options& options);

}  // namespace muster::cluster
