#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/receptionist/receptionist.hpp"

/// bin/test_member: a program that uses the library, driven by support/members.py.
namespace muster::tests {

struct member {
  actor_system& system;
  std::shared_ptr<cluster::node> node;
  receptionist::handle services;
  /// The input line "NAME ARGUMENT" runs a command. It returns a JSON value, which is reported as the event NAME.
  std::map<std::string, std::function<std::string(const std::string& argument)>> commands{};
  /// "load NAME" repeats one of these on several threads. It waits for an answer and returns who gave it.
  std::map<std::string, std::function<result<std::string>()>> requests{};
};

/// Prints {"event": name, "value": json}. Any thread.
void report(std::string_view name, std::string_view json);
/// A JSON object. The keys must need no escapes.
[[nodiscard]] std::string to_json(const std::map<std::string, std::size_t>& counts);

/// "load NAME" starts requests and "rest" ends them. "tally" counts their outcomes since the last tally.
void add_load_commands(member& self);
void add_routing_commands(member& self);
void add_placement_commands(member& self);

}  // namespace muster::tests
