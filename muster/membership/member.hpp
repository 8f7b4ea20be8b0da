#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/strong.hpp"

namespace muster::membership {

/// Identifies one run of a process. Of two processes with the same name or address, the higher incarnation replaces the
/// lower. Never zero for a member.
using incarnation = strong<struct incarnation_tag, std::uint64_t>;

/// Makes an incarnation for a starting process: milliseconds in the upper 44 bits, random bits in the lower 20. If the
/// clock was set back, an earlier run may have had a higher incarnation. The process then learns that incarnation from
/// its peers, and calls this function again with `at_least` above it.
[[nodiscard]] incarnation make_incarnation(std::uint64_t wall_clock_ms, prng& random,
                                           incarnation at_least = incarnation{0}) noexcept;

/// The `wall_clock_ms` from which `make_incarnation` has made this incarnation.
[[nodiscard]] std::uint64_t wall_clock_ms_of(incarnation value) noexcept;

/// One run of a process, identified by (name, incarnation). Immutable, and shared by tables, snapshots and events.
struct member {
  std::string name;
  membership::incarnation incarnation;
  std::string address;   ///< opaque to this protocol; empty only for a departed member whose address is unknown
  bytes meta;            ///< small and opaque to this protocol: roles, versions, ports
  std::uint64_t key{0};  ///< `identity_key(name, incarnation)`, cached

  /// Compares only name and incarnation, because the address never changes within an incarnation.
  friend bool operator==(const member& left, const member& right) noexcept {
    return left.incarnation == right.incarnation && left.name == right.name;
  }
};

using member_ptr = std::shared_ptr<const member>;

/// Hashes a member's name and incarnation. Every process gets the same result, because peers use these hashes to
/// compare their member tables (docs/internals/protocols/membership.md).
[[nodiscard]] std::uint64_t identity_key(std::string_view name, membership::incarnation number) noexcept;

/// Scrambles the bits of `value` with the finalizer of splitmix64. The protocol prescribes this function.
[[nodiscard]] std::uint64_t mixed(std::uint64_t value) noexcept;
/// The hash of a name or an address, for local indexes.
[[nodiscard]] std::uint64_t text_key(std::string_view text) noexcept;

/// Makes a member and computes its `key`.
[[nodiscard]] member_ptr make_member(std::string_view name, incarnation number, std::string_view address,
                                     byte_view meta);

/// A member's state as the application sees it.
enum class member_state : std::uint8_t {
  up,           ///< answers pings, or is so far only suspected of having failed
  unreachable,  ///< does not answer; becomes reachable again, or is removed after `options::removal_timeout`
};

[[nodiscard]] std::string_view to_string(member_state value) noexcept;

struct member_status {
  member_ptr member;
  member_state state{member_state::up};

  friend bool operator==(const member_status&, const member_status&) = default;
};

/// A snapshot of all members including the local process, sorted by name. Immutable and shared.
struct member_list {
  std::uint64_t version{0};  ///< rises with each change; compare only lists from the same `participant` object
  std::vector<member_status> members;
};

}  // namespace muster::membership
