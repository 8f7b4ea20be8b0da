#include "muster/os/processors.hpp"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>

namespace muster::os {
namespace {

/// Reads one cgroup's CPU quota, rounded up to whole CPUs. cgroup v2 has "QUOTA PERIOD" or "max PERIOD" in one file.
/// cgroup v1 has two files, and uses -1 for no quota.
std::optional<std::size_t> quota_of_group(const std::filesystem::path& group) {
  std::int64_t quota = 0;
  std::int64_t period = 0;
  if (!(std::ifstream{group / "cpu.max"} >> quota >> period)) {
    std::ifstream{group / "cpu.cfs_quota_us"} >> quota;
    std::ifstream{group / "cpu.cfs_period_us"} >> period;
  }
  if (quota <= 0 || period <= 0) return std::nullopt;
  return static_cast<std::size_t>((quota - 1) / period + 1);
}

}  // namespace

std::optional<std::size_t> processor_quota(const std::filesystem::path& root) {
  std::optional<std::size_t> lowest;
  std::ifstream groups{root / "proc/self/cgroup"};
  // A line is "NUMBER:CONTROLLERS:/PATH". With cgroup v2, CONTROLLERS is empty.
  for (std::string line; std::getline(groups, line);) {
    const auto first = line.find(':');
    const auto second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (!controllers.empty() && !(',' + controllers + ',').contains(",cpu,")) continue;
    // Walk up to and including the root of the mount, which in a container may be the container's own cgroup.
    const auto mount = root / "sys/fs/cgroup" / (controllers.empty() ? "" : "cpu");
    for (auto group = std::filesystem::path{line.substr(second + 1)}.relative_path();; group = group.parent_path()) {
      if (const auto quota = quota_of_group(mount / group)) lowest = std::min(*quota, lowest.value_or(*quota));
      if (group.empty()) break;
    }
  }
  return lowest;
}

std::size_t usable_processors() {
  cpu_set_t allowed{};
  const auto count =
      ::sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : ::sysconf(_SC_NPROCESSORS_ONLN);
  const auto processors = static_cast<std::size_t>(std::max(count, 1L));
  return std::min(processors, processor_quota("/").value_or(processors));
}

}  // namespace muster::os
