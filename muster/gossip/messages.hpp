#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "muster/gossip/identity.hpp"
#include "muster/gossip/stable_hash.hpp"

/// The gossip messages. They may be lost, duplicated or reordered. message_codec.hpp encodes them, and
/// docs/internals/protocols/gossip.md has the rules. An *origin* is one incarnation of a node, and owns the
/// registrations made there. Its *version* counts its operations; each operation adds or removes one registration.
namespace muster::gossip {

/// Describes one node's registrations: at `version`, there are `count` of them, and their hashes add up to `checksum`.
/// Other nodes use it to check that their copy is correct and complete.
struct summary {
  gossip::version version;
  std::uint64_t count{0};
  std::uint64_t checksum{0};

  friend bool operator==(const summary&, const summary&) = default;
};

struct operation {
  gossip::registration registration;
  bool removes{false};

  friend bool operator==(const operation&, const operation&) = default;
};

/// An update of the registrations of one node incarnation (`origin`). It holds either the additions and removals from
/// version `base` + 1 to `after.version`, or a snapshot of all registrations at `after.version`.
struct origin_update {
  origin_id origin;
  /// If true, `operations` lists all of the origin's registrations and replaces the receiver's copy; `base` is then 0.
  bool is_snapshot{false};
  version base;
  std::vector<operation> operations;
  summary after;
  std::uint64_t remaining{0};  ///< later operations that did not fit in this reply; the receiver requests them

  friend bool operator==(const origin_update&, const origin_update&) = default;
};

/// Carries changes of registrations: the sender's own new changes, changes that it relays, or changes that the receiver
/// lacks according to its `want` or `digest`.
struct update {
  std::uint8_t hops{0};  ///< if above 0, the receiver relays the parts that are new to it, with one hop less
  std::vector<origin_update> parts;
  friend bool operator==(const update&, const update&) = default;
};

/// Starts the periodic comparison of two nodes' state (anti-entropy). It carries one hash over the versions of all
/// nodes' registrations, as the sender knows them. A receiver with the same hash does not answer.
struct root {
  std::uint64_t hash{0};
  friend bool operator==(const root&, const root&) = default;
};

/// Narrows down where two nodes' states differ. The nodes are divided into buckets by name, and this message has a hash
/// of each bucket's state. It answers a `root` message with a different hash, if a `digest` of all nodes would be
/// large.
struct buckets {
  std::array<std::uint64_t, bucket_count> hashes{};
  friend bool operator==(const buckets&, const buckets&) = default;
};

struct digest_line {
  origin_id origin;
  gossip::version version;
  bool is_forgotten{false};  ///< the sender refuses this and earlier incarnations of the node; `version` is 0

  friend bool operator==(const digest_line&, const digest_line&) = default;
};

/// Lists which version of each node's registrations the sender has. It covers the nodes whose names hash to a value
/// from `first` to `last`, inclusive.
struct digest {
  node_hash first;
  node_hash last;
  std::vector<digest_line> lines;
  friend bool operator==(const digest&, const digest&) = default;
};

/// Gives a new peer the version, count and checksum of the sender's own registrations, so that the peer can request
/// what it lacks.
struct greeting {
  summary own;
  bool wants_reply{false};  ///< requests a greeting in return
  friend bool operator==(const greeting&, const greeting&) = default;
};

struct want_line {
  origin_id origin;
  version known_version;  ///< the version that the sender has; 0 requests all registrations

  friend bool operator==(const want_line&, const want_line&) = default;
};

/// Requests missing changes of registrations. Each line names a node, and the version of its registrations that the
/// sender already has.
struct want {
  std::vector<want_line> lines;
  friend bool operator==(const want&, const want&) = default;
};

/// One piece of a snapshot of one node's registrations.
struct chunk {
  origin_id origin;
  gossip::summary summary;
  std::uint32_t index{0};
  std::uint32_t count{0};  ///< the total number of chunks
  std::vector<registration> content;
  friend bool operator==(const chunk&, const chunk&) = default;
};

/// Requests more chunks of a snapshot after the first chunk has arrived.
struct want_chunks {
  origin_id origin;
  gossip::version version;
  std::vector<std::uint32_t> indexes;
  friend bool operator==(const want_chunks&, const want_chunks&) = default;
};

/// Informs the receiver that the sender has removed `origin`, an incarnation of the receiver's node. The sender refuses
/// that incarnation and all earlier ones, so the receiver must rejoin with a higher incarnation.
struct forgotten {
  origin_id origin;
  friend bool operator==(const forgotten&, const forgotten&) = default;
};

using message = std::variant<update, root, buckets, digest, greeting, want, chunk, want_chunks, forgotten>;

}  // namespace muster::gossip
