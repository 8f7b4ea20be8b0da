#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "muster/base/strong.hpp"
#include "muster/gossip/identity.hpp"

/// Hashes that are equal on all processors and in all program versions. Nodes exchange them to compare
/// their registrations, so they are part of the wire format. They are not cryptographic.
namespace muster::gossip {

/// The stable hash of a node's name. Peers compare what they know about nodes by ranges of these hashes.
using node_hash = strong<struct node_hash_tag, std::uint64_t>;

/// For comparison between peers, nodes are divided into buckets by the top 8 bits of their `node_hash`.
inline constexpr std::size_t bucket_count = 256;

/// The finalizer of splitmix64 (Steele, Lea, Flood, "Fast splittable pseudorandom number generators", 2014, figure 16):
/// each bit of the result depends on all bits of the input, and no two inputs give the same result.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t value) noexcept {
  value ^= value >> 30U;
  value *= 0xbf58476d1ce4e5b9U;
  value ^= value >> 27U;
  value *= 0x94d049bb133111ebU;
  return value ^ (value >> 31U);
}

[[nodiscard]] std::uint64_t hash_text(std::string_view text, std::uint64_t seed = 0) noexcept;

[[nodiscard]] std::uint64_t hash_of(std::string_view key, const entry& entry) noexcept;

[[nodiscard]] node_hash hash_of_name(const node_id& node) noexcept;

/// Hashes an *origin* (one incarnation of a node) with its version (how often it has changed its registrations). Zero
/// at version 0. A bucket's hash is the XOR of its origins' hashes; see docs/internals/protocols/gossip.md.
[[nodiscard]] std::uint64_t origin_hash(node_hash name_hash, incarnation origin_incarnation,
                                        version origin_version) noexcept;

[[nodiscard]] constexpr std::size_t bucket_of(node_hash name_hash) noexcept {
  static_assert(bucket_count == 256);
  return static_cast<std::size_t>(name_hash.value() >> 56U);
}

/// A transparent hash for tables with text keys.
struct text_hash {
  using is_transparent = void;
  using is_avalanching = void;
  std::size_t operator()(std::string_view text) const noexcept { return hash_text(text); }
  std::size_t operator()(const shared_text& text) const noexcept { return hash_text(text.view()); }
  std::size_t operator()(const node_id& node) const noexcept { return hash_text(node.view()); }
};

struct text_equal {
  using is_transparent = void;
  bool operator()(const shared_text& left, const shared_text& right) const noexcept { return left == right; }
  bool operator()(const shared_text& left, std::string_view right) const noexcept { return left.view() == right; }
  bool operator()(std::string_view left, const shared_text& right) const noexcept { return left == right.view(); }
};

}  // namespace muster::gossip
