#include "muster/grid/ice/migration/blockers.hpp"

#include <Ice/PropertiesAdmin.h>
#include <algorithm>
#include "muster/base/trim.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/config/number_text.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

bool is_switched_on(const config::property_map& properties, std::string_view name, bool by_default) {
  return config::parse_integer(config::value_of(properties, name)).value_or(by_default ? 1 : 0) > 0;
}

/// The configuration line that pins an adapter to its current port. Empty if the port is fixed already.
std::string line_for_fixed_port(const config::property_map& properties, std::string_view adapter,
                                const config::property_map& ports) {
  const auto name = fmt::format("IceGrid.Registry.{}.Endpoints", adapter);
  const auto text = config::value_of(properties, name);
  const auto endpoints = config::parse_endpoints(text);
  const auto is_fixed = [](const config::endpoint_text& one) { return !one.port.empty() && one.port != "0"; };
  if (!endpoints || std::ranges::all_of(*endpoints, is_fixed)) return {};
  const auto port = config::value_of(ports, adapter);
  const bool is_simple = endpoints->size() == 1 && endpoints->front().port.empty();
  const auto line = is_simple ? fmt::format("{}={} -p {}", name, trim(text, " \t"), port.empty() ? "PORT" : port)
                              : fmt::format("-p PORT in each endpoint of {}", name);
  return line + (is_simple && !port.empty() ? "" : ", with the port that it has now (`ss -ltnp` shows that port)");
}

void check_remembered_ports(const config::property_map& properties, const config::property_map& ports,
                            std::vector<std::string>& out) {
  if (const auto line = line_for_fixed_port(properties, "Server", ports); !line.empty()) {
    out.push_back(
        "running servers remember the port at which the master takes registrations, but that port is not fixed and "
        "would change at a restart; in step 2, set " +
        line);
  }
  for (const auto* manager : {"SessionManager", "AdminSessionManager"}) {
    if (const auto line = line_for_fixed_port(properties, manager, ports); !line.empty()) {
      out.push_back(
          "IceGrid's slaves keep sending Glacier2's logins to the master's current port, which its configuration does "
          "not specify; in step 3, give Muster's master " +
          line);
    }
  }
}

/// Reports each `IceSSL.TrustOnly` property that could block calls from Muster's replicas to IceGrid's master. Muster's
/// replicas use the certificates of the IceGrid replicas that they replace.
void check_trust(const config::property_map& properties, std::vector<std::string>& out) {
  for (const std::string_view suffix :
       {"", ".Client", ".Server", ".Server.IceGrid.Registry.Client", ".Server.IceGrid.Registry.Server"}) {
    const auto name = fmt::format("IceSSL.TrustOnly{}", suffix);
    const auto rules = config::value_of(properties, name);
    if (rules.empty()) continue;
    const auto* const whom = suffix == ".Client" ? "the IceGrid master's" : "each replica's";
    out.push_back(
        fmt::format("Muster's replicas forward lookups and registrations to the IceGrid master, using their own "
                    "certificates; unless {0} accepts {2} certificate, set {0}={1};CN=NAME in step {3}, with one such "
                    "rule for each name",
                    name, rules, whom, suffix == ".Client" ? 3 : 2));
  }
}

/// Returns the `Properties` facet of `admin`, bound to the session's connection, because IceGrid serves admin objects
/// only on that connection.
std::shared_ptr<Ice::PropertiesAdminPrx> properties_facet_of(const std::shared_ptr<Ice::ObjectPrx>& admin,
                                                             const admin_client& client) {
  if (!admin) throw Ice::ObjectNotExistException{__FILE__, __LINE__};
  return Ice::uncheckedCast<Ice::PropertiesAdminPrx>(admin->ice_fixed(client.proxy()->ice_getConnection()),
                                                     "Properties");
}

}  // namespace

result<config::property_map> read_stock_properties(const admin_client& client, const std::string& replica) {
  try {
    const auto facet = properties_facet_of(client.proxy()->getRegistryAdmin(replica), client);
    const auto all = facet->getPropertiesForPrefix("Ice");
    return config::property_map{all.begin(), all.end()};
  } catch (const Ice::Exception&) {
    return fail(muster::ice::to_error(std::current_exception()));
  }
}

std::string stock_replica_name(const config::property_map& properties) {
  const auto name = config::value_of(properties, "IceGrid.Registry.ReplicaName");
  return name.empty() ? "Master" : name;
}

std::optional<std::string> collocated_node_of(const config::property_map& properties) {
  if (!is_switched_on(properties, "IceGrid.Node.CollocateRegistry", /*by_default=*/false)) return std::nullopt;
  return config::value_of(properties, "IceGrid.Node.Name");
}

std::vector<std::string> lines_to_retire(const config::property_map& properties) {
  std::vector<std::string> out;
  if (is_switched_on(properties, "IceGrid.Registry.Discovery.Enabled", /*by_default=*/true)) {
    out.emplace_back("IceGrid.Registry.Discovery.Enabled=0");
  }
  for (const auto* manager : {"SessionManager", "AdminSessionManager"}) {
    const auto name = fmt::format("IceGrid.Registry.{}.Endpoints", manager);
    if (!config::value_of(properties, name).empty()) out.push_back(name + "=");
  }
  return out;
}

bool disables_on_failure(const admin_client& client, const std::string& node) {
  try {
    const auto facet = properties_facet_of(client.proxy()->getNodeAdmin(node), client);
    return config::parse_integer(facet->getProperty("IceGrid.Node.DisableOnFailure")).value_or(0) != 0;
  } catch (const Ice::Exception&) {
    return false;
  }
}

std::vector<std::string> find_blockers(const config::property_map& properties, const config::property_map& ports) {
  std::vector<std::string> out;
  const auto name = stock_replica_name(properties);
  const auto node = collocated_node_of(properties);
  if (node && name != "Master") {
    out.push_back(
        fmt::format("the registry '{}' is collocated with the node '{}', so step 4 restarts that node's servers; "
                    "start icegridnode again with IceGrid.Node.CollocateRegistry=0",
                    name, *node));
  }
  // The remaining checks do not apply to IceGrid's slaves, which the migration simply replaces.
  if (name != "Master") return out;
  if (node) {
    out.push_back(
        fmt::format("the master is collocated with the node '{}', so step 2 restarts that node's servers; repeat the "
                    "import if you enable or disable a server before step 2; migrate that node last, with "
                    "IceGrid.Node.CollocateRegistry=0 and the clients' Ice.Default.Locator",
                    *node));
  }
  for (const auto& line : lines_to_retire(properties)) {
    out.push_back(fmt::format("{} would keep finding IceGrid; in step 2, set {}, but only for the IceGrid master",
                              line.ends_with('=') ? "Glacier2's routers" : "nodes and clients with IceLocatorDiscovery",
                              line));
  }
  check_remembered_ports(properties, ports, out);
  check_trust(properties, out);
  return out;
}

}  // namespace muster::grid::ice
