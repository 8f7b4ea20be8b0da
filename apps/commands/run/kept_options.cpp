#include "apps/commands/run/kept_options.hpp"

#include <algorithm>
#include <filesystem>
#include <ranges>

#include <fmt/ranges.h>

#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::apps {
namespace {

/// The inverse of `as_literal`: turns `$${` back into `${`.
std::string from_literal(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    out += text[i];
    const auto next = text.find_first_not_of('$', i);
    if (text.substr(i).starts_with("$$") && next != text.npos && text[next] == '{') ++i;
  }
  return out;
}

/// The inverse of `template_of`: reconstructs the `muster run` options from a deployed program.
deploy_program options_of(const program_application& deployed) {
  const auto& program = deployed.program;
  const auto property = [&](std::string_view name) {
    const auto found = std::ranges::find(program.properties, name, &std::pair<std::string, std::string>::first);
    return found != program.properties.end() ? from_literal(found->second) : "";
  };
  deploy_program out{.name = deployed.name,
                     .command = {from_literal(program.exe)},
                     .port = static_cast<int>(config::parse_integer(property("Muster.Service.Port")).value_or(0)),
                     .check = property("Muster.Check.Implied") == "0" ? "none" : property("Muster.Check"),
                     .grace = property("Muster.Check.Grace"),
                     .environment_file = property(grid::catalog::descriptor::environment_file_property),
                     .directory = from_literal(program.pwd),
                     .user = from_literal(program.user),
                     .stop_signal = property("Muster.StopSignal"),
                     .stop_timeout = program.deactivation_timeout.empty() ? "" : program.deactivation_timeout + "s",
                     .restarts_failing = property("Muster.Check.Restart") == "1",
                     .is_on_demand = program.activation == "on-demand"};
  std::ranges::transform(program.options, std::back_inserter(out.command), from_literal);
  std::ranges::transform(program.environment, std::back_inserter(out.environment), from_literal);
  // Drop PORT, which `template_of` adds itself.
  if (out.port != 0 && !out.environment.empty()) out.environment.erase(out.environment.begin());
  out.tags = property("Muster.Service.Tags") | std::views::split(',') | std::ranges::to<std::vector<std::string>>();
  return out;
}

std::vector<std::string> merge_variables(std::vector<std::string> deployed, const std::vector<std::string>& named) {
  for (const auto& variable : named) {
    const auto is_same = [name = variable.substr(0, variable.find('=') + 1)](const std::string& other) {
      return other.starts_with(name);
    };
    if (std::ranges::none_of(deployed, is_same)) deployed.push_back(variable);
    std::ranges::replace_if(deployed, is_same, variable);
  }
  return deployed;
}

std::vector<std::string> merge_tags(std::vector<std::string> deployed, const std::vector<std::string>& named) {
  for (const auto& tag : named) {
    if (!fmt::format(",{},", fmt::join(deployed, ",")).contains(',' + tag + ',')) deployed.push_back(tag);
  }
  return deployed;
}

/// Whether the program has the check that it would get without `--check`.
bool has_default_check(deploy_program options) {
  const auto as_deployed = template_of(options);
  options.check.clear();
  return template_of(options) == as_deployed;
}

/// The options of the `deployed` program that `line` omits, and that `wanted` therefore lacks.
std::vector<std::string> dropped_options(const deploy_program& line, const program_application& deployed,
                                         const program_application& wanted) {
  using options = deploy_program;
  const auto old = options_of(deployed);
  const auto next = options_of(wanted);
  std::vector<std::string> out;
  if (!line.has_copies && deployed.copies.size() != 1) {
    out.push_back(fmt::format("--copies {}", deployed.copies.size()));
  }
  if (line.nodes.empty() && !deployed.allowed_nodes.empty()) {
    out.push_back(fmt::format("--on {}", fmt::join(deployed.allowed_nodes, ",")));
  }
  if (old.port != 0 && line.port == 0) out.push_back(fmt::format("--port {}", old.port));
  if (old.is_on_demand && !line.is_on_demand) out.emplace_back("--on-demand");
  if (old.restarts_failing && !line.restarts_failing) out.emplace_back("--restart-failing");
  const auto drops = [&](auto text) { return (line.*text).empty() && !(old.*text).empty() && old.*text != next.*text; };
  if (drops(&options::check) && !has_default_check(old)) out.emplace_back("--check");  // its URL may hold a secret
  for (const auto& [name, text] : {std::pair{"--grace", &options::grace},
                                   {"--env-file", &options::environment_file},
                                   {"--dir", &options::directory},
                                   {"--as", &options::user},
                                   {"--stop-signal", &options::stop_signal},
                                   {"--stop-timeout", &options::stop_timeout}}) {
    if (drops(text)) out.push_back(fmt::format("{} {}", name, old.*text));
  }
  const auto name_of = [](const std::string& variable) { return variable.substr(0, variable.find('=')); };
  for (const auto& name : old.environment | std::views::transform(name_of)) {
    if (!std::ranges::contains(line.environment, name, name_of)) out.push_back("--env " + name);
  }
  for (const auto& tag : old.tags) {
    if (!std::ranges::contains(next.tags, tag)) out.push_back("--tag " + tag);
  }
  // The descriptor may have been edited by hand.
  const auto expressible = template_of(old).value_or(deployed.program).properties;
  for (const auto& name : deployed.program.properties | std::views::keys) {
    if (!std::ranges::contains(expressible | std::views::keys, name)) out.push_back("the property " + name);
  }
  return out;
}

}  // namespace

