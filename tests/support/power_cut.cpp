// A library for LD_PRELOAD that simulates a disk which loses power, is full or fails. It intercepts a program's
// operations on the files of one directory, and needs no privileges. The program sees its files as usual. The library
// tracks which content would survive a power cut. At the cut it writes that content to another directory. Below, an
// "event" is a write, a sync, or the creation, renaming, resizing or removal of a file.
//
// Environment:
//   POWER_CUT_DIR      the directory on the simulated disk; its subdirectories are not affected (required)
//   POWER_CUT_SHADOW   the directory for the surviving content, written at the cut or when the program ends (required)
//   POWER_CUT_AT       a number n; cut the power before the n-th event; the process gets SIGKILL
//   POWER_CUT_TRIGGER  a path; once this file exists, cut the power at the next event
//   POWER_CUT_SEED     if not 0, a random part of the unsynced content survives as well
//   POWER_CUT_COUNT    a path; the number of events is written to this file when the program ends
//   POWER_CUT_SPACE    a path; this file holds the disk's size in bytes (a full disk causes ENOSPC and short writes)
//   POWER_CUT_NO_FALLOCATE  if set, fallocate(2) fails with EOPNOTSUPP
//   POWER_CUT_SPARSE   if set, fallocate(2) reports success but reserves no space, as on some file systems
//   POWER_CUT_LIES     if set, syncs report success but do nothing (to prove that a test notices lost data)
//   POWER_CUT_FAIL_AT  a number n; the n-th event fails with EIO

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdarg>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>

#include "tests/support/durable_shadow.hpp"

namespace muster::tests {
namespace {

std::string env_text(const char* variable) {
  const char* const value = std::getenv(variable);
  return value == nullptr ? std::string{} : std::string{value};
}

std::uint64_t env_number(const char* variable) {
  const std::string text = env_text(variable);
  return text.empty() ? 0 : std::strtoull(text.c_str(), nullptr, 10);
}

/// Reads a number from a file, with direct system calls that bypass the replacements of open and close below.
std::optional<std::uint64_t> read_number(const std::string& path) {
  const long fd = path.empty() ? -1 : ::syscall(SYS_openat, AT_FDCWD, path.c_str(), O_RDONLY | O_CLOEXEC, 0);
  if (fd < 0) return std::nullopt;
  std::array<char, 32> text{};
  ::syscall(SYS_read, fd, text.data(), text.size() - 1);
  ::syscall(SYS_close, fd);
  return std::strtoull(text.data(), nullptr, 10);
}

struct open_file {
  std::shared_ptr<shadow_file> shadow;  ///< null if the descriptor refers to POWER_CUT_DIR itself
  bool durable_writes = false;
  bool appends = false;
};

class disk {
 public:
  disk()
      : directory_{env_text("POWER_CUT_DIR")},
        surviving_content_path_{env_text("POWER_CUT_SHADOW")},
        trigger_path_{env_text("POWER_CUT_TRIGGER")},
        count_path_{env_text("POWER_CUT_COUNT")},
        space_path_{env_text("POWER_CUT_SPACE")},
        cut_at_event_{env_number("POWER_CUT_AT")},
        fail_at_event_{env_number("POWER_CUT_FAIL_AT")},
        seed_{env_number("POWER_CUT_SEED")},
        can_reserve_{std::getenv("POWER_CUT_NO_FALLOCATE") == nullptr},
        is_sparse_{std::getenv("POWER_CUT_SPARSE") != nullptr},
        ignores_syncs_{std::getenv("POWER_CUT_LIES") != nullptr} {}
  disk(const disk&) = delete;
  disk& operator=(const disk&) = delete;

