#include "muster/grid/registry/probes/disk_probe.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include <fmt/format.h>

#include "muster/grid/node/protocol/condition.hpp"
#include "muster/os/file.hpp"

namespace muster::probes {

std::string check_space(const std::filesystem::path& directory) {
  constexpr std::uintmax_t ample_bytes = std::uintmax_t{10} << 30U;
  std::error_code failure;
  const auto space = std::filesystem::space(directory, failure);
  if (failure || space.available >= ample_bytes || space.available >= space.capacity / 10) return {};
  return fmt::format("the disk of '{}' is {}% full", directory.string(), 100 - space.available * 100 / space.capacity);
}

std::string check_writing(const std::filesystem::path& directory) {
  const os::file_descriptor file{::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  if (file.get() >= 0 && ::write(file.get(), "\n", 1) == 1 && ::fdatasync(file.get()) == 0) return {};
  switch (const int cause = errno) {
    case EDQUOT: return fmt::format("the quota for '{}' is used up", directory.string());
    case ENOSPC: return fmt::format("the disk of '{}' is 100% full", directory.string());
    case EIO:
    case EROFS:
    case ESTALE:
    case EUCLEAN:
      return fmt::format("{}'{}' refuses writes: {}", node_protocol::disk_failure_lead, directory.string(),
                         std::generic_category().message(cause));
    default: return {};
  }
}

}  // namespace muster::probes
