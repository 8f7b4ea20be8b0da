#pragma once

#include <cstring>
#include <string>
#include <string_view>

namespace muster::registry {

inline constexpr std::string_view release_with_revocations = "0.5";
inline constexpr std::string_view release_with_versions = "0.5";
inline constexpr std::string_view release_with_rollout_log = "0.6";
inline constexpr std::string_view release_with_environment_files = "0.5";
inline constexpr std::string_view release_with_named_ports = "0.6";
inline constexpr std::string_view release_with_strategies = "0.7";

/// Whether the version that a process has announced is the release `needed`, such as "0.3", or a later one. Release
/// 0.1.0 announces none.
[[nodiscard]] inline bool is_at_least(const std::string& announced, std::string_view needed) {
  return ::strverscmp(announced.c_str(), std::string{needed}.c_str()) >= 0;
}

}  // namespace muster::registry