result<void> check_drops_nothing(const deploy_program& line, const program_application& wanted,
                                 const grid_survey& found) {
  if (!found.deployed || line.command.empty() || line.keeps || line.replaces) return {};
  auto dropped = dropped_options(line, *found.deployed, wanted);
  const auto& old = found.strategy;
  const auto next = strategy_for(line, found);
  if (old.starts_first && !line.starts_first && !line.stops_first) dropped.emplace_back("--start-first");
  if (line.delay.empty() && old.delay != next.delay) dropped.push_back("--delay " + to_duration_text(old.delay));
  if (line.stable_time.empty() && old.stable_time != next.stable_time) {
    dropped.push_back("--stable " + to_duration_text(old.stable_time));
  }
  if (dropped.empty()) return {};
  return fail(errc::conflict,
              "this command omits settings that '{}' has now, and would drop them: {}; repeat them, add --keep to keep "
              "them, or add --replace to drop them",
              line.name, fmt::join(dropped, ", "));
}

result<deploy_program> with_kept_options(deploy_program line, const grid_survey& found) {
  if (!found.deployed) return line;
  const auto old = options_of(*found.deployed);
  if (const auto again = template_of(old); !again || *again != found.deployed->program) {
    return fail(
        errc::invalid_argument,
        "--keep: '{}' has settings that `muster run` cannot express; deploy it once with all options and --replace",
        line.name);
  }
  if (old.port != 0 && line.port != 0 && line.port != old.port) {
    return fail(
        errc::invalid_argument,
        "--keep cannot change --port, because it cannot tell where the old port {} is used; give all options again",
        old.port);
  }
  using options = deploy_program;
  for (const auto text : {&options::check, &options::grace, &options::environment_file, &options::directory,
                          &options::user, &options::stop_signal, &options::stop_timeout}) {
    if ((line.*text).empty()) line.*text = old.*text;
  }
  if (line.command.empty()) line.command = old.command;
  if (line.nodes.empty()) line.nodes = found.deployed->allowed_nodes;
  if (!line.has_copies) line.copies = static_cast<int>(found.deployed->copies.size());
  if (line.port == 0) line.port = old.port;
  line.environment = merge_variables(old.environment, line.environment);
  line.tags = merge_tags(old.tags, line.tags);
  line.restarts_failing |= old.restarts_failing;
  line.is_on_demand |= old.is_on_demand;
  line.starts_first |= strategy_for(line, found).starts_first && line.port == 0;
  return line;
}

grid::catalog::update_strategy strategy_for(const deploy_program& line, const grid_survey& found) {
  const auto base = line.keeps ? found.strategy : grid::catalog::update_strategy{};
  return {.starts_first = line.starts_first || (base.starts_first && !line.stops_first),
          .delay = parse_duration(line.delay).value_or(base.delay),
          .stable_time = parse_duration(line.stable_time).value_or(base.stable_time)};
}

bool keeps_other_directory(const deploy_program& line, const program_template& typed,
                           const program_template& deployed) {
  if (!line.keeps || line.command.empty() || !line.directory.empty()) return false;
  const auto is_inside = [&](const std::string& path) { return path.starts_with(deployed.pwd + '/'); };
  std::error_code ignored;
  if (typed.pwd != deployed.pwd) return !std::filesystem::equivalent(typed.pwd, deployed.pwd, ignored);
  return is_inside(deployed.exe) && typed.exe.starts_with('/') && !is_inside(typed.exe);
}

}  // namespace muster::apps
