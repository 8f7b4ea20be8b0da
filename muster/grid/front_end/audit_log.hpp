#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "muster/base/event.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/registry/state/audit_trail.hpp"
#include "muster/grid/replication/store/event_files.hpp"

namespace muster::grid::front_end {

/// Reads one page of the event log, starting at `cursor`. Skips the events before `since`, but returns each line that
/// has no readable time. A page can be empty although it is not the last one.
[[nodiscard]] result<api::event_page> read_event_page(const std::filesystem::path& directory, std::string_view cursor,
                                                      std::string_view since = {});

/// Writes a replica's event log, one JSON object per line (docs/reference/formats.md). If records cannot be written,
/// they are counted and dropped, and the replica continues. Only the replica's strand uses this object.
class audit_log {
 public:
  /// The records go to `files`. Despite the name of its type, `log` is the daemon's ordinary log. It gets an error when
  /// writing to `files` begins to fail.
  audit_log(replication::event_file_writer files, event_log& log, daemon::metrics::registry_metrics& metrics)
      : files_{std::move(files)}, log_{log}, metrics_{metrics} {}

  void append(std::span<const registry::audit_record> records);

 private:
  replication::event_file_writer files_;
  event_log& log_;
  daemon::metrics::registry_metrics& metrics_;
  bool is_failing_{false};
};

}  // namespace muster::grid::front_end
