#pragma once

#include <memory>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace spdlog {
class logger;
}

namespace muster::grid::daemon {

/// The process's log. Each event is one line, `time=… level=… event=… key=value …`, with the time in UTC, to the
/// millisecond. Syslog and the journal record time and level themselves. Standard error has colours only if it is a
/// terminal and NO_COLOR is not set.
///
/// Any thread may write; lines do not mix. A line that cannot be written, for example on a full disk, is lost without
/// an error for the caller.
class log final : public event_log {
 public:
  /// Fails with `unavailable` if the file cannot be opened, or `unsupported` if the settings ask for the journal and
  /// this program was built without systemd.
  [[nodiscard]] static result<std::unique_ptr<log>> open(const log_settings& settings);
  ~log() override;

  [[nodiscard]] bool wants(severity level) const noexcept override { return level >= min_level_; }
  void write(const event& entry) override;

 private:
  log(severity min_level, std::shared_ptr<spdlog::logger> logger) : min_level_{min_level}, logger_{std::move(logger)} {}

  severity min_level_;
  std::shared_ptr<spdlog::logger> logger_;
};

}  // namespace muster::grid::daemon
