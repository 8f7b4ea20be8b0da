#include "apps/commands/backup/commands.hpp"
#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps {
namespace {

void warn_of_idle_options(const operate::command_line& line) {
  if (line.writes_names && line.writes_json) warn_of_unused("--json", "with --quiet");
  if (has_argument(line.parameters, "ttl")) warn_of_unused_among(line.parameters, {"interval"}, "with --ttl");
  if (has_argument(line.parameters, "end")) warn_of_unused_among(line.parameters, {"reason"}, "with --end");
  if (line.verb == "leave") warn_of_unused_except(line.properties, {}, "on this command");
  if (line.verb == "promote") warn_of_unused_among(line.properties, {"IceGridAdmin.Replica"}, "on a promotion");
  if (line.noun == "bootstrap") {
    warn_of_unused_except(line.properties, {config::agent_property, "Ice.Config", "Ice.Default.Locator"},
                          "on a bootstrap, which uses the agent's own token");
  }
}

result<int> run_operate_verb(const operate::command_line& line) {
  if (line.noun == "status") return operate::show_status(line);
  if (line.noun == "bootstrap") return operate::bootstrap_grid(line);
  if (line.verb == "promote") return operate::promote_replica(line);
  if (line.verb == "watch") return operate::watch_services(line);
  if (line.verb == "leave") return operate::leave_grid(line);
  if (line.verb == "revoke") return operate::revoke_machine(line);
  const auto needs =
      line.noun == "services" || line.verb == "rejoin" ? agent_client::need::only_agent : agent_client::need::replica;
  using enum ice::admin_client::purpose;
  // Like a promotion, an unforced drain goes to the master if there is one, even if the command names another replica.
  const bool prefers_master = line.verb == "drain" && !has_argument(line.parameters, "force");
  const operate::api_client registry{line.properties, prefers_master ? for_promoting : for_reading, needs};
  if (line.noun == "logs") return operate::show_logs_by_name(line, registry);
  if (line.verb == "save") return backup::save(line, registry);
  if (line.verb == "restore") return backup::restore(line, registry);
  if (line.verb == "rejoin") return operate::rejoin_replica(line, registry);
  if (line.verb == "list") return operate::list_items(line, registry);
  if (line.noun == "services") return operate::command_service(line, registry);
  if (line.noun == "token") return operate::command_token(line, registry);
  if (line.noun == "cluster") return operate::show_cluster(line, registry);
  if (line.noun == "servers") return operate::command_servers(line, registry);
  if (line.verb == "forget") return operate::forget_member(line, registry);
  return line.noun == "nodes" ? operate::command_node(line, registry) : operate::command_takeover(line, registry);
}

}  // namespace

int run(const config::run_operate& command) {
  const auto line = config::parse_operate_command_line(command.arguments);
  if (!line) {
    print_error("muster " + command.arguments.front(), line.error().message);
    return 2;
  }
  if (!line->help.empty()) {
    fmt::print("{}", line->help);
    return 0;
  }
  warn_of_idle_options(*line);
  set_json_errors(line->writes_json && !line->writes_names);
  const auto status = run_operate_verb(*line);
  if (!status) print_error(line->program, error{status.error().code, printable(status.error().message)});
  return status.value_or(1);
}

}  // namespace muster::apps
