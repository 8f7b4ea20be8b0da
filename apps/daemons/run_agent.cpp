#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "apps/common/unused_options.hpp"
#include "apps/daemons/agent_plan.hpp"
#include "apps/daemons/machine_name.hpp"
#include "apps/daemons/node_process.hpp"
#include "apps/daemons/recovery_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/settings/property_reference.hpp"
#include "muster/ice/base/properties.hpp"

namespace muster::apps {
namespace {

/// The mode of the temporary data directory of --dev. All users may list and enter it, because a node that runs as root
/// starts servers as other users, and their directories are below it.
constexpr mode_t data_folder_mode = 0755;

/// Creates the agent's data directory. With --dev the directory is temporary, and the destructor removes it.
class data_folder {
 public:
  explicit data_folder(agent_options& options) : options_{options} {
    std::error_code ignored;
    if (options.is_dev) options.data = std::filesystem::temp_directory_path(ignored) / "muster-dev-XXXXXX";
  }
  data_folder(const data_folder&) = delete;
  data_folder& operator=(const data_folder&) = delete;
  ~data_folder() {
    std::error_code ignored;
    if (is_temporary_) std::filesystem::remove_all(options_.data, ignored);
  }

  [[nodiscard]] result<void> create() {
    auto& path = options_.data;
    std::error_code failure;
    if (!options_.is_dev) {
      std::filesystem::create_directories(path, failure);
    } else if (::mkdtemp(path.data()) == nullptr || ::chmod(path.c_str(), data_folder_mode) != 0) {
      failure.assign(errno, std::generic_category());
    }
    if (failure) {
      return fail(errc::invalid_argument, "cannot create the data directory '{}': {}", path, failure.message());
    }
    is_temporary_ = options_.is_dev;
    return {};
  }

 private:
  agent_options& options_;
  bool is_temporary_{false};
};

/// Escapes a value for an Ice configuration file.
std::string escaped_value(std::string_view value) {
  std::string out;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const bool is_at_an_end = i < value.find_first_not_of(' ') || i > value.find_last_not_of(' ');
    if (value[i] == '#' || value[i] == '\\' || is_at_an_end) out += '\\';
    out += value[i];
  }
  return out;
}

result<agent_plan> await_plan(std::string_view program, const agent_command_line& line) {
  const auto& given = line.options;
  const bool may_wait = !given.prints_config && (given.is_insecure || !given.tls.empty());
  if (!may_wait) return plan_agent(line);
  result<agent_plan> plan;
  const auto usable = await_network(program, [&] {
    plan = plan_agent(line);
    return plan.and_then(check_addresses);
  });
  return usable.and_then([&] { return plan; });
}

/// Makes a --dev agent ignore a locator from the file in ICE_CONFIG. That file may be a client's, and with its locator
/// the agent would not join its own replica.
void ignore_exported_locator(std::string_view program, property_arguments& arguments) {
  if (has_argument(arguments, "Ice.Config") || has_argument(arguments, "Ice.Default.Locator")) return;
  const auto exported = ice::load_properties({}).value_or(config::property_map{});
  if (!exported.contains("Ice.Default.Locator") || exported.contains("IceGrid.Registry.Client.Endpoints")) return;
  print_warning(program,
                "--dev creates a separate grid, so it ignores the locator from the environment variable "
                "ICE_CONFIG; unset that variable for your commands too");
  arguments.emplace_back("Ice.Default.Locator", "");
}

/// Warns of options that have no effect, for example because a property overrides them. `own` has the properties
/// derived from the options, and `given` has the user's explicit properties, which take precedence.
void warn_of_unused_agent_options(const agent_command_line& line, const config::property_map& own,
                                  const config::property_map& given) {
  const auto& options = line.options;
  const auto check = [&](bool is_typed, const char* option, const std::string& property) {
    if (!is_typed || !given.contains(property) || given.at(property) == config::value_of(own, property)) return;
    warn_of_unused(option, fmt::format("on {}, which is set explicitly", property));
  };
  check(!options.name.empty(), "--name", "IceGrid.Node.Name");
  check(!options.join.empty(), "--join", "Ice.Default.Locator");
  check(!options.advertise.empty(), "--advertise", "Muster.Agent.Address");
  check(!options.zone.empty(), "--zone", "Muster.Agent.Meta.zone");
  check(!options.services.empty(), "--services", "Muster.Agent.Services.Directory");
  check(options.requires_token, "--require-token", "Muster.Agent.Http.RequireToken");
  check(options.runs_programs, "--run-programs", "Muster.Node.RunsPrograms");
  if (options.runs_scripts && options.services.empty() && !given.contains("Muster.Agent.Services.Directory")) {
    warn_of_unused("--script-checks", "without --services");
  }
  for (const auto& pair : options.meta) {
    if (!options.zone.empty() && pair.starts_with("zone=")) warn_of_unused("--meta " + pair, "with --zone");
  }
  warn_of_unused_among(line.properties, {"IceGridAdmin."}, "on an agent");
}

/// Adapts the plan to what earlier starts have left in the data directory: the spent recovery options, and the name.
result<void> consider_stored_data(agent_plan& plan, agent_command_line& line, const config::property_map& given) {
  auto& options = plan.options;
  const auto path_of = [&](const std::string& property, const char* folder) {
    return given.contains(property) ? given.at(property) : options.data + folder;
  };
  const auto database = path_of("IceGrid.Registry.LMDB.Path", "/registry");
  if (!options.is_dev) drop_spent_options(line.start, database);
  plan.starts_as_master = options.etcd.empty() && (options.join.empty() || line.start.force || line.start.read_only);
  if (given.contains("IceGrid.Node.Name")) return {};
  const bool names_replica = options.is_server && !given.contains("IceGrid.Registry.ReplicaName");
  const auto remembered = recall_machine_name(path_of("IceGrid.Node.Data", "/node"), names_replica ? database : "");
  const bool is_explicit = !line.options.name.empty() || !options.tls.empty();
  return choose_machine_name(options.name, is_explicit, remembered).transform([&](const chosen_name& chosen) {
    options.name = chosen.name;
    plan.name_warning = chosen.warning;
  });
}

}  // namespace

