#include "apps/daemons/registry_command_line.hpp"

#include "apps/daemons/daemon_parser.hpp"

namespace muster::config {
namespace {

constexpr const char* registry_description =
    "Runs one replica of the registry. A replica answers the locate requests of Ice clients, and accepts the "
    "registrations of Ice servers. Its data is stored on disk and replicated. The replica named Master (the default) "
    "is the master. A replica with any other name is a slave, which finds the master through Ice.Default.Locator (or "
    "the plug-in IceLocatorDiscovery).";

constexpr const char* registry_footer = R"(
PROPERTIES
  Give any Ice, IceGrid.Registry or Muster.Registry property as --Name=Value, or in a file.
  Name the file with --Ice.Config=FILE or the environment variable ICE_CONFIG. The command
  line overrides the file. --list-properties prints all properties with their defaults.
  These four are required:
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
  Ice.Default.Locator, so that the new master can check whether another replica has more
  changes. The new master continues with all acknowledged changes.

  A client needs only one property, which lists all replicas:
    Ice.Default.Locator=MusterGrid/Locator:tcp -h localhost -p 4061:tcp -h localhost -p 4062

EXIT STATUS
  0 stopped on request; 1 an option or a property is invalid, the start failed, the replica's history
  conflicts with that of another replica, or the storage failed. One line on standard error says why.
)";

}  // namespace

result<registry_command_line> parse_registry_command_line(std::string_view program,
                                                          std::span<const std::string> arguments) {
  // `registry_heading` is the heading under which --help lists the options that only a registry uses.
  return daemon_parser{program, registry_description, /*registry_heading=*/"Options"}.parse(arguments);
}

std::string registry_help(std::string_view program) {
  return daemon_parser{program, registry_description, /*registry_heading=*/"Options"}.help(registry_footer);
}

}  // namespace muster::config
