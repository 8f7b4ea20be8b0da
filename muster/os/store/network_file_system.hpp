#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace muster::os {

/// The type of an open file's file system, as statfs(2) reports it; 0 if it is unknown.
[[nodiscard]] std::uint32_t file_system_type(int fd) noexcept;

/// A warning that says why a database must not be on this type of file system, or nothing for a local file system.
[[nodiscard]] std::optional<std::string> network_warning(std::uint32_t type);

}  // namespace muster::os
