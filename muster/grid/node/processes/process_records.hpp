#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "muster/grid/node/processes/directory.hpp"
#include "muster/grid/node/processes/process_list.hpp"

namespace muster::grid::node::processes {

struct process_record {
  process_id process;
  std::int32_t deactivation_timeout_s{};
};

/// Keeps a file, the *record*, for each running server. It tells a restarted node daemon which process is the server's.
/// A record reads `<boot id> <deactivation timeout> <the process's /proc/<pid>/stat>`. The last part has the pid and
/// the start time, which together with the kernel's boot id identify a process. Records are not synced to disk, because
/// no process survives a power cut. Calls for different servers may run concurrently.
class process_records {
 public:
  explicit process_records(const directory& record_dir);

  /// Records on disk which process is the server's. Ignores failures, such as a full disk, because the processes can
  /// still be found by the server tag that they inherit (process_tag.hpp).
  void write(const std::string& server, pid_t pid, std::int32_t deactivation_timeout_s) const;
  void remove(const std::string& server) const;
  /// Reads the record of the server's process. Returns nothing if it is missing, incomplete, or from before a reboot.
  [[nodiscard]] result<std::optional<process_record>> read(const std::string& server) const;

 private:
  const directory& record_dir_;
  std::string boot_id_{"unknown"};
};

}  // namespace muster::grid::node::processes