  void write_results() {
    const std::lock_guard lock{mutex};
    if (!is_active()) return;
    directory_.write_after_power_cut(surviving_content_path_, seed_);
    if (!count_path_.empty()) {
      const std::string text = std::to_string(event_count_);
      const long fd =
          ::syscall(SYS_openat, AT_FDCWD, count_path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
      ::syscall(SYS_write, fd, text.data(), text.size());
      ::syscall(SYS_close, fd);
    }
  }

  [[nodiscard]] bool is_active() const noexcept {
    return !directory_.path().empty() && !surviving_content_path_.empty();
  }

  /// If `path` lies directly in POWER_CUT_DIR, returns its last component. Otherwise returns nullopt.
  [[nodiscard]] std::optional<std::string> name_of(const char* path) const {
    if (!is_active() || path == nullptr) return std::nullopt;
    const std::string text = path;
    const std::size_t slash = text.rfind('/');
    const std::string folder = slash == std::string::npos ? "." : text.substr(0, slash);
    std::array<char, PATH_MAX> resolved{};
    if (::realpath(folder.empty() ? "/" : folder.c_str(), resolved.data()) == nullptr ||
        directory_.path() != resolved.data()) {
      return std::nullopt;
    }
    return text.substr(slash == std::string::npos ? 0 : slash + 1);
  }

  [[nodiscard]] bool is_directory_itself(const char* path) const {
    std::array<char, PATH_MAX> resolved{};
    return is_active() && path != nullptr && ::realpath(path, resolved.data()) != nullptr &&
           directory_.path() == resolved.data();
  }

  /// Counts an event, and cuts the power if the cut is due. Returns true if the event must fail with EIO.
  [[nodiscard]] bool count_event() {
    if (is_time_to_cut()) {
      directory_.write_after_power_cut(surviving_content_path_, seed_);
      ::syscall(SYS_kill, ::syscall(SYS_getpid), SIGKILL);
    }
    if (++event_count_ == fail_at_event_) {
      errno = EIO;
      return true;
    }
    return false;
  }

  [[nodiscard]] bool is_time_to_cut() const {
    return event_count_ + 1 == cut_at_event_ ||
           (!trigger_path_.empty() && ::syscall(SYS_access, trigger_path_.c_str(), F_OK) == 0);
  }

  /// The number of blocks that are still free.
  [[nodiscard]] std::uint64_t free_blocks() const {
    const auto space = read_number(space_path_);
    const std::uint64_t limit = space ? *space / shadow_file::block_bytes : UINT64_MAX;
    return limit - std::min(limit, directory_.blocks());
  }
  [[nodiscard]] bool has_size_limit() const { return read_number(space_path_).has_value(); }
  [[nodiscard]] bool can_reserve() const noexcept { return can_reserve_; }
  [[nodiscard]] bool is_sparse() const noexcept { return is_sparse_; }
  [[nodiscard]] bool ignores_syncs() const noexcept { return ignores_syncs_; }

  /// How many bytes of a write fit on the disk.
  [[nodiscard]] std::uint64_t bytes_that_fit(const shadow_file& file, std::uint64_t offset,
                                             std::uint64_t length) const {
    const std::uint64_t blocks = free_blocks();
    std::uint64_t writable = length;
    while (writable > 0 && file.new_blocks(offset, writable) > blocks) {
      writable -= std::min(writable, (offset + writable - 1) % shadow_file::block_bytes + 1);
    }
    return writable;
  }

  shadow_directory& directory() noexcept { return directory_; }

  std::mutex mutex;
  std::unordered_map<int, open_file> files;

 private:
  shadow_directory directory_;
  std::string surviving_content_path_;
  std::string trigger_path_;
  std::string count_path_;
  std::string space_path_;
  std::uint64_t cut_at_event_;
  std::uint64_t fail_at_event_;
  std::uint64_t seed_;
  bool can_reserve_;
  bool is_sparse_;
  bool ignores_syncs_;
  std::uint64_t event_count_ = 0;
};

/// The disk is never destroyed, because the program may still close files after static destructors have run.
disk& instance() {
  static disk& the_disk = *new disk;
  return the_disk;
}

/// Constructs the disk before `main`, so that it reads the directory's files before the program can change them.
[[gnu::constructor]] void on_load() { instance(); }
[[gnu::destructor]] void on_unload() { instance().write_results(); }

open_file* find(disk& disk, int fd) {
  const auto found = disk.files.find(fd);
  return found == disk.files.end() ? nullptr : &found->second;
}

int open_path(int dir_fd, const char* path, int flags, unsigned mode) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  const bool ignores_dir_fd = dir_fd == AT_FDCWD || (path != nullptr && path[0] == '/');
  if (ignores_dir_fd && disk.is_directory_itself(path)) {
    const auto fd = static_cast<int>(::syscall(SYS_openat, dir_fd, path, flags, mode));
    if (fd >= 0) disk.files[fd] = {};
    return fd;
  }
  const auto name = ignores_dir_fd ? disk.name_of(path) : std::nullopt;
  if (!name) return static_cast<int>(::syscall(SYS_openat, dir_fd, path, flags, mode));
  auto file = disk.directory().find(*name);
  const bool creates = !file && (flags & O_CREAT) != 0;
  const bool truncates = file && (flags & O_TRUNC) != 0;
  if ((creates || truncates) && disk.count_event()) return -1;
  const auto fd = static_cast<int>(::syscall(SYS_openat, dir_fd, path, flags & ~(O_SYNC | O_DSYNC), mode));
  struct stat info{};
  if (fd < 0 || ::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode)) return fd;
  if (!file) file = disk.directory().create(*name);
  if (truncates) file->truncate(0);
  disk.files[fd] = {file, /*durable_writes=*/(flags & (O_SYNC | O_DSYNC)) != 0, /*appends=*/(flags & O_APPEND) != 0};
  return fd;
}

/// This and the other `simulate_` functions do nothing and return nullopt if the file is not in POWER_CUT_DIR.
std::optional<ssize_t> simulate_write(int fd, const void* content, std::size_t length, std::optional<off_t> offset) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  open_file* const file = find(disk, fd);
  if (file == nullptr || !file->shadow) return std::nullopt;
  const auto bytes = static_cast<const std::uint8_t*>(content);
  std::uint64_t position = 0;
  if (offset && !file->appends) {
    position = static_cast<std::uint64_t>(*offset);
  } else {
    position = static_cast<std::uint64_t>(::syscall(SYS_lseek, fd, 0, file->appends ? SEEK_END : SEEK_CUR));
  }
  if (disk.is_time_to_cut()) {
    // The cut happens during this write, so a part of it may reach the disk.
    file->shadow->write(position, {bytes, length});
  }
  if (disk.count_event()) return -1;
  const std::uint64_t writable = disk.bytes_that_fit(*file->shadow, position, length);
  if (writable == 0 && length != 0) {
    errno = ENOSPC;
    return -1;
  }
  const ssize_t written =
      offset ? ::syscall(SYS_pwrite64, fd, content, writable, *offset) : ::syscall(SYS_write, fd, content, writable);
  if (written > 0) {
    const std::span written_bytes{bytes, static_cast<std::size_t>(written)};
    if (file->durable_writes) {
      file->shadow->write_durably(position, written_bytes);
    } else {
      file->shadow->write(position, written_bytes);
    }
  }
  return written;
}

