#include "muster/grid/node/processes/regular_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>

namespace muster::grid::node::processes {

result<regular_file> open_regular_file(const std::filesystem::path& path) {
  const auto failure = [&](int reason) {
    return fail(errc::unavailable, "cannot read '{}': {}", path.string(), os::system_message(reason));
  };
  // The type is checked first, because opening a pipe or a device has side effects.
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return failure(errno);
  if (!S_ISREG(status.st_mode)) return fail(errc::unavailable, "'{}' is not a regular file", path.string());
  os::file_descriptor file{::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)};
  if (!file || ::fstat(file.get(), &status) != 0) return failure(errno);

  std::error_code ignored;
  const auto real_path = std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", file.get()), ignored);
  struct stat named{};
  if (::stat(real_path.c_str(), &named) != 0) return failure(errno);
  if (named.st_dev != status.st_dev || named.st_ino != status.st_ino) return failure(ENOENT);
  return regular_file{std::move(file), static_cast<std::uint64_t>(status.st_size)};
}

}  // namespace muster::grid::node::processes
