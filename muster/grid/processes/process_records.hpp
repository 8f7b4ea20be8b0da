#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "muster/grid/processes/directory.hpp"
#include "muster/grid/processes/process.hpp"

namespace muster::os {

struct surviving_process {
  std::string server;
  os::process process;
  std::int32_t deactivation_timeout_s{};
};

/// Keeps a file, the *record*, for each running server, so that a restarted node daemon can find the processes that it
/// started before. A record reads `<boot id> <deactivation timeout> <the process's /proc/self/stat>`. The last part has
/// the pid and the start time, which together with the kernel's boot id identify a process. Records are not synced to
/// disk, because no process survives a power cut. Calls for different servers may run concurrently.
class process_records {
 public:
  explicit process_records(const directory& record_dir);

  /// Creates a record with the boot id and the timeout. Pass the result as `spawn_request::record`: the child process
  /// appends its /proc/self/stat.
  [[nodiscard]] result<file_descriptor> create(const std::string& server, std::int32_t deactivation_timeout_s) const;
  void remove(const std::string& server) const;

  /// The recorded processes that still run. Removes all other records.
  [[nodiscard]] result<std::vector<surviving_process>> survivors() const;

 private:
  /// Fails with `not_found` if the record is incomplete or too long, or if its process has ended.
  [[nodiscard]] result<surviving_process> find(const std::string& server) const;

  const directory& record_dir_;
  std::string boot_id_{"unknown"};
};

}  // namespace muster::os
