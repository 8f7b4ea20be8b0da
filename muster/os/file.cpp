#include "muster/os/file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>

#include "muster/base/codec.hpp"

namespace muster::os {
namespace {

/// Syncs the file or directory at `path`. `flags` is passed to open(2).
result<void> sync_path(const std::filesystem::path& path, int flags) {
  const file_descriptor fd{::open(path.c_str(), flags | O_RDONLY | O_CLOEXEC)};
  if (!fd) return storage_failure(errno, fmt::format("cannot open '{}' to sync it", path.string()));
  if (::fsync(fd.get()) != 0) return storage_failure(errno, fmt::format("cannot sync '{}'", path.string()));
  return {};
}

}  // namespace

std::string system_message(int errno_value) { return std::system_category().message(errno_value); }

std::unexpected<error> storage_failure(int errno_value, std::string description) {
  const bool is_full = errno_value == ENOSPC || errno_value == EDQUOT;
  return fail(is_full ? errc::storage_full : errc::io_error, "{}: {}", description, system_message(errno_value));
}

file_descriptor& file_descriptor::operator=(file_descriptor&& other) noexcept {
  if (this != &other) {
    if (fd_ >= 0) ::close(fd_);
    fd_ = std::exchange(other.fd_, -1);
  }
  return *this;
}

file_descriptor::~file_descriptor() {
  if (fd_ >= 0) ::close(fd_);
}

result<void> write_all(int fd, byte_view content, const std::filesystem::path& file) {
  while (!content.empty()) {
    const ssize_t written = ::write(fd, content.data(), content.size());
    if (written < 0) {
      if (errno == EINTR) continue;
      return storage_failure(errno, fmt::format("cannot write '{}'", file.string()));
    }
    content = content.subspan(static_cast<std::size_t>(written));
  }
  return {};
}

bytes file_identity(int fd) {
  struct statx status{};
  if (::statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &status) != 0) return {};
  byte_writer out;
  out.u64(status.stx_ino);
  if ((status.stx_mask & STATX_BTIME) != 0) {
    out.u64(static_cast<std::uint64_t>(status.stx_btime.tv_sec));
    out.u64(status.stx_btime.tv_nsec);
  }
  return std::move(out).take();
}

result<void> sync_directory(const std::filesystem::path& directory) { return sync_path(directory, O_DIRECTORY); }

result<void> sync_file(const std::filesystem::path& file) { return sync_path(file, /*flags=*/0); }

result<void> save_file(const std::filesystem::path& file, byte_view content) {
  std::filesystem::path temporary = file;
  temporary += ".new";
  const auto discard_and_fail = [&temporary](error cause) {
    ::unlink(temporary.c_str());
    return fail(std::move(cause));
  };

  {
    const file_descriptor out{::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, file_mode)};
    if (!out) return storage_failure(errno, fmt::format("cannot create '{}'", temporary.string()));
    if (auto written = write_all(out.get(), content, temporary); !written) {
      return discard_and_fail(std::move(written).error());
    }
    if (::fsync(out.get()) != 0) {
      return discard_and_fail(storage_failure(errno, fmt::format("cannot sync '{}'", temporary.string())).error());
    }
  }
  if (::rename(temporary.c_str(), file.c_str()) != 0) {
    return discard_and_fail(
        storage_failure(errno, fmt::format("cannot rename '{}' to '{}'", temporary.string(), file.string())).error());
  }
  return sync_directory(file.has_parent_path() ? file.parent_path() : std::filesystem::path{"."});
}

result<bytes> read_file(const std::filesystem::path& file, std::size_t bytes_max) {
  const file_descriptor in{::open(file.c_str(), O_RDONLY | O_CLOEXEC)};
  if (!in) {
    return fail(errno == ENOENT ? errc::not_found : errc::io_error, "cannot read '{}': {}", file.string(),
                system_message(errno));
  }
  bytes out;
  std::array<std::uint8_t, 65536> buffer{};
  while (true) {
    const ssize_t bytes_read = ::read(in.get(), buffer.data(), buffer.size());
    if (bytes_read < 0) {
      if (errno == EINTR) continue;
      return fail(errc::io_error, "cannot read '{}': {}", file.string(), system_message(errno));
    }
    if (bytes_read == 0) return out;
    if (out.size() + static_cast<std::size_t>(bytes_read) > bytes_max) {
      return fail(errc::limit_exceeded, "'{}' is larger than the limit of {} bytes", file.string(), bytes_max);
    }
    out.insert(out.end(), buffer.begin(), buffer.begin() + bytes_read);
  }
}

}  // namespace muster::os
