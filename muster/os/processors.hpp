#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>

namespace muster::os {

/// How many processors this process can keep busy: those of its affinity, unless its control group has a lower quota,
/// as in a container. At least 1.
[[nodiscard]] std::size_t usable_processors();

/// The lowest quota of this process's control groups and their parents, in processors, rounded up. `root` is "/".
[[nodiscard]] std::optional<std::size_t> processor_quota(const std::filesystem::path& root);

}  // namespace muster::os
