#include "apps/commands/db/migration_preflight.hpp"

#include <algorithm>
#include <map>
#include <set>

#include <fmt/ranges.h>

#include "apps/common/configuration.hpp"
#include "apps/common/unused_options.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/grid/ice/migration/blockers.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::apps {
namespace {

using configurations = std::map<std::string, config::property_map>;  ///< by the registry's name

result<configurations> load_stock_files(const std::vector<std::string>& files) {
  configurations out;
  for (const auto& file : files) {
    auto properties = load_tool_properties("muster db import", {{"Ice.Config", file}});
    if (!properties) return fail(properties.error());
    if (config::value_of(*properties, "IceGrid.Registry.Client.Endpoints").empty()) {
      return fail(
          errc::invalid_argument,
          "'{}' lacks IceGrid.Registry.Client.Endpoints; give --icegrid-config the configuration file of a registry",
          file);
    }
    const auto name = grid::ice::stock_replica_name(*properties);
    if (out.contains(name)) {
      warn_of_unused("--icegrid-config",
                     "if a later file is for the same replica; only the last file for '" + name + "' is used");
    }
    out[name] = *std::move(properties);
  }
  return out;
}

/// Returns the proxy's TCP port, or an empty string if it has none or several.
std::string only_port_of(const Ice::ObjectPrx& proxy) {
  std::set<int> ports;
  for (const auto& endpoint : proxy.ice_getEndpoints()) {
    for (auto layer = endpoint->getInfo(); layer; layer = layer->underlying) {
      if (const auto tcp = std::dynamic_pointer_cast<Ice::TCPEndpointInfo>(layer)) ports.insert(tcp->port);
    }
  }
  return ports.size() == 1 ? std::to_string(*ports.begin()) : "";
}

/// Returns the ports on which IceGrid's server and session manager adapters listen, so that they can be checked for
/// blockers for the migration.
config::property_map stock_ports_of(const grid::ice::admin_client& client) {
  constexpr std::chrono::seconds timeout{10};
  const auto locator = Ice::uncheckedCast<Ice::LocatorPrx>(
      grid::ice::connect_or_throw({client.proxy()->ice_getCommunicator()->getDefaultLocator(), timeout}));
  config::property_map out{{"Server", only_port_of(*locator->getRegistry())}};
  for (const auto& manager : client.proxy()->getObjectInfosByType("::Glacier2::SessionManager")) {
    const auto id = manager.proxy->ice_getIdentity();
    if (id.category == locator->ice_getIdentity().category) out[id.name] = only_port_of(*manager.proxy);
  }
  return out;
}

/// Appends the blockers for a migration to `out`. Fetches the properties of each registry that is missing in `known`.
result<void> look_for_blockers(const grid::ice::admin_client& client, configurations& known,
                               std::vector<std::string>& out) try {
  auto names = client.proxy()->getAllRegistryNames();
  if (std::ranges::count(names, "Master") == 0) names.emplace_back("Master");
  for (const auto& name : names) {
    if (known.contains(name)) continue;
    if (auto properties = grid::ice::read_stock_properties(client, name)) {
      known[name] = *std::move(properties);
    } else {
      out.push_back(
          fmt::format("the registry '{}' does not show its properties, so they were not checked for obstacles to the "
                      "migration; give its file with --icegrid-config",
                      name));
    }
  }
  const auto ports = stock_ports_of(client);
  for (const auto& [name, properties] : known) {
    for (const auto& blocker : grid::ice::find_blockers(properties, ports))
      out.push_back("before the migration (docs/guide/from-icegrid.md): " + printable(blocker));
  }
  return {};
} catch (const Ice::Exception&) {
  return fail(ice::to_error(std::current_exception()));
}

/// Finds the servers on the master's collocated node that the migration may enable or disable by accident. That can
/// happen because the migration restarts this node at a moment when no locator answers.
grid::ice::server_repairs repairs_for(const std::string& node, const grid::catalog::state& deployed,
                                      const grid::ice::server_states& servers) {
  const auto find_there = [&](const std::string& id) {
    const auto* server = deployed.find_server(id);
    return server != nullptr && server->entry.node == node ? server->entry.server.get() : nullptr;
  };
  grid::ice::server_repairs out;
  std::ranges::copy_if(servers.disabled, std::back_inserter(out.forgotten), find_there);
  std::ranges::copy_if(servers.running, std::back_inserter(out.may_be_disabled), [&](const std::string& id) {
    const auto* server = find_there(id);
    return server != nullptr && server->activation == "always" && std::ranges::count(servers.disabled, id) == 0;
  });
  return out;
}

}  // namespace

result<migration_preflight> migration_preflight::take(const grid::ice::admin_client& client,
                                                      const grid::catalog::transfer::registry_data& data,
                                                      const grid::catalog::transfer::proxy_text_codec& proxies,
                                                      const std::vector<std::string>& configuration_files) {
  auto known = load_stock_files(configuration_files);
  if (!known) return fail(known.error());
  auto servers = grid::ice::read_server_states(client);
  if (!servers) return fail(servers.error());
  migration_preflight out{{servers->disabled, grid::ice::dynamic_entries::of(data, proxies)}, {}, {}};
  const bool is_muster = client.call({"GET", "/api/v1/caller"}).has_value();
  if (auto looked = is_muster ? result<void>{} : look_for_blockers(client, *known, out.warnings); !looked) {
    return fail(looked.error());
  }
  const auto deployed = grid::catalog::transfer::build_catalog(data.applications);
  if (const auto node = grid::ice::collocated_node_of((*known)["Master"]); node && deployed) {
    out.repairs = repairs_for(*node, *deployed, *servers);
  }
  std::erase_if(servers->running, [&](const std::string& id) {
    const auto* server = deployed ? deployed->find_server(id) : nullptr;
    return server == nullptr ||
           !(server->entry.server->activation.empty() || server->entry.server->activation == "manual");
  });
  const auto warn_of = [&](const std::vector<std::string>& ids, std::string_view text) {
    if (!ids.empty()) out.warnings.push_back(fmt::format("{}: {}", text, fmt::join(ids, ", ")));
  };
  warn_of(servers->disabled, "these servers are disabled, and stay disabled after the migration");
  warn_of(servers->running,
          "these servers with manual activation are running; start them again after their nodes have migrated");
  warn_of(
      servers->unknown,
      "cannot find out whether these servers are disabled, because their nodes do not answer or may be shutting down");
  return out;
}

result<void> migration_preflight::save(const std::filesystem::path& database) const {
  return grid::ice::first_contact_file(database)
      .save({})
      .and_then([&] { return repairs.save(database); })
      .and_then([&] { return imported.save(database); });
}

void migration_preflight::remove(const std::filesystem::path& database) {
  grid::ice::import_state::remove(database);
  (void)grid::ice::server_repairs{}.save(database);  // saving an empty list removes the file
}

}  // namespace muster::apps
