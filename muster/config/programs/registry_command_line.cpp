#include "muster/config/programs/registry_command_line.hpp"

#include "muster/config/programs/daemon_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* registry_description =
    "Runs one replica of the registry: it answers locate requests of Ice clients, takes registrations of Ice servers, "
    "and keeps both durable and replicated. The replica named Master (the default) is the master; any other name makes "
    "a slave, which follows the master that it finds through Ice.Default.Locator (or the plug-in IceLocatorDiscovery).";

constexpr const char* registry_footer = R"(
PROPERTIES
  Every property of Ice, IceGrid.Registry and Muster.Registry can be given as --Name=Value
  or in a file named by --Ice.Config=FILE (the environment variable ICE_CONFIG likewise);
  the command line takes precedence. --list-properties prints all of them, with defaults.
  Required are the three endpoints and the database:
    IceGrid.Registry.Client.Endpoints     for clients and admin tools
    IceGrid.Registry.Server.Endpoints     for servers, which register here
    IceGrid.Registry.Internal.Endpoints   for other replicas and nodes
    IceGrid.Registry.LMDB.Path            directory of the database

EXAMPLES
  A master on this machine only:
    {program} --IceGrid.InstanceName=MusterGrid \
        --IceGrid.Registry.Client.Endpoints='tcp -h localhost -p 4061' \
        --IceGrid.Registry.Server.Endpoints='tcp -h localhost' \
        --IceGrid.Registry.Internal.Endpoints='tcp -h localhost' \
        --IceGrid.Registry.LMDB.Path=master

  A slave of this master (with its own name, port and directory, and the master as locator):
    {program} --IceGrid.Registry.ReplicaName=Replica1 \
        --Ice.Default.Locator='MusterGrid/Locator:tcp -h localhost -p 4061' \
        --IceGrid.Registry.Client.Endpoints='tcp -h localhost -p 4062' \
        --IceGrid.Registry.Server.Endpoints='tcp -h localhost' \
        --IceGrid.Registry.Internal.Endpoints='tcp -h localhost' \
        --IceGrid.Registry.LMDB.Path=replica1

  If the master is lost, stop the slave and start it again without ReplicaName. Keep
  Ice.Default.Locator, so that it can check whether another replica has more changes. It
  continues as master with all acknowledged changes.

  A client then needs one line, which names all replicas:
    Ice.Default.Locator=MusterGrid/Locator:tcp -h localhost -p 4061:tcp -h localhost -p 4062

EXIT STATUS
  0 stopped as asked; 1 an option or the configuration was refused (one line on standard error says
  which, its value and what is allowed), or the start, its history or the storage failed.
)";

}  // namespace

result<registry_command_line> parse_registry_command_line(std::string_view program,
                                                          std::span<const std::string> arguments) {
  return daemon_parser{program, registry_description, "Options"}.parse(arguments);
}

std::string registry_help(std::string_view program) {
  return daemon_parser{program, registry_description, "Options"}.help(registry_footer);
}

}  // namespace muster::config
