#pragma once

#include <compare>
#include <cstdint>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster {

/// A version of Muster. The patch number is omitted, because no protocol depends on it.
struct release {
  std::uint32_t major{0};
  std::uint32_t minor{0};

  friend constexpr auto operator<=>(const release&, const release&) = default;
};

/// The oldest release whose daemons and cluster members work beside this one.
inline constexpr release oldest_peer{0, 9};

/// Reads the version that a process has announced, such as "0.9.0". Returns 0.0, which is older than every release,
/// unless the text starts with "MAJOR.MINOR".
[[nodiscard]] release parse_release(std::string_view announced);

/// The refusal of the peer `name`, which runs a `version` before `oldest_peer`. Its code is `incompatible`, and its
/// message names both versions and the upgrade step.
[[nodiscard]] error old_peer_refusal(std::string_view name, std::string_view version);

/// Fails with `old_peer_refusal` if the version that the peer has announced is older than `oldest_peer`. An empty
/// version passes, because it means that the peer has not announced one yet.
[[nodiscard]] result<void> check_peer_release(std::string_view name, std::string_view announced);

}  // namespace muster
