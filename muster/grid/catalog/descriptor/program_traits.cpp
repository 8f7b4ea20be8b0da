#include "muster/grid/catalog/descriptor/program_traits.hpp"

#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/descriptor/communicators.hpp"

namespace muster::grid::catalog::descriptor {

program_traits read_program_traits(const property_source& value_of) {
  return {.uses_ice = value_of("Muster.Ice") != "0",
          .has_chosen_port = value_of("Muster.Service.Port") == "auto",
          .wakes_by_name = value_of("Muster.Service.OnDemand") == "1",
          .more_ports = split_port_names(value_of(port_names_property))};
}

result<void> check_program_traits(const property_source& value_of) {
  for (const char* name :
       {"Muster.Ice", "Muster.Service.OnDemand", "Muster.StartsWithoutReplica", "Muster.NeedsFreePort"}) {
    const auto value = value_of(name);
    if (value.empty() || value == "0" || value == "1") continue;
    return fail(errc::invalid_argument, "{}={}: expected 0 or 1", name, value.substr(0, 100));
  }
  if (const auto valid = check_port_names(read_program_traits(value_of).more_ports); !valid) {
    return fail(errc::invalid_argument, "{}: {}", port_names_property, valid.error().message);
  }
  const auto signal = read_stop_signal(value_of("Muster.StopSignal"));
  return signal ? result<void>{} : fail(errc::invalid_argument, "Muster.StopSignal: {}", signal.error().message);
}

result<std::string> read_stop_signal(std::string_view text) {
  constexpr auto names = std::to_array<std::string_view>(
      {"SIGTERM", "SIGINT", "SIGQUIT", "SIGHUP", "SIGUSR1", "SIGUSR2", "SIGWINCH", "SIGKILL"});
  const auto wanted = in_lower_case(text.empty() ? names.front() : text);
  for (const auto name : names) {
    if (const auto known = in_lower_case(name); known == wanted || known == "sig" + wanted) return std::string{name};
  }
  return fail(errc::invalid_argument, "expected one of {}", fmt::join(names, ", "));
}

bool has_environment_file(const server_entry& server) {
  return !property_index{server.server->propertySet.properties}[environment_file_property].empty();
}

bool has_named_ports(const server_entry& server) {
  return !property_index{server.server->propertySet.properties}[port_names_property].empty();
}

property_source properties_of(const server_plan& plan) {
  return [&plan](const std::string& name) -> std::string_view {
    if (plan.communicators.empty()) return {};
    const auto& all = plan.communicators.front().properties;
    const auto last = std::find_if(all.rbegin(), all.rend(), [&](const property& entry) { return entry.name == name; });
    return last != all.rend() ? last->value : std::string_view{};
  };
}

result<std::optional<health_check>> read_server_check(const property_source& value_of, std::uint16_t chosen_port,
                                                      named_ports more_ports) {
  const auto traits = read_program_traits(value_of);
  std::string target{value_of("Muster.Check")};
  if (const auto port = value_of("Muster.Service.Port"); target.empty() && !port.empty()) {
    if (traits.wakes_by_name && !traits.uses_ice) {
      target = fmt::format("tcp:{}", traits.has_chosen_port ? "{port}" : port);
    }
  }
  // Put the chosen port into the check's target. Before the first start there is none, so use port 1, which is enough
  // to validate the check.
  if (traits.has_chosen_port) target = with_port(target, std::max<std::uint16_t>(chosen_port, 1));
  for (const auto& name : traits.more_ports) more_ports.try_emplace(name, 1);
  target = with_named_ports(std::move(target), more_ports);
  return read_health_check(
      [&](const std::string& name) { return name == "Muster.Check" ? std::string_view{target} : value_of(name); });
}

std::string with_port(std::string_view text, std::uint16_t port) {
  constexpr std::string_view placeholder = "{port}";
  std::string out;
  while (!text.empty()) {
    const bool is_port = text.starts_with(placeholder) && !out.ends_with('$');
    out += is_port ? std::to_string(port) : std::string(1, text.front());
    text.remove_prefix(is_port ? placeholder.size() : 1);
  }
  return out;
}

server_plan with_port(server_plan plan, std::uint16_t port) {
  plan.environment.insert(plan.environment.begin(), "PORT={port}");
  for (auto* texts : {&plan.options, &plan.environment}) {
    for (auto& text : *texts) text = with_port(text, port);
  }
  return plan;
}

server_plan with_named_ports(server_plan plan, const named_ports& ports) {
  for (auto* texts : {&plan.options, &plan.environment}) {
    for (auto& text : *texts) text = with_named_ports(std::move(text), ports);
  }
  for (const auto& [name, number] : ports) {
    plan.environment.insert(plan.environment.begin(), fmt::format("{}={}", port_variable(name), number));
  }
  return plan;
}

}  // namespace muster::grid::catalog::descriptor
