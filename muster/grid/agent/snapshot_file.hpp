#pragma once

#include <functional>
#include <memory>
#include <optional>
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/services/agents/agent_snapshot.hpp"
#include "muster/grid/services/monitor.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::agent {

/// Saves an agent's cached view of its grid (`stored_snapshot`) to disk, on a background thread. Call this class from
/// only one thread.
class snapshot_file {
 public:
  using snapshot_pointer = std::shared_ptr<const services::agents::agent_snapshot>;

  snapshot_file(node::processes::state_file file, std::function<snapshot_pointer()> current, event_log& log)
      : file_{std::move(file)}, current_{std::move(current)}, log_{log} {}

  /// Reads the saved data. Returns nothing if the file is missing or unusable.
  [[nodiscard]] std::optional<services::agents::stored_snapshot> load();
  /// Removes the file, unless `load` had an I/O error. In that case, only new data from a replica replaces the file.
  void remove() const {
    if (!has_read_failed_) file_.remove();
  }
  /// Starts saving changes in the background. The larger the file, the longer the pause between two saves.
  void start() {
    strand_.post([this] { look(); });
  }
  /// Stops the background thread, and saves one last time. Later calls do nothing. For a reload, `handed_over` gives
  /// each TTL check's remaining time, which is saved for the next process.
  void stop(const std::optional<services::ttl_remainders>& handed_over);

 private:
  void look();
  void save(const snapshot_pointer& known, const std::optional<services::ttl_remainders>& handed_over);

  const node::processes::state_file file_;
  const std::function<snapshot_pointer()> current_;
  event_log& log_;
  bool has_read_failed_{false};
  bool has_stopped_{false};
  snapshot_pointer saved_;
  instant next_save_at_{};
  bool has_failed_{false};
  os::strand strand_{{.name = "agent knowledge"}};
};

}  // namespace muster::grid::agent
