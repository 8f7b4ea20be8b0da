#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace muster::grid::replication {

/// The type of an open file's file system, as statfs(2) reports it; 0 if it is unknown.
[[nodiscard]] std::uint32_t file_system_type(int fd) noexcept;

/// If `type` is a network file system, returns a warning that LMDB is not reliable there. Otherwise returns nothing.
[[nodiscard]] std::optional<std::string> network_warning(std::uint32_t type);

}  // namespace muster::grid::replication
