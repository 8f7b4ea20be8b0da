#include "apps/daemons/registry_command_line.hpp"

#include "apps/daemons/daemon_parser.hpp"

namespace muster::apps {
namespace {

constexpr const char* registry_description =
    "A replica answers the locate requests of unmodified Ice 3.7 clients, and accepts the registrations of Ice "
    "servers. It runs until it receives SIGINT or SIGTERM.\n"
    "The replica named Master (the default) is the master, and accepts changes. A replica with any other name is a "
    "slave. A slave finds the master through Ice.Default.Locator or the IceLocatorDiscovery plug-in, and answers from "
    "its own copy of the data, even while the master is down. An acknowledged change is on the disk of the master and "
    "of every active slave, so it survives even a SIGKILL.";

constexpr const char* registry_examples = R"(# A master on this machine only:
{program} --IceGrid.InstanceName=MusterGrid \
    --IceGrid.Registry.Client.Endpoints='tcp -h localhost -p 4061' \
    --IceGrid.Registry.Server.Endpoints='tcp -h localhost' \
    --IceGrid.Registry.Internal.Endpoints='tcp -h localhost' \
    --IceGrid.Registry.LMDB.Path=master

# A slave of that master, with its own name, port and directory:
{program} --IceGrid.Registry.ReplicaName=Replica1 \
    --Ice.Default.Locator='MusterGrid/Locator:tcp -h localhost -p 4061' \
    --IceGrid.Registry.Client.Endpoints='tcp -h localhost -p 4062' \
    --IceGrid.Registry.Server.Endpoints='tcp -h localhost' \
    --IceGrid.Registry.Internal.Endpoints='tcp -h localhost' \
    --IceGrid.Registry.LMDB.Path=replica1

# If the master fails, promote the slave. A client lists all
# replicas in Ice.Default.Locator, as this command does:
muster replicas promote Replica1 --locator \
    'MusterGrid/Locator:tcp -h localhost -p 4061:tcp -h localhost -p 4062')";

}  // namespace

void declare_registry(verb_parser& verb, registry_command_line& line) {
  verb.description("Run one replica of the registry, as master or as slave.");
  verb.manual = {
      .description = registry_description,
      .usage = {"[OPTIONS] [--Name=Value...]"},
      .sections = {{"Properties",
                    "Set any Ice, IceGrid.Registry or Muster.Registry property with --Name=Value, or in a "
                    "configuration file. Specify the file with --Ice.Config=FILE or the environment variable "
                    "ICE_CONFIG. The command line overrides the file. Four properties are required:",
                    {{"IceGrid.Registry.Client.Endpoints", "For clients and admin tools."},
                     {"IceGrid.Registry.Server.Endpoints", "For servers, which register here."},
                     {"IceGrid.Registry.Internal.Endpoints", "For other replicas and nodes."},
                     {"IceGrid.Registry.LMDB.Path", "The directory of the database."}}},
                   {"Files",
                    {},
                    {{"/etc/muster/NAME.conf",
                      "The configuration of the systemd unit `muster-registry@NAME`. The package has examples in "
                      "/usr/share/doc/muster/examples."},
                     {"/var/lib/muster/NAME/",
                      "The unit's working directory. The examples keep the database in `db`."}}}},
      .examples = registry_examples,
      .exit_status =
          "0 stopped on request; 1 an option or a property is invalid, the start failed, the replica's history "
          "conflicts with that of another replica, or the storage failed. One line on standard error says why."};
  add_daemon_options(verb, line, /*registry_heading=*/"Master recovery options");
}

result<registry_command_line> parse_registry_command_line(std::string_view program,
                                                          std::span<const std::string> arguments) {
  registry_command_line line;
  verb_parser verb{std::string{program}};
  declare_registry(verb, line);
  return parse_daemon_arguments(verb, line, arguments).transform([&] { return line; });
}

std::string registry_help(std::string_view program) { return help_of(program, declare_registry); }

}  // namespace muster::apps