std::optional<ssize_t> simulate_writev(int fd, const iovec* parts, int count, std::optional<off_t> offset) {
  {
    disk& disk = instance();
    const std::lock_guard lock{disk.mutex};
    if (const open_file* const file = find(disk, fd); file == nullptr || !file->shadow) return std::nullopt;
  }
  std::string joined;
  for (int i = 0; i < count; ++i) {
    joined.append(static_cast<const char*>(parts[i].iov_base), parts[i].iov_len);
  }
  return simulate_write(fd, joined.data(), joined.size(), offset);
}

std::optional<int> simulate_sync(int fd) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  open_file* const file = find(disk, fd);
  if (file == nullptr) return std::nullopt;
  if (disk.count_event()) return -1;
  if (disk.ignores_syncs()) return 0;
  if (file->shadow) {
    file->shadow->sync();
  } else {
    disk.directory().sync();
  }
  return 0;
}

std::optional<int> simulate_truncate(int fd, off_t length) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  open_file* const file = find(disk, fd);
  if (file == nullptr || !file->shadow) return std::nullopt;
  if (disk.count_event()) return -1;
  const auto status = static_cast<int>(::syscall(SYS_ftruncate, fd, length));
  if (status == 0) file->shadow->truncate(static_cast<std::uint64_t>(length));
  return status;
}

std::optional<int> simulate_allocate(int fd, off_t offset, off_t length) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  open_file* const file = find(disk, fd);
  if (file == nullptr || !file->shadow) return std::nullopt;
  if (!disk.can_reserve()) {
    errno = EOPNOTSUPP;
    return -1;
  }
  if (disk.count_event()) return -1;
  const auto from = static_cast<std::uint64_t>(offset);
  const auto size = static_cast<std::uint64_t>(length);
  if (!disk.is_sparse() && disk.bytes_that_fit(*file->shadow, from, size) < size) {
    errno = ENOSPC;
    return -1;
  }
  struct stat info{};
  if (::fstat(fd, &info) == 0 && info.st_size < offset + length && ::syscall(SYS_ftruncate, fd, offset + length) != 0) {
    return -1;
  }
  file->shadow->allocate(from + size, /*takes_blocks=*/!disk.is_sparse());
  return 0;
}

std::optional<int> simulate_rename(const char* from, const char* to) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  const auto old_name = disk.name_of(from);
  const auto new_name = disk.name_of(to);
  if (!old_name || !new_name || !disk.directory().find(*old_name)) return std::nullopt;
  if (disk.count_event()) return -1;
  const auto status = static_cast<int>(::syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to));
  if (status == 0) disk.directory().rename(*old_name, *new_name);
  return status;
}

std::optional<int> simulate_unlink(const char* path) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  const auto name = disk.name_of(path);
  if (!name || !disk.directory().find(*name)) return std::nullopt;
  if (disk.count_event()) return -1;
  const auto status = static_cast<int>(::syscall(SYS_unlinkat, AT_FDCWD, path, 0));
  if (status == 0) disk.directory().remove(*name);
  return status;
}

template <typename Stat>
void limit_free_space(int fd, Stat* out) {
  disk& disk = instance();
  const std::lock_guard lock{disk.mutex};
  if (find(disk, fd) != nullptr && disk.has_size_limit()) {
    const std::uint64_t free = disk.free_blocks() * shadow_file::block_bytes / out->f_frsize;
    out->f_bavail = std::min<std::uint64_t>(out->f_bavail, free);
    out->f_bfree = std::min<std::uint64_t>(out->f_bfree, free);
  }
}

