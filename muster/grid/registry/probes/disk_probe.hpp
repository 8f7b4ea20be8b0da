#pragma once

#include <filesystem>
#include <string>

namespace muster::probes {

/// Disk checks that return a warning text for the operator. Both functions block while the disk hangs.

/// Returns a warning if the disk is nearly full, and otherwise an empty string.
[[nodiscard]] std::string check_space(const std::filesystem::path& directory);
/// Tests the disk by writing and syncing an unnamed temporary file. Returns a warning if the disk causes a failure, and
/// otherwise an empty string.
[[nodiscard]] std::string check_writing(const std::filesystem::path& directory);

}  // namespace muster::probes
