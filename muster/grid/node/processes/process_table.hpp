#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/grid/node/processes/process_family.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::grid::node::processes {

/// Holds the processes of each running server, and has one thread that waits for any of them to exit. Calls for
/// different servers may run concurrently.
class process_table {
 public:
  using time_point = std::chrono::steady_clock::time_point;
  /// Called on the table's thread when a server's watched process may have exited. The exit happened before `time`.
  using end_handler = std::function<void(const std::string& server, time_point time)>;

  process_table() = default;
  process_table(const process_table&) = delete;
  process_table& operator=(const process_table&) = delete;
  ~process_table() { stop(); }

  /// Starts the thread. Call it before any other function.
  [[nodiscard]] result<void> start(end_handler on_end);
  /// Ends the thread. The table stays usable.
  void stop();

  [[nodiscard]] child_reaper& reaper() { return reaper_; }
  /// Adds a server's processes and starts watching them. The server must not be in the table yet.
  [[nodiscard]] result<void> add(const std::string& server, process_family family);
  /// Returns the server's processes, or null if it has none. The pointer is valid until `remove`.
  [[nodiscard]] process_family* find(const std::string& server);
  /// Starts waiting for the exit of the server's `process_family::watched` process. Call it whenever that process
  /// changes.
  [[nodiscard]] result<void> watch(const std::string& server);
  void remove(const std::string& server);
  [[nodiscard]] std::size_t size() const;

  /// The result of a `list_processes` that began after `time`. Servers that exit together share one listing.
  [[nodiscard]] std::shared_ptr<const std::vector<listed_process>> processes_after(time_point time);

 private:
  struct entry {
    process_family family;
    std::uint64_t key{};  ///< its key in `servers_by_key_`, and in the events of `poller_`
  };
  static constexpr std::uint64_t stop_key = 0;
  static constexpr std::uint64_t child_key = 1;

  [[nodiscard]] bool poll_for(int fd, std::uint64_t key, std::uint32_t events) const;
  void report_ends(const end_handler& on_end);

  os::file_descriptor poller_;
  os::file_descriptor stop_event_;
  child_reaper reaper_;

  mutable checked_mutex mutex_;
  std::map<std::string, entry> entries_ MUSTER_GUARDED_BY(mutex_);
  std::map<std::uint64_t, std::string> servers_by_key_ MUSTER_GUARDED_BY(mutex_);
  std::uint64_t last_key_ MUSTER_GUARDED_BY(mutex_){child_key};

  checked_mutex list_mutex_;
  std::shared_ptr<const std::vector<listed_process>> list_ MUSTER_GUARDED_BY(list_mutex_);
  time_point list_time_ MUSTER_GUARDED_BY(list_mutex_){};

  os::thread_group thread_{"server-watch"};
};

}  // namespace muster::grid::node::processes
