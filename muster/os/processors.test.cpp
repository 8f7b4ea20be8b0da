#include "muster/os/processors.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>

#include "tests/support/scratch_directory.hpp"

namespace muster::os {
namespace {

std::optional<std::size_t> quota_with(const std::map<std::string, std::string>& files) {
  const tests::scratch_directory root;
  for (const auto& [name, content] : files) {
    std::filesystem::create_directories((root.path() / name).parent_path());
    std::ofstream{root.path() / name} << content << '\n';
  }
  return processor_quota(root.path());
}

TEST(a_processor_quota, is_the_lowest_of_a_group_and_its_parents_rounded_up) {
  EXPECT_EQ(quota_with({{"proc/self/cgroup", "0::/pods/one"},
                        {"sys/fs/cgroup/pods/one/cpu.max", "max 100000"},
                        {"sys/fs/cgroup/pods/cpu.max", "150000 100000"},
                        {"sys/fs/cgroup/cpu.max", "800000 100000"}}),
            2U);
}

TEST(a_processor_quota, is_found_in_a_container_with_version_1) {
  EXPECT_EQ(quota_with({{"proc/self/cgroup", "5:cpuset:/x\n4:cpu,cpuacct:/docker/3f"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000"},
                        {"sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000"}}),
            1U);
}

TEST(a_processor_quota, may_be_missing) {
  EXPECT_EQ(quota_with({}), std::nullopt);
  EXPECT_EQ(quota_with({{"proc/self/cgroup", "0::/"}, {"sys/fs/cgroup/cpu.max", "max 100000"}}), std::nullopt);
}

}  // namespace
}  // namespace muster::os
