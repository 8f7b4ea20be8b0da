#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "muster/actor/actor_system.hpp"
#include "muster/cluster/node.hpp"
#include "muster/receptionist/receptionist.hpp"

/// bin/test_member: a program that uses the actor library, driven by support/members.py.
namespace muster::tests {

struct member {
  actor_system& system;
  std::shared_ptr<cluster::node> node;
  receptionist::handle services;
  /// The input line "NAME ARGUMENT" runs a command. The command returns a JSON value, which is reported as the event
  /// NAME.
  std::map<std::string, std::function<std::string(const std::string& argument)>> commands{};
  /// The command "load NAME" repeats one of these requests on several threads. Each function sends one request, waits
  /// for the answer, and returns the name of the responder.
  std::map<std::string, std::function<result<std::string>()>> requests{};
};

/// Prints {"event": name, "value": json}. May be called from any thread.
void report(std::string_view name, std::string_view json);
/// Formats the counts as a JSON object. The keys must not contain characters that need escaping.
[[nodiscard]] std::string to_json(const std::map<std::string, std::size_t>& counts);

/// Adds three commands. "load NAME" starts to repeat a request, and "rest" stops that. "tally" counts the outcomes of
/// the requests since the previous "tally".
void add_load_commands(member& self);
void add_routing_commands(member& self);
void add_stream_commands(member& self);
void add_placement_commands(member& self);

}  // namespace muster::tests
