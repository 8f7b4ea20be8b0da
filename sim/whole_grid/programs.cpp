#include "sim/whole_grid/programs.hpp"

#include <charconv>
#include <memory>
#include <vector>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/port_names.hpp"

namespace muster::sim::whole_grid {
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

std::shared_ptr<IceGrid::ServerDescriptor> server_of(const std::string& application, const std::string& id,
                                                     version number) {
  auto server = std::make_shared<IceGrid::ServerDescriptor>();
  server->id = id;
  server->exe = "/bin/program";
  server->options = options_of(id, number);
  server->activation = "always";
  server->propertySet.properties = {{"Muster.Ice", "0"},
                                    {"Muster.Service.Name", application},
                                    {"Muster.Service.Port", "8080"},
                                    {grid::catalog::descriptor::port_names_property, port_name}};
  return server;
}

}  // namespace

IceGrid::ApplicationDescriptor descriptor_of(const std::string& application,
                                             const std::map<node_index, version>& copies) {
  IceGrid::ApplicationDescriptor out;
  out.name = application;
  for (const auto& [machine, number] : copies) {
    out.nodes[std::string{machine_names.at(machine)}].servers.push_back(
        server_of(application, program{application, machine}.id(), number));
  }
  return out;
}

IceGrid::ApplicationDescriptor descriptor_with_copies(const std::string& application, version number,
                                                      const std::set<node_index>& copies) {
  IceGrid::ApplicationDescriptor out;
  out.name = application;
  out.description = grid::catalog::descriptor::run_description;
  out.serverTemplates["program"] = {server_of(application, application + "-${copy}", number), {"copy"}, {}};
  for (const auto machine : copies) {
    const std::string name{machine_names.at(machine)};
    out.nodes[name].serverInstances.push_back({"program", {{"copy", name}}, {}, {}});
  }
  return out;
}

versions versions_in(const grid::catalog::state& stored) {
  versions out;
  for (const auto& server : stored.servers()) {
    out[server.entry.id] = version_in_command(server.entry.id, server.entry.server->options);
  }
  return out;
}

version version_of(const grid::catalog::descriptor::server_plan& plan) {
  return version_in_command(plan.id, plan.options);
}

}  // namespace muster::sim::whole_grid
