#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/grid/node/protocol/inspection.hpp"
#include "muster/os/file.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::grid::node::processes {

/// Reports when a server's log that has been read may have more to read. Each `watch` covers only the next change, so a
/// log without a reader costs nothing, however much is written to it. The thread starts with the first `watch`. Any
/// thread may call the watcher.
class log_watcher {
 public:
  /// `on_change` gets the id of a server. It runs on any thread, and must not block.
  explicit log_watcher(std::function<void(std::string)> on_change) : on_change_{std::move(on_change)} {}
  log_watcher(const log_watcher&) = delete;
  log_watcher& operator=(const log_watcher&) = delete;
  ~log_watcher();

  /// Call it before `request` is read from `path`. It may block. If the log cannot be watched, the change is reported
  /// at once, so that its reader polls.
  void watch(const std::string& server, const std::filesystem::path& path, const protocol::file_read& request);

 private:
  [[nodiscard]] bool add(const std::string& server, const os::file_descriptor& file, std::uint32_t events);
  void report_changes();

  const std::function<void(std::string)> on_change_;
  checked_mutex mutex_;
  os::file_descriptor changes_;  ///< an inotify instance; open if and only if the thread runs
  os::file_descriptor stop_event_;
  std::map<int, std::set<std::string>> servers_by_watch_ MUSTER_GUARDED_BY(mutex_);
  os::thread_group thread_{"log-watcher"};
};

}  // namespace muster::grid::node::processes