int run_agent_daemon(std::string_view program, const std::vector<std::string>& arguments) {
  defer_reload_signals();
  auto line = parse_agent_command_line(program, arguments);
  if (!line) return fail_start(program, line.error());
  using action = agent_command_line::action;
  switch (line->requested) {
    case action::show_help: fmt::print("{}", agent_help(program)); return 0;
    case action::show_version: print_version(program); return 0;
    case action::list_properties: fmt::print("{}", grid::daemon::node_property_reference()); return 0;
    case action::run: break;
  }
  // Imply --force with --dev, so that a development agent never joins a real grid and copies its data.
  line->start.force |= line->options.is_dev;

  auto plan = await_plan(program, *line);
  if (!plan) return fail_start(program, plan.error());
  data_folder folder{plan->options};
  // Create a temporary directory now, because the properties contain its name. A permanent one is created only after
  // the properties have been validated.
  const bool needs_folder_first = plan->options.is_dev && !plan->options.prints_config;
  if (const auto created = needs_folder_first ? folder.create() : result<void>{}; !created) {
    return fail_start(program, created.error());
  }
  if (!line->start.warns_of_security) warn_of_unused("--nowarn", "on an agent");
  if (line->options.is_dev) ignore_exported_locator(program, line->properties);
  line->start.warns_of_security = false;  // the startup banner already has the security warnings
  const auto load = [&](agent_plan& adapted) {
    return load_daemon_configuration(
        line->properties, grid::daemon::daemon_kind::node, line->start, [&](const auto& given) {
          const auto considered =
              consider_properties(adapted, given).and_then([&] { return consider_stored_data(adapted, *line, given); });
          return considered.transform([&] {
            auto own = properties_of(adapted, given);
            warn_of_unused_agent_options(*line, own, given);
            return own;
          });
        });
  };
  const auto loaded = load(*plan);
  if (!loaded) return fail_start(program, loaded.error());
  auto parsed = grid::daemon::read_node_settings(loaded->properties, line->start);
  if (!parsed) return fail_start(program, {parsed.error().code, loaded->explain(parsed.error().message)});
  if (!plan->name_warning.empty()) parsed->warnings.push_back(plan->name_warning);
  if (plan->options.prints_config) {
    for (const auto& warning : loaded->warnings) print_warning(program, loaded->explain(warning));
    for (const auto& [name, value] : loaded->properties) {
      if (name != "Ice.Config" && name != "Ice.ProgramName") fmt::print("{}={}\n", name, escaped_value(value));
    }
    return 0;
  }
  if (const auto created = needs_folder_first ? result<void>{} : folder.create(); !created) {
    return fail_start(program, created.error());
  }

  const auto make_process = [&](event_log& log, lifetime& process_lifetime) {
    auto process = std::make_unique<node_process>(parsed->settings, loaded->properties, /*deploy=*/std::nullopt, log,
                                                  process_lifetime);
    if (parsed->settings.agent) process->set_greeting(std::bind_front(greeting_of, *plan, parsed->settings));
    if (parsed->settings.name == plan->options.name) process->remember_name();
    if (plan->options.is_dev) process->make_stop_interactive();
    // Reload a client agent when its address changes, so that it picks the new one. A server agent keeps its address,
    // because the other machines look for it there.
    const auto& agent = parsed->settings.agent;
    if (agent && line->options.bind.empty() && !plan->options.is_server && agent->address == plan->options.bind) {
      process->on_address_lost([&plan] {
        if (has_moved(*plan)) ::kill(::getpid(), SIGUSR2);
      });
    }
    return process;
  };
  const auto check_configuration = [&]() -> result<void> {
    if (plan->options.is_dev) {
      return fail(errc::unsupported,
                  "an agent with --dev cannot be reloaded, because its data is temporary; you can restart it, but that "
                  "discards the data");
    }
    auto next_plan = plan_agent(*line);
    if (auto usable = next_plan.and_then(check_addresses); !usable) return usable;
    return load(*next_plan).and_then([&](const configuration& next) {
      return check_node_configuration(next, line->start);
    });
  };
  auto hosts = own_hosts_of(loaded->properties, {.has_registry = parsed->settings.registry.has_value(),
                                                 .has_agent = parsed->settings.agent.has_value()});
  for (const auto& server : plan->servers) hosts.push_back({"--join", server.host});
  return run_daemon({program, "agent", parsed->settings.name, line->daemon, parsed->settings.log, *loaded,
                     parsed->warnings, hosts, make_process, check_configuration});
}

}  // namespace muster::apps
