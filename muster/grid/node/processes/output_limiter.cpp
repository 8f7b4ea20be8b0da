#include "muster/grid/node/processes/output_limiter.hpp"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <utility>

namespace muster::os {
namespace {

constexpr duration look_interval = std::chrono::seconds{1};
constexpr duration busy_look_interval = std::chrono::milliseconds{100};

/// Copies from `offset` to the end of `source`, but at most `bytes_left`. Sets `errno` if it fails.
bool copy_until_end(int source, off_t offset, int target, std::uint64_t bytes_left) {
  while (bytes_left != 0) {
    const auto copied = ::sendfile(target, source, &offset, bytes_left);
    if (copied <= 0) return copied == 0;
    bytes_left -= static_cast<std::uint64_t>(copied);
  }
  return true;
}

}  // namespace

output_limiter::output_limiter(std::string output_directory, const directory& servers, std::uint64_t bytes_max,
                               std::function<void(const error&)> on_loss)
    : output_directory_{std::move(output_directory)},
      servers_{servers},
      bytes_max_{bytes_max},
      on_loss_{std::move(on_loss)} {
  strand_.post([this] { look(); });
}

void output_limiter::look() {
  bool is_busy = false;
  // An operator may have moved the directory away, so it is opened each time.
  if (const auto logs = directory::open_or_make(output_directory_)) {
    for (const auto& server : servers_.names().value_or(std::vector<std::string>{})) {
      for (const char* extension : {".out", ".err"}) is_busy |= limit(*logs, server + extension);
    }
  }
  strand_.at(strand_.now() + (is_busy ? busy_look_interval : look_interval), [this] { look(); });
}

bool output_limiter::limit(const directory& logs, const std::string& name) const {
  struct stat status {};
  // A hard link may lead to another user's file.
  const auto is_too_large = [&] {
    return S_ISREG(status.st_mode) && status.st_nlink == 1 && std::cmp_greater(status.st_size, bytes_max_);
  };
  if (::fstatat(logs.fd(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 || !is_too_large()) return false;
  const auto file = logs.open_file(name, O_RDWR);
  if (!file || ::fstat(file.get(), &status) != 0 || !is_too_large()) return false;

  const auto copy_name = name + ".1";
  ::unlinkat(logs.fd(), copy_name.c_str(), 0);
  const auto copy = logs.open_file(copy_name, O_WRONLY | O_CREAT | O_EXCL);
  // The whole file is kept if it is not far too large, so that a reader finds its position in the copy.
  const auto kept_bytes_max = 2 * bytes_max_;
  const auto start =
      std::cmp_less(status.st_size, kept_bytes_max) ? 0 : status.st_size - static_cast<off_t>(bytes_max_);
  const bool is_copied = copy && ::fchmod(copy.get(), status.st_mode & ACCESSPERMS) == 0 &&
                         (::geteuid() != 0 || ::fchown(copy.get(), status.st_uid, status.st_gid) == 0) &&
                         copy_until_end(file.get(), start, copy.get(), kept_bytes_max);
  if (!is_copied) on_loss_(logs.failure("write", copy_name).value());
  return ::ftruncate(file.get(), 0) == 0;
}

}  // namespace muster::os
