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

/// At `version`, the origin has `count` registrations, whose hashes add up to `checksum`. Other nodes use this to check
/// that their copy of the registrations is correct and complete.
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

/// An update of one origin's registrations. It holds either the operations from version `base` + 1 to `after.version`,
/// or a snapshot of all registrations at `after.version`.
struct origin_update {
  origin_id origin;
  /// If true, `operations` lists all of the origin's registrations and replaces the receiver's copy; `base` is then 0.
  bool is_snapshot{false};
  version base;
  std::vector<operation> operations;
  summary after;
  std::uint64_t remaining{0};  ///< how many later operations did not fit; the receiver requests them

  friend bool operator==(const origin_update&, const origin_update&) = default;
};

/// Carries a new change (eager push), a relayed change, or the answer to a request.
struct update {
  std::uint8_t hops{0};  ///< if above 0, the receiver relays the parts that are new to it, with one hop less
  std::vector<origin_update> parts;
  friend bool operator==(const update&, const update&) = default;
};

/// Starts the periodic comparison between two nodes. It carries one hash over all origins that the sender knows. A
/// receiver with the same hash does not answer.
struct root {
  std::uint64_t hash{0};
  friend bool operator==(const root&, const root&) = default;
};

/// Answers a `root` whose hash differs from this node's, if a `digest` of all origins would be large.
/// The origins are divided into buckets by their node's name, and this message has one hash for each bucket.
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

/// Lists the sender's versions of the origins whose node names hash to a value from `first` to `last`, inclusive.
struct digest {
  node_hash first;
  node_hash last;
  std::vector<digest_line> lines;
  friend bool operator==(const digest&, const digest&) = default;
};

/// Gives a new peer the summary of the sender's own registrations.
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

/// Requests the operations after the given versions.
struct want {
  std::vector<want_line> lines;
  friend bool operator==(const want&, const want&) = default;
};

/// One piece of a snapshot of an origin's registrations.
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

/// Informs the node that `origin` names that it has been removed. The sender refuses that incarnation and all earlier
/// ones, so the receiver must continue under a higher incarnation.
struct forgotten {
  origin_id origin;
  friend bool operator==(const forgotten&, const forgotten&) = default;
};

using message = std::variant<update, root, buckets, digest, greeting, want, chunk, want_chunks, forgotten>;

}  // namespace muster::gossip
