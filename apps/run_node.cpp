#include <filesystem>

#include <fmt/format.h>

#include "apps/node_process.hpp"
#include "apps/subcommands.hpp"
#include "muster/config/programs/node_command_line.hpp"
#include "muster/config/programs/property_reference.hpp"

namespace muster::apps {

int run_node(std::string_view program, const std::vector<std::string>& arguments) {
  auto line = config::parse_node_command_line(program, arguments);
  if (!line) return fail_start(program, line.error());
  using action = config::node_command_line::action;
  switch (line->requested) {
    case action::show_help: fmt::print("{}", config::node_help(program)); return 0;
    case action::show_version: fmt::print("muster {}\n", MUSTER_VERSION); return 0;
    case action::list_properties: fmt::print("{}", config::node_property_reference()); return 0;
    case action::run: break;
  }

  const auto loaded = load_daemon_configuration(line->properties, config::daemon_kind::node, line->start);
  if (!loaded) return fail_start(program, loaded.error());
  const auto read = config::read_node_settings(loaded->properties, line->start);
  if (!read) return fail_start(program, {read.error().code, loaded->explain(read.error().message)});
  // Make the path absolute, because a daemon changes its working directory.
  if (line->deploy) line->deploy->file = std::filesystem::absolute(line->deploy->file).string();
  const auto make = [&](event_log& log, lifetime& life) {
    return std::make_unique<node_process>(read->settings, loaded->properties, line->deploy, log, life);
  };
  return run_daemon(
      {program, "node", read->settings.name, line->daemon, read->settings.log, *loaded, read->warnings, make});
}

}  // namespace muster::apps
