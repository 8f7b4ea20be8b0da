#include <sys/resource.h>

#include <fmt/format.h>

#include "apps/common/unused_options.hpp"
#include "apps/daemons/host_names.hpp"
#include "apps/daemons/recovery_options.hpp"
#include "apps/daemons/registry_command_line.hpp"
#include "apps/daemons/registry_process.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/settings/property_reference.hpp"

namespace muster::apps {

int run_registry_daemon(std::string_view program, const std::vector<std::string>& arguments) {
  defer_reload_signals();
  auto line = parse_registry_command_line(program, arguments);
  if (!line) return fail_start(program, line.error());
  using action = registry_command_line::action;
  switch (line->requested) {
    case action::show_help: fmt::print("{}", registry_help(program)); return 0;
    case action::show_version: print_version(program); return 0;
    case action::list_properties: fmt::print("{}", grid::daemon::property_reference()); return 0;
    case action::run: break;
  }

  warn_of_unused_among(line->properties, {"IceGridAdmin."}, "on a registry");
  auto loaded = load_daemon_configuration(line->properties, grid::daemon::daemon_kind::registry, line->start);
  if (!loaded) return fail_start(program, loaded.error());
  drop_spent_options(line->start, config::value_of(loaded->properties, "IceGrid.Registry.LMDB.Path"));
  use_last_addresses(loaded->properties, /*is_node=*/false);
  const auto parsed = grid::daemon::read_registry_settings(loaded->properties, line->start);
  if (!parsed) return fail_start(program, {parsed.error().code, loaded->explain(parsed.error().message)});
  // Raise the limit on open files. Each connection needs one, and a shell's soft limit is often only 1,024.
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &files);
  }
  const auto make_process = [&](event_log& log, lifetime& process_lifetime) {
    return std::make_unique<registry_process>(parsed->settings, loaded->properties, log, process_lifetime);
  };
  return run_daemon({program, "replica", parsed->settings.replica_name, line->daemon, parsed->settings.log, *loaded,
                     parsed->warnings, own_hosts_of(loaded->properties, {.has_registry = true}), make_process});
}

}  // namespace muster::apps
