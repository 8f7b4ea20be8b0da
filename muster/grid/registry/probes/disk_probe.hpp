#pragma once

#include <filesystem>
#include <string>

namespace muster::probes {

/// Both functions return a `daemon_condition::disk_warning`. They block while the disk hangs.

/// Empty unless the disk is nearly full.
[[nodiscard]] std::string check_space(const std::filesystem::path& directory);
/// Writes and syncs a file without a name. Empty if that works, or fails for a reason other than the disk.
[[nodiscard]] std::string check_writing(const std::filesystem::path& directory);

}  // namespace muster::probes
