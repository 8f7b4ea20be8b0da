#include "apps/daemons/recovery_options.hpp"

#include <fcntl.h>

#include <algorithm>
#include <string>
#include <vector>

#include "muster/grid/daemon/own_program.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

constexpr const char* force_option = "--force";
constexpr const char* initdb_option = "--initdb-from-replica";

std::vector<std::string> acting_options(const grid::daemon::start_options& start) {
  std::vector<std::string> out;
  if (start.force && !start.read_only) out.emplace_back(force_option);  // a read-only start discards nothing
  if (start.initialise_from_replica) out.emplace_back(initdb_option);
  return out;
}

grid::node::processes::state_file spent_mark_of(const std::string& option, const std::filesystem::path& directory) {
  return {directory / ("spent" + option.substr(1))};
}

bytes identity_of_database(const std::filesystem::path& directory) {
  const os::file_descriptor file{::open((directory / "data.mdb").c_str(), O_PATH | O_CLOEXEC)};
  return os::file_identity(file.get());
}

void mark_spent(const std::string& option, const std::filesystem::path& directory, event_log& log) {
  const auto saved = spent_mark_of(option, directory).save(identity_of_database(directory));
  if (saved) return;
  log.write(event{severity::warning, "recovery_option_not_marked"}.with(
      "message",
      fmt::format("{}; remove {} now, or it may act again at the next start", saved.error().message, option)));
}

}  // namespace

void drop_spent_options(grid::daemon::start_options& start, const std::filesystem::path& directory) {
  // Resolve a relative path against / if the daemon will change to that directory before it opens the database.
  const auto database = start.changes_directory ? "/" / directory : directory;
  for (const auto& option : acting_options(start)) {
    const auto mark = spent_mark_of(option, database).read();
    if (!grid::daemon::own_program::has_predecessor() && (!mark || mark->content != identity_of_database(database))) {
      continue;
    }
    if (option == force_option) start.force = false;
    if (option == initdb_option) start.initialise_from_replica.reset();
    start.spent_options.push_back(option);
  }
}

void keep_spent_options(const grid::daemon::registry_settings& settings, event_log& log) {
  for (const char* option : {force_option, initdb_option}) {
    if (std::ranges::contains(settings.start.spent_options, option)) continue;
    spent_mark_of(option, settings.database.path).remove();
  }
  for (const auto& option : settings.start.spent_options) {
    // Write the mark again, because a repair or a new format may have replaced the database's file.
    mark_spent(option, settings.database.path, log);
    log.write(event{severity::warning, "recovery_option_ignored"}.with(
        "message", option + " has already acted on this data, so this start ignores it; remove the option, and if you "
                            "need it again, start once without it first"));
  }
}

void spend_options(const grid::daemon::registry_settings& settings, event_log& log) {
  for (const auto& option : acting_options(settings.start)) mark_spent(option, settings.database.path, log);
}

}  // namespace muster::apps
