#include "sim/grid/programs.hpp"

#include <charconv>
#include <memory>
#include <vector>

namespace muster::sim::grid {
namespace {

/// The repetition shows a damaged command.
std::vector<std::string> options_of(const std::string& id, version number) {
  return {std::to_string(number), fmt::format("--this-is-version-{}-of-the-program-{}", number, id)};
}

version version_in_command(const std::string& id, const std::vector<std::string>& options) {
  version number = 0;
  if (!options.empty()) std::from_chars(options[0].data(), options[0].data() + options[0].size(), number);
  return options == options_of(id, number) ? number : 0;
}

}  // namespace

IceGrid::ApplicationDescriptor descriptor_of(const std::string& application,
                                             const std::map<node_index, version>& copies) {
  IceGrid::ApplicationDescriptor out;
  out.name = application;
  for (const auto& [machine, number] : copies) {
    auto server = std::make_shared<IceGrid::ServerDescriptor>();
    server->id = program{application, machine}.id();
    server->exe = "/bin/program";
    server->options = options_of(server->id, number);
    server->activation = "always";
    server->propertySet.properties = {
        {"Muster.Ice", "0"}, {"Muster.Service.Name", application}, {"Muster.Service.Port", "8080"}};
    out.nodes[std::string{machine_names.at(machine)}].servers.push_back(std::move(server));
  }
  return out;
}

versions versions_in(const catalog::state& stored) {
  versions out;
  for (const auto& server : stored.servers()) {
    out[server.entry.id] = version_in_command(server.entry.id, server.entry.server->options);
  }
  return out;
}

version version_of(const descriptor::server_plan& plan) { return version_in_command(plan.id, plan.options); }

}  // namespace muster::sim::grid
