#pragma once

#include <filesystem>

#include "muster/base/event.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"

/// `--force` and `--initdb-from-replica` discard changes, so they must not act again when a service manager restarts a
/// daemon with the same command line. An option that has had its effect is *spent*: it has a file beside the database,
/// which identifies the database's file. The mark therefore does not apply to a restored database.
namespace muster::apps {

/// Moves the options that are spent on the database in `directory` to `start.spent_options`. After a reload, all
/// options are spent. Changes no file.
void drop_spent_options(grid::daemon::start_options& start, const std::filesystem::path& directory);

/// Marks the options in `start.spent_options`, and removes the other marks. Call it when the database is open, so that
/// a start without an option enables that option again, even if the start then fails.
void keep_spent_options(const grid::daemon::registry_settings& settings, event_log& log);

/// Marks the options that have acted at this start. Call it when the replica serves.
void spend_options(const grid::daemon::registry_settings& settings, event_log& log);

}  // namespace muster::apps
