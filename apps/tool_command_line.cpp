#include "apps/tool_command_line.hpp"

#include <utility>

#include "apps/commands/completion/completion_script.hpp"
#include "apps/commands/operate/operate_command_line.hpp"
#include "apps/common/program_arguments.hpp"

namespace muster::config {
namespace {

constexpr const char* overview = R"(muster: runs programs on your machines, and lets them find each other by name.
Usage: muster VERB [ARGUMENTS]

  agent           run this machine's agent, with or without a replica
  run             run copies of any program as a service, or update them
  logs            show or follow the output of all copies of a program
  registry        run one replica of the registry, as master or as slave
  node            run one node, which starts and watches the servers of applications
  status          show the grid's problems, replicas, nodes and servers
  servers         list, start, stop and restart servers; read their logs
  nodes           list, drain and resume nodes
  replicas        list, promote and forget replicas; pause takeover
  services        list, watch, register and deregister services
  cluster         list the members, keys and singletons of the joined cluster
  app             check, deploy, compare and show applications
  events          show who changed what, and when
  token           create, list and remove bearer tokens
  tls             make an authority, and the certificates of machines
  receptionist    run a cluster node that registers and finds actors, controlled from standard input
  db backup       copy a database while its replica runs
  db restore      create a database from a copy
  db export       write applications, objects and adapters as JSON
  db import       fill a database from an export, or from a running IceGrid registry
  db stat         show the term, the last change and the size of a database
  db check        read a whole database and report whether it is intact
  db diverged     show or reapply the changes that a failed master did not replicate
  ping            ask whether a replica answers
  completion      print the script that completes these commands in bash or zsh

  -h, --help      show this text; muster VERB --help explains a verb, with examples
  -v, --version   show the version

To begin:
  muster agent --dev                         a whole grid on this machine
  muster run --help                          how to run a program on it
  muster registry --help                     how to start a master and a slave
  muster registry --list-properties          every property, with its default
  muster ping --locator 'MusterGrid/Locator:tcp -h localhost -p 4061'
  muster receptionist --help                 how to start a cluster of two nodes

If you start muster through a link named icegridregistry or icegridnode, it behaves like that program.

EXIT STATUS
  0 success; 1 refused or failed (one line on standard error says why); 2 wrong usage.
  The verbs agent, registry, node and receptionist exit with 1 on wrong usage.
)";

template <typename Variant>
result<command> as_command(const result<Variant>& parsed) {
  if (!parsed) return fail(parsed.error());
  return std::visit([](const auto& alternative) { return command{alternative}; }, *parsed);
}

}  // namespace

result<command> parse_command_line(std::span<const std::string> arguments) {
  if (arguments.empty() || asks_for_help(arguments.front())) return command{show_text{overview}};
  const std::string& verb_name = arguments.front();
  const auto rest = arguments.subspan(1);
  if (verb_name == "-v" || verb_name == "--version") return command{show_version{}};
  if (verb_name == "registry") return command{run_registry{{rest.begin(), rest.end()}}};
  if (verb_name == "node") return command{run_node{{rest.begin(), rest.end()}}};
  if (verb_name == "agent") return command{run_agent{{rest.begin(), rest.end()}}};
  if (verb_name == "app") return command{run_app{{rest.begin(), rest.end()}}};
  if (verb_name == "events") return command{run_events{{rest.begin(), rest.end()}}};
  if (verb_name == "receptionist") return command{run_receptionist{{rest.begin(), rest.end()}}};
  if (is_operate_command(verb_name) || is_token_verb(arguments)) {
    return command{run_operate{{arguments.begin(), arguments.end()}}};
  }
  if (verb_name == "completion") {
    return completion_script(rest).map([](auto text) { return command{show_text{std::move(text)}}; });
  }
  if (verb_name == "run") return as_command(parse_run(rest));
  if (verb_name == "db") return as_command(parse_db(rest));
  if (verb_name == "token") return as_command(parse_token(rest));
  if (verb_name == "tls") return as_command(parse_tls(rest));
  if (verb_name == "ping") return as_command(parse_ping(rest));
  return fail(
      errc::invalid_argument,
      "muster {}: no such verb; the verbs are agent, run, logs, registry, node, status, servers, nodes, replicas, "
      "services, cluster, app, events, token, tls, receptionist, db, ping and completion; see muster --help",
      verb_name);
}

}  // namespace muster::config
