#include "muster/grid/services/kept_programs.hpp"

#include <algorithm>
#include <memory>

#include <IceGrid/Descriptor.h>

#include "muster/base/ascii.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/service_properties.hpp"
#include "muster/grid/catalog/state_editor.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::services {
namespace {

/// The prefix of the names of the applications that `add_to` creates. It cannot collide with a deployed name, because
/// those contain no control characters.
constexpr char kept_mark = '\x1f';

const deployment::reported_server* find_report(const deployment::grid_state& grid, const std::string& id,
                                               const std::string& node) {
  for (const auto* reported : {grid.leaving_servers.find(id), grid.servers.find(id)}) {
    if (reported != nullptr && reported->node == node && reported->status.is_enabled) return reported;
  }
  return nullptr;
}

bool is_free_for_adapter(const catalog::state& stored, const std::string& id) {
  return !id.empty() && stored.find_adapter(id) == nullptr && stored.find_deployed_adapter(id) == nullptr;
}

std::string service_name_of(const IceGrid::ServerDescriptor& server) {
  return catalog::descriptor::read_service_properties(server).value_or(service_instance{}).name;
}

/// Adds the server in `entries` to `grid` as running, together with those active adapters that `entries` lists.
void add_activity(const catalog::descriptor::contents& entries, node::protocol::server_status status,
                  deployment::grid_state& grid) {
  const auto& server = entries.servers.front();
  status.id = server.id;
  grid.activity.servers.set(new locator::server_activity{server.id, /*in_is_enabled=*/true, locator::startability::none,
                                                         /*in_load_factor=*/1});
  for (const auto& [id, proxy] : status.adapters) {
    if (proxy.is_null() || std::ranges::count(entries.adapters, id, &catalog::descriptor::adapter_entry::id) == 0) {
      continue;
    }
    const auto record = catalog::adapter::make(id, /*replica_group=*/"", proxy.content(), /*row_key=*/0);
    grid.activity.adapters.set(record);
    if (!status.condition.check_failure.empty()) grid.activity.failing_adapters.set(record);
  }
  grid.servers.set(new deployment::reported_server{server.node, std::move(status)});
}

}  // namespace

bool kept_programs::is_kept(const catalog::descriptor::server_entry& server) noexcept {
  return server.application.starts_with(kept_mark);
}

bool kept_programs::add_to(catalog::state& stored, deployment::grid_state& grid) {
  follow_nodes(grid);
  if (programs_.empty()) return false;
  follow_applications(stored);
  for (const auto& [key, kept] : programs_) add_program(kept, stored, grid);
  return true;
}

void kept_programs::follow_nodes(const deployment::grid_state& grid) {
  deployment::observation::for_each_changed(
      told_, grid.missing_changes, [this](std::string_view name, const auto* told) {
        const std::string node{name};
        if (std::erase_if(programs_, [&](const auto& entry) { return entry.second.node == node; }) != 0) {
          are_owners_current_ = false;
        }
        if (told == nullptr) return;
        for (const auto& [id, names] : told->value->kept_names) {
          if (programs_.size() < servers_max) programs_[{node, id}] = {id, node, names};
        }
      });
  told_ = grid.missing_changes;
}

void kept_programs::follow_applications(const catalog::state& stored) {
  if (std::exchange(are_owners_current_, true) && applications_.is_same_as(stored.applications())) return;
  applications_ = stored.applications();
  owners_.clear();
  for (const auto& application : applications_) {
    const auto add = [&](const std::string& name) { owners_[in_lower_case(name)].emplace(application.id()); };
    for (const auto& group : application.owned->replica_groups) add(group.id);
    for (const auto& server : application.owned->servers) add(service_name_of(*server.server));
    for (const auto& adapter : application.owned->adapters) {
      add(adapter.id);
      add(adapter.replica_group);
    }
  }
}

bool kept_programs::take_name(const std::string& name, const std::string& application) {
  if (name.empty()) return false;
  auto& owners = owners_[in_lower_case(name)];
  if (owners.empty()) owners.insert(application);
  return owners.contains(application);
}

void kept_programs::add_program(const program& kept, catalog::state& stored, deployment::grid_state& grid) {
  const auto* reported = find_report(grid, kept.id, kept.node);
  if (reported == nullptr) return;
  const auto* namesake = stored.find_server(kept.id);
  const auto id = namesake == nullptr ? kept.id : fmt::format("{} (kept on {})", kept.id, kept.node);
  if (stored.find_server(id) != nullptr) return;
  const auto application = catalog::interned::make(kept_mark + id);

  auto server = std::make_shared<IceGrid::ServerDescriptor>();
  for (const auto& [name, value] : kept.names.service) server->propertySet.properties.push_back({name, value});
  // Do not list the instance twice if the database has an older version of the server, with the same node and service.
  const auto service = service_name_of(*server);
  const bool is_listed =
      namesake != nullptr && namesake->entry.node == kept.node && service_name_of(*namesake->entry.server) == service;
  if (is_listed || !take_name(service, kept.names.application)) server->propertySet.properties.clear();
  auto entries = std::make_shared<catalog::descriptor::contents>();
  entries->servers.push_back({.id = id,
                              .node = kept.node,
                              .server = server,
                              .application = kept_mark + id,
                              .encoded = std::make_shared<const bytes>(catalog::descriptor::encode(server))});

  // The adapters and groups that the server's well-known objects may refer to.
  std::set<std::string, std::less<>> targets;
  for (const auto& adapter : kept.names.adapters) {
    const auto* group = stored.find_replica_group(adapter.replica_group);
    const bool joins = is_free_for_adapter(stored, adapter.replica_group) &&
                       (group == nullptr || group->members.empty()) &&
                       take_name(adapter.replica_group, kept.names.application);
    if (joins) targets.insert(adapter.replica_group);
    if (stored.find_adapter(adapter.id) != nullptr || stored.find_replica_group(adapter.id) != nullptr ||
        !take_name(adapter.id, kept.names.application) || !targets.insert(adapter.id).second) {
      continue;
    }
    if (stored.find_deployed_adapter(adapter.id) != nullptr) continue;
    entries->adapters.push_back(
        {adapter.id, id, kept.node, joins ? adapter.replica_group : "", /*priority=*/0, {}, {}});
  }

  add_activity(*entries, reported->status, grid);
  catalog::state_editor editor{stored};
  editor.put_application(catalog::ref<catalog::application>{
      new catalog::application{application, /*in_info=*/nullptr, entries, /*in_row_key=*/0}});
  for (const auto& object : kept.names.objects) {
    const auto proxy = object.view();
    const bool is_free = proxy.identity.category != instance_name_ && stored.find_object(proxy.identity) == nullptr;
    if (!is_free || !targets.contains(proxy.adapter_id)) continue;
    // Give the object a placeholder type, so that it does not appear in queries for a type that other applications may
    // use.
    editor.put_object(
        catalog::object::make_deployed(editor.intern_type(std::string{kept_mark}), object.content(), application));
  }
}

}  // namespace muster::grid::services
