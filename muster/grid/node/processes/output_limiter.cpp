#include "muster/grid/node/processes/output_limiter.hpp"
#include "muster/grid/node/processes/output_file.hpp"

#include <fcntl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <utility>

namespace muster::grid::node::processes {
namespace {

constexpr duration look_interval = std::chrono::seconds{1};
constexpr duration busy_look_interval = std::chrono::milliseconds{100};
constexpr int idle_servers_per_look = 16;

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

void output_limiter::follow(const std::string& server) {
  strand_.post([this, server] {
    is_running_[server] = true;
    const auto logs = directory::open_or_make(output_directory_);
    for (const auto& name : {server + ".out", server + ".err"}) {
      auto file = logs ? logs->open_file(name, O_RDWR) : os::file_descriptor{};
      struct stat status{};
      if (!file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink > 1) continue;
      held_[name] = {std::move(file)};
    }
  });
}

void output_limiter::forget(const std::string& server) {
  strand_.post([this, server] {
    is_running_[server] = false;
    for (const auto& name : {server + ".out", server + ".err"}) {
      if (const auto held = held_.extract(name)) recover_moved_output(name, held.mapped());
    }
  });
}

void output_limiter::recover_moved_output(const std::string& name, held_file& held) const {
  const auto path = std::filesystem::path{output_directory_} / name;
  struct stat status{};
  if (is_at(path, held.file) || ::fstat(held.file.get(), &status) != 0) return held.size_when_gone.reset();
  const off_t start = std::min(held.size_when_gone.value_or(status.st_size), status.st_size);
  // `sendfile` does not support O_APPEND, so clear that flag and seek to the end instead.
  if (const auto fresh = open_output_file(path, status); fresh && start < status.st_size) {
    ::fcntl(fresh.get(), F_SETFL, 0);
    ::lseek(fresh.get(), 0, SEEK_END);
    copy_until_end(held.file.get(), start, fresh.get(), 2 * bytes_max_);
  }
  // Truncate a moved file to its size at the move, and a deleted file to zero.
  const off_t kept = status.st_nlink == 0 ? 0 : start;
  if (kept < status.st_size) std::ignore = ::ftruncate(held.file.get(), kept);
  held.size_when_gone = kept;
}

void output_limiter::look() {
  for (auto& [name, held] : held_) recover_moved_output(name, held);
  bool is_busy = false;
  // An operator may have moved the directory away, so it is opened each time.
  if (const auto logs = directory::open_or_make(output_directory_)) {
    if (unvisited_.empty()) unvisited_ = servers_.names().value_or(std::vector<std::string>{});
    for (int count = 0; count < idle_servers_per_look && !unvisited_.empty(); ++count, unvisited_.pop_back()) {
      is_running_.try_emplace(unvisited_.back(), false);
    }
    for (const auto& [server, runs] : is_running_) {
      for (const char* extension : {".out", ".err"}) is_busy |= limit(*logs, server + extension);
    }
  }
  std::erase_if(is_running_, [](const auto& entry) { return !entry.second; });
  strand_.at(strand_.now() + (is_busy ? busy_look_interval : look_interval), [this] { look(); });
}

bool output_limiter::limit(const directory& logs, const std::string& name) const {
  struct stat status{};
  // Skip files with several hard links, because such a link may lead to another user's file.
  const auto is_too_large = [&] {
    return S_ISREG(status.st_mode) && status.st_nlink == 1 && std::cmp_greater(status.st_size, bytes_max_);
  };
  if (::fstatat(logs.fd(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 || !is_too_large()) return false;
  const auto file = logs.open_file(name, O_RDWR);
  if (!file || ::fstat(file.get(), &status) != 0 || !is_too_large()) return false;

  const auto copy_name = name + ".1";
  ::unlinkat(logs.fd(), copy_name.c_str(), 0);
  const auto copy = logs.open_file(copy_name, O_WRONLY | O_CREAT | O_EXCL);
  // Copy the whole file if it is below twice the limit, so that a reader's offset is still valid in the copy.
  const auto kept_bytes_max = 2 * bytes_max_;
  const auto start =
      std::cmp_less(status.st_size, kept_bytes_max) ? 0 : status.st_size - static_cast<off_t>(bytes_max_);
  const bool is_copied = copy && ::fchmod(copy.get(), status.st_mode & ACCESSPERMS) == 0 &&
                         (::geteuid() != 0 || ::fchown(copy.get(), status.st_uid, status.st_gid) == 0) &&
                         copy_until_end(file.get(), start, copy.get(), kept_bytes_max);
  if (!is_copied) on_loss_(logs.failure("write", copy_name).error());
  return ::ftruncate(file.get(), 0) == 0;
}

}  // namespace muster::grid::node::processes
