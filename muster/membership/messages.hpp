#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <variant>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/membership/bounds.hpp"
#include "muster/membership/member.hpp"

/// The messages between the processes of a cluster; message_codec.hpp encodes them. They are datagrams and may be lost,
/// duplicated or reordered. Strings and blobs are views into the decoded bytes or the sender's data.
namespace muster::membership {

/// The state that a `claim` reports for an incarnation (one run of a member). Of two conflicting claims, the one with
/// the higher `claim::counter` wins. At equal counters, the state that is listed later here wins. `left` and `removed`
/// are final and win at any counter, except that `removed` in a peer's table does not remove a reachable member.
enum class claim_state : std::uint8_t { alive, suspect, unreachable, left, removed };

[[nodiscard]] std::string_view to_string(claim_state value) noexcept;
[[nodiscard]] constexpr bool is_final(claim_state value) noexcept { return value >= claim_state::left; }

/// A statement that one incarnation of a member is in a certain state, such as alive or suspect. Gossip and exchanged
/// member tables consist of claims.
struct claim {
  claim_state state{};
  std::string_view name;
  membership::incarnation incarnation;
  /// SWIM's incarnation number, which the member raises to refute a claim. It is 0 for `left` and `removed`.
  std::uint32_t counter{0};
  std::string_view address{};  ///< may be empty; a `records` message gives it for each current member
  byte_view meta{};            ///< the member's metadata; sent only together with `address`
  /// For `suspect`: the member whose ping got no answer, or zero. Receivers count the distinct accusers.
  membership::incarnation accuser{};
  std::uint32_t ttl_s{0};  ///< for `left` and `removed`: how long the sender will remember the claim

