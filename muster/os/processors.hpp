#pragma once

#include <cstddef>
#include <filesystem>
#include <optional>

namespace muster::os {

/// How many CPUs this process can keep busy: the size of its affinity mask, or its cgroup's CPU quota if that is lower,
/// as in a container. At least 1.
[[nodiscard]] std::size_t usable_processors();

/// The lowest CPU quota of this process's cgroups and their parents, rounded up to whole CPUs. `root` is "/", except in
/// tests.
[[nodiscard]] std::optional<std::size_t> processor_quota(const std::filesystem::path& root);

}  // namespace muster::os
