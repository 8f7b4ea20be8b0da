#include "muster/grid/registry/probes/disk_probe.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

#include "muster/os/file.hpp"

namespace muster::grid::registry::probes {

using node::protocol::disk_fault;

node::protocol::disk_warning check_space(const std::filesystem::path& directory) {
  constexpr std::uintmax_t ample_bytes = std::uintmax_t{10} << 30U;
  std::error_code failure;
  const auto space = std::filesystem::space(directory, failure);
  if (failure || space.available >= ample_bytes || space.available >= space.capacity / 10) return {};
  return {disk_fault::filling, fmt::format("the disk of '{}' is {}% full", directory.string(),
                                           100 - space.available * 100 / space.capacity)};
}

node::protocol::disk_warning check_writing(const std::filesystem::path& directory) {
  const os::file_descriptor file{::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  if (file.get() >= 0 && ::write(file.get(), "\n", 1) == 1 && ::fdatasync(file.get()) == 0) return {};
  switch (const int cause = errno) {
    case EDQUOT: return {disk_fault::filling, fmt::format("the quota for '{}' is used up", directory.string())};
    case ENOSPC: return {disk_fault::filling, fmt::format("the disk of '{}' is 100% full", directory.string())};
    case EIO:
    case EROFS:
    case ESTALE:
    case EUCLEAN:
      return {disk_fault::failing,
              fmt::format("'{}' refuses writes: {}", directory.string(), std::generic_category().message(cause))};
    default: return {};
  }
}

}  // namespace muster::grid::registry::probes
