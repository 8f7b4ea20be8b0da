#include "muster/grid/replication/store/network_file_system.hpp"

#include <sys/vfs.h>

#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace muster::grid::replication {

std::uint32_t file_system_type(int fd) noexcept {
  struct statfs status{};
  return ::fstatfs(fd, &status) == 0 ? static_cast<std::uint32_t>(status.f_type) : 0;
}

std::optional<std::string> network_warning(std::uint32_t type) {
  static constexpr std::pair<std::uint32_t, std::string_view> network_types[] = {
      {0x6969, "NFS"},      {0x517B, "SMB"},       {0xFF534D42, "SMB"}, {0xFE534D42, "SMB"},    {0x00C36400, "Ceph"},
      {0x5346414F, "AFS"},  {0x6B414653, "AFS"},   {0x01021997, "9P"},  {0x0BD00BD0, "Lustre"}, {0x47504653, "GPFS"},
      {0x01161970, "GFS2"}, {0x7461636F, "OCFS2"}, {0x65735546, "FUSE"}};
  for (const auto& [number, name] : network_types) {
    if (number != type) continue;
    return fmt::format(
        "the database seems to be on a network file system ({}), where LMDB's locks and memory map are not reliable, "
        "so it may become corrupt; use a local disk, and run slaves to keep copies on other machines",
        name);
  }
  return std::nullopt;
}

}  // namespace muster::grid::replication
