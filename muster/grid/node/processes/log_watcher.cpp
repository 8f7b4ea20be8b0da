#include "muster/grid/node/processes/log_watcher.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstring>
#include <utility>

namespace muster::grid::node::processes {

log_watcher::~log_watcher() {
  if (stop_event_) ::eventfd_write(stop_event_.get(), 1);
  thread_.join();
}

void log_watcher::watch(const std::string& server, const std::filesystem::path& path,
                        const protocol::file_read& request) {
  // Resolve the paths before taking the lock, because their file system may hang.
  const os::file_descriptor parent{::open(path.parent_path().c_str(), O_PATH | O_CLOEXEC)};
  const os::file_descriptor file{::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC)};
  std::uint32_t parent_events = IN_MOVE_SELF;
  if (!file) parent_events |= IN_CREATE | IN_MOVED_TO;
  // After a rotation, the writer may still append to the old file, under its new name.
  if (request.from && request.from->file != os::file_identity(file.get())) parent_events |= IN_MODIFY;
  // A symbolic link is not watched, because its target can change in another directory.
  struct stat status{};
  const bool is_watchable = !file || (::fstat(file.get(), &status) == 0 && S_ISREG(status.st_mode));
  if (!is_watchable || !add(server, parent, parent_events) ||
      (file && !add(server, file, IN_MODIFY | IN_ATTRIB | IN_MOVE_SELF))) {
    on_change_(server);
  }
}

bool log_watcher::add(const std::string& server, const os::file_descriptor& file, std::uint32_t events) {
  const mutex_guard lock{mutex_};
  if (!changes_) {
    changes_ = os::file_descriptor{::inotify_init1(IN_CLOEXEC | IN_NONBLOCK)};
    stop_event_ = os::file_descriptor{::eventfd(0, EFD_CLOEXEC)};
    if (!changes_ || !stop_event_ || !thread_.start([this] { report_changes(); })) changes_ = {};
  }
  const auto path = fmt::format("/proc/self/fd/{}", file.get());
  const int added = ::inotify_add_watch(changes_.get(), path.c_str(), events | IN_ONESHOT | IN_MASK_ADD);
  if (added >= 0) servers_by_watch_[added].insert(server);
  return added >= 0;
}

void log_watcher::report_changes() {
  std::array sources{pollfd{stop_event_.get(), POLLIN, 0}, pollfd{changes_.get(), POLLIN, 0}};
  std::array<char, sizeof(inotify_event) + NAME_MAX + 1> buffer{};
  while (::poll(sources.data(), sources.size(), /*timeout=*/-1) < 0 || sources[0].revents == 0) {
    const auto size = ::read(changes_.get(), buffer.data(), buffer.size());
    const mutex_guard lock{mutex_};
    inotify_event change{};
    for (std::size_t offset = 0; std::cmp_less(offset, size); offset += sizeof change + change.len) {
      std::memcpy(&change, &buffer.at(offset), sizeof change);
      // If the kernel has dropped events, any of the logs may have changed.
      const auto [first, last] = (change.mask & IN_Q_OVERFLOW) != 0
                                     ? std::pair{servers_by_watch_.begin(), servers_by_watch_.end()}
                                     : servers_by_watch_.equal_range(change.wd);
      for (auto watched = first; watched != last; ++watched) std::ranges::for_each(watched->second, on_change_);
      servers_by_watch_.erase(first, last);
    }
  }
}

}  // namespace muster::grid::node::processes