/// open(2) has the argument `mode` only if the call may create a file.
unsigned mode_of(int flags, va_list arguments) {
  return (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(arguments, unsigned) : 0U;
}

}  // namespace
}  // namespace muster::tests

// ------------------------------------------------------------------------------------------- the interposed functions

using namespace muster::tests;  // NOLINT(google-build-using-namespace): the functions below must be global

extern "C" {

int open(const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const unsigned mode = mode_of(flags, arguments);
  va_end(arguments);
  return open_path(AT_FDCWD, path, flags, mode);
}

int open64(const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const unsigned mode = mode_of(flags, arguments);
  va_end(arguments);
  return open_path(AT_FDCWD, path, flags, mode);
}

int openat(int dir_fd, const char* path, int flags, ...) {
  va_list arguments;
  va_start(arguments, flags);
  const unsigned mode = mode_of(flags, arguments);
  va_end(arguments);
  return open_path(dir_fd, path, flags, mode);
}

// With _FORTIFY_SOURCE, a call without a mode goes to one of these if its flags are not constant.
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming): glibc's names
int __open_2(const char* path, int flags) { return open_path(AT_FDCWD, path, flags, 0); }
int __open64_2(const char* path, int flags) { return open_path(AT_FDCWD, path, flags, 0); }
int __openat_2(int dir_fd, const char* path, int flags) { return open_path(dir_fd, path, flags, 0); }
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming)

int close(int fd) {
  {
    disk& disk = instance();
    const std::lock_guard lock{disk.mutex};
    disk.files.erase(fd);
  }
  return static_cast<int>(::syscall(SYS_close, fd));
}

ssize_t write(int fd, const void* content, size_t length) {
  const auto simulated = simulate_write(fd, content, length, std::nullopt);
  return simulated ? *simulated : ::syscall(SYS_write, fd, content, length);
}

ssize_t pwrite(int fd, const void* content, size_t length, off_t offset) {
  const auto simulated = simulate_write(fd, content, length, offset);
  return simulated ? *simulated : ::syscall(SYS_pwrite64, fd, content, length, offset);
}

ssize_t pwrite64(int fd, const void* content, size_t length, off64_t offset) {
  return ::pwrite(fd, content, length, offset);
}

ssize_t writev(int fd, const iovec* parts, int count) {
  const auto simulated = simulate_writev(fd, parts, count, std::nullopt);
  return simulated ? *simulated : ::syscall(SYS_writev, fd, parts, count);
}

ssize_t pwritev(int fd, const iovec* parts, int count, off_t offset) {
  const auto simulated = simulate_writev(fd, parts, count, offset);
  return simulated ? *simulated : ::syscall(SYS_pwritev, fd, parts, count, offset, 0);
}

ssize_t pwritev64(int fd, const iovec* parts, int count, off64_t offset) { return ::pwritev(fd, parts, count, offset); }

int fsync(int fd) {
  const auto simulated = simulate_sync(fd);
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_fsync, fd));
}

int fdatasync(int fd) {
  const auto simulated = simulate_sync(fd);
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_fdatasync, fd));
}

int ftruncate(int fd, off_t length) noexcept {
  const auto simulated = simulate_truncate(fd, length);
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_ftruncate, fd, length));
}

int ftruncate64(int fd, off64_t length) noexcept { return ::ftruncate(fd, length); }

int fallocate(int fd, int mode, off_t offset, off_t length) {
  const auto simulated = mode == 0 ? simulate_allocate(fd, offset, length) : std::nullopt;
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_fallocate, fd, mode, offset, length));
}

int fallocate64(int fd, int mode, off64_t offset, off64_t length) { return ::fallocate(fd, mode, offset, length); }

int rename(const char* from, const char* to) noexcept {
  const auto simulated = simulate_rename(from, to);
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_renameat, AT_FDCWD, from, AT_FDCWD, to));
}

int unlink(const char* path) noexcept {
  const auto simulated = simulate_unlink(path);
  return simulated ? *simulated : static_cast<int>(::syscall(SYS_unlinkat, AT_FDCWD, path, 0));
}

int fstatvfs(int fd, struct statvfs* out) noexcept {
  // Linux has no system call `fstatvfs`, so this calls `statvfs` with the path of `fd` in /proc.
  struct stat info{};
  std::array<char, 64> path{};
  std::snprintf(path.data(), path.size(), "/proc/self/fd/%d", fd);
  const int status = ::fstat(fd, &info) == 0 ? ::statvfs(path.data(), out) : -1;
  if (status == 0) limit_free_space(fd, out);
  return status;
}

}  // extern "C"
