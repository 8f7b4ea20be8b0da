#include <chrono>
#include <cstdio>
#include <exception>
#include <iostream>
#include <sstream>
#include <vector>

#include <fmt/format.h>

#include "muster/os/actor_pool.hpp"
#include "muster/runtime/join.hpp"
#include "tests/integration/member/member.hpp"

namespace muster::tests {

void report(std::string_view name, std::string_view json) {
  fmt::print("{{\"event\": \"{}\", \"value\": {}}}\n", name, json);
  std::fflush(stdout);
}

std::string to_json(const std::map<std::string, std::size_t>& counts) {
  std::string fields;
  for (const auto& [key, count] : counts) fields += fmt::format("{}\"{}\": {}", fields.empty() ? "" : ", ", key, count);
  return "{" + fields + "}";
}

namespace {

/// Each argument is a property: NAME=VALUE. The node leaves the cluster at the command "quit", or when the input ends.
void serve(const std::vector<std::string>& arguments) {
  cluster::join_options options;
  // A leaving node keeps serving until it has seen no message for the duration `drain_quiet`. The default is too short
  // for a busy machine, where a sender may pause for longer.
  options.more.drain_quiet = std::chrono::seconds{1};  // `more` holds the settings that `join_options` has no field for
  config::property_map& properties = options.properties;
  for (const std::string& argument : arguments) {
    const std::size_t equals = argument.find('=');
    properties[argument.substr(0, equals)] = argument.substr(equals + 1);
  }
  actor_system system{"muster", {.runs_on = os::actor_pool::make({}).value()}};
  const auto node = cluster::join(system, options);
  member self{system, node, receptionist::start(system, node, receptionist::options{}.configuration(properties))};
  self.commands["reachable"] = [node](const std::string&) {
    std::map<std::string, std::size_t> names;
    const auto snapshot = node->members();
    for (const cluster::member& peer : snapshot->members) {
      if (peer.is_reachable) ++names[peer.node.name];
    }
    return to_json(names);
  };
  self.commands["serves"] = [node](const std::string&) { return fmt::to_string(node->members()->serves); };
  self.commands["dead-letters"] = [&](const std::string&) { return fmt::to_string(system.dead_letters().count()); };
  add_load_commands(self);
  add_routing_commands(self);
  add_stream_commands(self);
  add_placement_commands(self);
  report("listening", "null");

  for (std::string line; std::getline(std::cin, line) && line != "quit";) {
    std::istringstream words{line};
    std::string name;
    std::string argument;
    std::getline(words >> name >> std::ws, argument);
    report(name, self.commands.at(name)(argument));
  }
  self.commands.at("rest")({});  // stops the load
  self.commands.at("end-stream")({});
}

}  // namespace
}  // namespace muster::tests

int main(int argc, char** argv) {
  try {
    muster::tests::serve({argv + 1, argv + argc});
    return 0;
  } catch (const std::exception& exception) {
    fmt::print(stderr, "test_member: {}\n", exception.what());
    return 1;
  }
}
