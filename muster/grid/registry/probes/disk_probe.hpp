#pragma once

#include <filesystem>

#include "muster/grid/node/protocol/condition.hpp"

namespace muster::grid::registry::probes {

/// Disk checks that return a warning for the operator. Both functions block while the disk hangs.

/// Returns a warning if the disk is nearly full.
[[nodiscard]] node::protocol::disk_warning check_space(const std::filesystem::path& directory);
/// Tests the disk by writing and syncing an unnamed temporary file. Returns a warning if the disk causes a failure.
[[nodiscard]] node::protocol::disk_warning check_writing(const std::filesystem::path& directory);

}  // namespace muster::grid::registry::probes
