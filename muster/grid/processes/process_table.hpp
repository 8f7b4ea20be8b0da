#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "muster/grid/processes/process.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::os {

/// Holds the process of each running server, and has one thread that waits for any of them to end. Calls for different
/// servers may run concurrently.
class process_table {
 public:
  /// The table's thread calls this once for each process that ends. The process stays in the table until `reap`.
  using end_handler = std::function<void(const std::string& server)>;

  process_table() = default;
  process_table(const process_table&) = delete;
  process_table& operator=(const process_table&) = delete;
  ~process_table() { stop(); }

  /// Starts the thread. Call it before any other function.
  [[nodiscard]] result<void> start(end_handler on_end);
  /// Ends the thread. The table stays usable.
  void stop();

  /// The server must not be in the table yet. If the process fails, `reap` appends `failure_hint` to
  /// `process_exit::cause`.
  [[nodiscard]] result<void> add(const std::string& server, process running, std::string failure_hint);
  /// Returns null if the server has no process. The pointer is valid until `reap`.
  [[nodiscard]] const process* find(const std::string& server) const;
  [[nodiscard]] std::size_t size() const;
  /// Does nothing if the server has no process.
  [[nodiscard]] result<void> signal(const std::string& server, int number);
  /// Removes the server's process and returns how it ended. Call it after the table has called the `end_handler`.
  /// SIGTERM ends a wrapper script without reaching the program that the script runs. So after a SIGTERM, `reap` looks
  /// for another process in the same process group. If it finds one, it sends that process SIGTERM too, stores it as
  /// the server's process, and returns nothing.
  [[nodiscard]] std::optional<process_exit> reap(const std::string& server);

 private:
  struct entry {
    process running;
    std::string failure_hint;
    bool was_sent_sigterm{false};
    /// How the server's original process ended. Set only if `reap` has replaced that process with `running`.
    std::optional<process_exit> original_exit{};
  };
  using entry_map = std::map<std::string, entry>;

  [[nodiscard]] result<void> insert(const std::string& server, entry new_entry);
  [[nodiscard]] bool watch(int fd, entry_map::value_type* table_entry) const;
  void report_ends(const end_handler& on_end) const;

  file_descriptor poller_;
  file_descriptor stop_event_;
  mutable std::mutex mutex_;
  entry_map entries_;  ///< guarded by the mutex
  thread_group thread_{"server-watch"};
};

}  // namespace muster::os
