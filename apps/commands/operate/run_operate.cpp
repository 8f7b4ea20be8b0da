#include "apps/commands/backup/commands.hpp"
#include "apps/commands/operate/commands.hpp"
#include "apps/commands/operate/terminal.hpp"
#include "apps/common/property_argument.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/invariant.hpp"

namespace muster::apps {
namespace {

void warn_of_idle_options(const operate::command_line& line) {
  if (line.writes_names && line.writes_json) warn_of_unused("--json", "with --quiet");
  if (has_argument(line.parameters, "ttl")) warn_of_unused_among(line.parameters, {"interval"}, "with --ttl");
  if (has_argument(line.parameters, "end")) warn_of_unused_among(line.parameters, {"reason"}, "with --end");
  if (line.action == operate_verb::nodes_leave) warn_of_unused_except(line.properties, {}, "on this command");
  if (line.action == operate_verb::replicas_promote) {
    warn_of_unused_among(line.properties, {"IceGridAdmin.Replica"}, "on a promotion");
  }
  if (line.action == operate_verb::bootstrap) {
    warn_of_unused_except(line.properties, {agent_property, "Ice.Config", "Ice.Default.Locator"},
                          "on a bootstrap, which uses the agent's own token");
  }
}

result<int> run_operate_verb(const operate::command_line& line) {
  using operate::api_client;
  using enum operate_verb;
  switch (line.action) {
    case status: return operate::show_status(line);
    case bootstrap: return operate::bootstrap_grid(line);
    case logs: return operate::show_logs_by_name(line, api_client{line});
    case servers_list: return operate::list_items(line, "servers", "id");
    case servers_describe:
    case servers_start:
    case servers_stop:
    case servers_enable:
    case servers_disable:
    case servers_signal: return operate::with_selected_servers(line, operate::apply_to_servers);
    case servers_restart: return operate::with_selected_servers(line, operate::restart_servers);
    case servers_logs: return operate::with_selected_servers(line, operate::show_logs);
    case nodes_list: return operate::list_items(line, "nodes");
    case nodes_describe: return operate::describe_item(line, "nodes");
    case nodes_drain:
    case nodes_resume: return operate::change_node(line);
    case nodes_replace: return operate::replace_node(line);
    case nodes_forget: return operate::forget_node(line);
    case replicas_forget: return operate::remove_item(line, line.noun, "forgotten");
    case nodes_revoke: return operate::revoke_machine(line);
    case nodes_leave: return operate::leave_grid(line);
    case replicas_list: return operate::list_items(line, "replicas");
    case replicas_promote: return operate::promote_replica(line);
    case replicas_rejoin: return operate::rejoin_replica(line);
    case replicas_pause:
    case replicas_resume: return operate::change_takeover(line);
    case backup_save: return backup::save(line, api_client{line});
    case backup_restore: return backup::restore(line, api_client{line});
    case services_list: return operate::list_items(line, "services");
    case services_describe: return operate::describe_item(line, "services");
    case services_watch: return operate::watch_services(line);
    case services_register: return operate::edit_instance(line, "POST", {"services", line.name, "register"});
    case services_deregister: return operate::edit_instance(line, "DELETE", {"instances", line.name});
    case services_maintenance: return operate::edit_instance(line, "POST", {"instances", line.name, "maintenance"});
    case cluster_members:
    case cluster_keys:
    case cluster_singletons: return operate::show_cluster(line);
    case token_create: return operate::create_token(line);
    case token_list: return operate::list_items(line, "tokens");
    case token_remove: return operate::remove_item(line, "tokens", "removed");
  }
  MUSTER_INVARIANT(false, "each verb has a case");
}

}  // namespace

int run(const run_operate& command) {
  const auto line = parse_operate_command_line(command.arguments);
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
