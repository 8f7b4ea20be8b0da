#include "muster/grid/replication/store/network_file_system.hpp"

#include <fcntl.h>
#include <linux/magic.h>

#include <gmock/gmock.h>

#include "muster/os/file.hpp"

namespace muster::grid::replication {
namespace {

TEST(network_file_system, is_distinguished_from_a_local_one) {
  const os::file_descriptor proc{::open("/proc", O_RDONLY | O_CLOEXEC)};
  EXPECT_EQ(file_system_type(proc.get()), std::uint32_t{PROC_SUPER_MAGIC});
  EXPECT_THAT(network_warning(NFS_SUPER_MAGIC).value(), ::testing::HasSubstr("(NFS), where LMDB's locks"));
  EXPECT_THAT(network_warning(SMB2_SUPER_MAGIC).value(), ::testing::HasSubstr("(SMB)"));
  EXPECT_FALSE(network_warning(EXT4_SUPER_MAGIC));
  EXPECT_FALSE(network_warning(OVERLAYFS_SUPER_MAGIC));
}

}  // namespace
}  // namespace muster::grid::replication
