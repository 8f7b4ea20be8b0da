#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/trust/credential.hpp"

/// The list of revoked certificates; see docs/internals/adr/0041-revocations-only-grow.md.
namespace muster::grid::trust {

/// Maps a name to a time in ms. All certificates issued for that name up to that time are revoked.
using revocations = std::map<std::string, std::int64_t>;

inline constexpr std::size_t revocations_max = 1000;

[[nodiscard]] bool is_revoked(const revocations& list, const credential& certificate);
/// Whether `list` already revokes every certificate that `entry` revokes.
[[nodiscard]] bool includes(const revocations& list, const revocations::value_type& entry);

/// Checks whether `merge` would accept the entry. A time far ahead of `now_ms` is rejected, because it would also
/// revoke all future certificates for that name.
[[nodiscard]] result<void> check_entry(const revocations& list, const revocations::value_type& entry,
                                       std::int64_t now_ms);
/// Adds the revocations of `offered` to `list`, and returns the names that have changed. A revocation is never undone,
/// so lists may be merged in any order.
[[nodiscard]] std::vector<std::string> merge(revocations& list, const revocations& offered, std::int64_t now_ms);

/// Encodes the list for the file `revocations`.
[[nodiscard]] bytes encode_revocations(const revocations& list);
/// Decodes the file `revocations`. Malformed or missing content gives an empty list.
[[nodiscard]] revocations decode_revocations(byte_view content);

}  // namespace muster::grid::trust