  friend bool operator==(const claim& left, const claim& right) noexcept;
};

/// The sender and the intended receiver. `to` keeps a restarted process from answering messages meant for its previous
/// run. `to` is zero in a `hello` with the purpose `join` or `compare`, which any process at the address may answer.
/// It is also zero in the leave notice that a leaving process sends to the non-members that it has contacted.
struct header {
  std::string_view name;
  membership::incarnation incarnation;
  membership::incarnation to;
  friend bool operator==(const header&, const header&) = default;
};

/// The protocol versions that a process speaks, both ends included.
struct version_range {
  std::uint8_t min{1};
  std::uint8_t max{1};
  friend bool operator==(const version_range&, const version_range&) = default;
};

/// The data, besides the header, that a non-member sends to become a member.
struct sender_info {
  std::string_view cluster;
  version_range versions;
  std::string_view address;
  byte_view meta;
  std::uint32_t counter{0};  ///< the sender's refutation counter; see `claim::counter`
  friend bool operator==(const sender_info& left, const sender_info& right) noexcept;
};

// --- Accepted from members only, except for a sender's own leave notice. Each ends with `message::updates`. ---

/// A direct probe, answered by `ack`.
struct ping {
  std::uint64_t sequence{0};
  friend bool operator==(const ping&, const ping&) = default;
};

/// Answers a `ping`, a `hello` with the purpose `introduce`, or a `ping_request` whose target has responded.
struct ack {
  std::uint64_t sequence{0};
  friend bool operator==(const ack&, const ack&) = default;
};

/// Asks the receiver to probe the named member. The answer is `ack` if that member responds, else `nack`.
struct ping_request {
  std::uint64_t sequence{0};
  std::string_view name;
  membership::incarnation incarnation;
  friend bool operator==(const ping_request&, const ping_request&) = default;
};

/// Answers a `ping_request` whose target is silent or refuses connections (the Lifeguard paper, section IV-A).
struct nack {
  std::uint64_t sequence{0};
  bool refused{false};
  friend bool operator==(const nack&, const nack&) = default;
};

/// A message with an empty body, sent only to carry the gossip in `message::updates`.
struct gossip {
  friend bool operator==(const gossip&, const gossip&) = default;
};

// --- Also accepted from non-members: joining, comparing tables, removal notices. ---

enum class hello_purpose : std::uint8_t {
  introduce,  ///< probes a member that may not know the sender yet; answered by `ack`
  join,       ///< answered by `records` with the whole member table
  compare,    ///< starts a comparison of member tables; answered by `digest`
};

/// Part of a `hello` to the last known address of an unreachable or removed member, or to a seed that was added for a
/// rejoin. Another cluster may use that address by now, so these keys let the receiver check that it belongs to the
/// sender's cluster.
struct search {
  std::uint64_t lost_key{0};           ///< the `identity_key` of the member being sought, or 0
  std::uint64_t lost_name{0};          ///< hash of the sought member's name (`identity_key` with incarnation 0), or 0
  std::vector<std::uint64_t> seeds{};  ///< hashes of the sender's seeds (`identity_key` with incarnation 0)
  friend bool operator==(const search&, const search&) = default;
};
/// Introduces the sender. The receiver adds it as a member or answers `refused`.
struct hello {
  hello_purpose purpose{};
  std::uint64_t sequence{0};
  sender_info sender;
  std::uint64_t root{0};  ///< for `compare`: the hash of the sender's member table
  /// Set if the hello tries to heal a partition, and goes to an unreachable or removed member's last known address, or
  /// to a seed that was added for a rejoin.
  std::optional<membership::search> search{};
  friend bool operator==(const hello&, const hello&) = default;
};

enum class refusal : std::uint8_t {
  other_cluster,
  no_common_version,
  full,  ///< the refusing process already knows `options::members_max` members
};

[[nodiscard]] std::string_view to_string(refusal value) noexcept;

/// The negative answer to `hello`.
struct refused {
  std::uint64_t sequence{0};
  refusal reason{};
  sender_info sender;  ///< the refusing process
  friend bool operator==(const refused&, const refused&) = default;
};

/// Answers a `hello` with the purpose `compare`. The sender divides its member table into buckets and sends the hash of
/// each. A member belongs to the bucket `identity_key(name, incarnation) % buckets.size()`. The number of buckets is a
/// power of two, or zero if the sender's table has the hash `hello::root`.
struct digest {
  std::uint64_t sequence{0};
  sender_info sender;
  std::vector<std::uint64_t> buckets;
  friend bool operator==(const digest&, const digest&) = default;
};

inline constexpr std::size_t buckets_max = 128;

/// A part of a member table. Each part can be merged on its own. If a part is lost, a later comparison of tables
/// finds the missing claims.
struct records {
  std::uint64_t sequence{0};  ///< the sequence number of the `hello` or `digest` that it answers
  sender_info sender;
  bool is_last{true};
  /// If this is not 0, the receiver divides its table into this many buckets and sends back the wanted ones.
  /// `wanted_low` and `wanted_high` together have one bit for each bucket, with bucket 0 in the lowest bit.
  std::uint8_t bucket_count{0};
  std::uint64_t wanted_low{0};
  std::uint64_t wanted_high{0};
  std::vector<claim> table;
  friend bool operator==(const records&, const records&) = default;
};

/// Tells the incarnation in `header::to` that it has been removed or replaced.
///
/// After a long network partition, each side has removed the other. `side_size` and `side_lowest` then decide which
/// side must rejoin: the smaller one, or at equal sizes the one whose lowest address is higher.
struct removed_notice {
  sender_info sender;
  std::uint64_t side_size{0};         ///< how many members the sender reaches, itself included
  std::string_view side_lowest;       ///< the lowest address among the members that the sender reaches
  bool is_answer{false};              ///< this notice answers one that the receiver sent
  membership::incarnation successor;  ///< the incarnation that now has the receiver's name or address, or zero
  std::string_view successor_name;
  std::string_view successor_address;
  friend bool operator==(const removed_notice&, const removed_notice&) = default;
};

using body = std::variant<ping, ack, ping_request, nack, gossip, hello, refused, digest, records, removed_notice>;

struct message {
  header from;  ///< also holds the intended receiver, `from.to`
  membership::body body;
  std::vector<claim> updates;  ///< piggybacked gossip; only in the kinds of message that require membership
  friend bool operator==(const message&, const message&) = default;
};

/// Whether a non-member may send this kind of message.
[[nodiscard]] bool is_allowed_from_non_member(const body& content) noexcept;

}  // namespace muster::membership
