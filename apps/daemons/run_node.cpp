#include <filesystem>

#include <fmt/format.h>

#include "apps/common/unused_options.hpp"
#include "apps/daemons/host_names.hpp"
#include "apps/daemons/node_command_line.hpp"
#include "apps/daemons/node_process.hpp"
#include "apps/daemons/recovery_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/settings/property_reference.hpp"

namespace muster::apps {

int run_node_daemon(std::string_view program, const std::vector<std::string>& arguments) {
  defer_reload_signals();
  auto line = parse_node_command_line(program, arguments);
  if (!line) return fail_start(program, line.error());
  using action = node_command_line::action;
  switch (line->requested) {
    case action::show_help: fmt::print("{}", node_help(program)); return 0;
    case action::show_version: print_version(program); return 0;
    case action::list_properties: fmt::print("{}", grid::daemon::node_property_reference()); return 0;
    case action::run: break;
  }

  if (!line->deploy) warn_of_unused_among(line->properties, {"IceGridAdmin."}, "without --deploy");
  auto loaded = load_daemon_configuration(line->properties, grid::daemon::daemon_kind::node, line->start);
  if (!loaded) return fail_start(program, loaded.error());
  drop_spent_options(line->start, config::value_of(loaded->properties, "IceGrid.Registry.LMDB.Path"));
  use_last_addresses(loaded->properties, /*is_node=*/true);
  const auto parsed = grid::daemon::read_node_settings(loaded->properties, line->start);
  if (!parsed) return fail_start(program, {parsed.error().code, loaded->explain(parsed.error().message)});
  // Make the path absolute, because a daemon changes its working directory.
  if (line->deploy) line->deploy->file = std::filesystem::absolute(line->deploy->file).string();
  const auto make_process = [&](event_log& log, lifetime& process_lifetime) {
    return std::make_unique<node_process>(parsed->settings, loaded->properties, line->deploy, log, process_lifetime);
  };
  const auto check_configuration = [&] {
    return load_daemon_configuration(line->properties, grid::daemon::daemon_kind::node, line->start)
        .and_then([&](const configuration& next) { return check_node_configuration(next, line->start); });
  };
  const auto hosts = own_hosts_of(loaded->properties, {.has_registry = parsed->settings.registry.has_value(),
                                                       .has_agent = parsed->settings.agent.has_value()});
  return run_daemon({program, "node", parsed->settings.name, line->daemon, parsed->settings.log, *loaded,
                     parsed->warnings, hosts, make_process, check_configuration});
}

}  // namespace muster::apps
