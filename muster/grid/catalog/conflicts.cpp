#include "muster/grid/catalog/conflicts.hpp"

#include <optional>
#include <set>
#include <string_view>

#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog {

namespace {

using descriptor::quote_value;

/// Returns the name of the application that uses `id`, "" if `id` is registered dynamically, or nullopt if it is free.
/// Adapters and groups share one namespace, because `Locator::findAdapterById` looks up both.
[[nodiscard]] std::optional<std::string_view> owner_of_id(const state& current, std::string_view id) {
  if (current.find_adapter(id) != nullptr) return "";
  if (const auto* adapter = current.find_deployed_adapter(id)) return adapter->application->text();
  const auto* group = current.find_replica_group(id);
  if (group == nullptr) return std::nullopt;
  return group->is_deployed() ? group->deployment->application->text() : "";
}

template <typename Entry>
[[nodiscard]] result<void> check_id(const state& current, const Entry& entry, std::string_view application_name) {
  const auto owner = owner_of_id(current, entry.id);
  if (!owner || *owner == application_name) return {};
  return fail(name_taken(location_text(application_name, entry), *owner));
}

template <typename Entry>
[[nodiscard]] result<void> check_objects(const state& current, const Entry& entry,
                                         const std::vector<descriptor::object_entry>& objects,
                                         std::string_view application_name) {
  for (const auto& object_entry : objects) {
    const auto id = view_of(object_entry.id);
    for (const auto* existing : {current.find_object(id), current.find_allocatable(id)}) {
      if (existing == nullptr || existing->application() == application_name) continue;
      return fail(name_taken(location_text(application_name, entry), "object", to_text(id), existing->application()));
    }
  }
  return {};
}

}  // namespace

std::string location_text(std::string_view application_name, const descriptor::replica_group_entry& group) {
  return fmt::format("application {}: replica group {}", quote_value(application_name), quote_value(group.id));
}

std::string location_text(std::string_view application_name, const descriptor::server_entry& server) {
  return fmt::format("application {}: node {}", quote_value(application_name), quote_value(server.node));
}

std::string location_text(std::string_view application_name, const descriptor::adapter_entry& adapter) {
  return fmt::format("application {}: node {}: server {}: adapter {}", quote_value(application_name),
                     quote_value(adapter.node), quote_value(adapter.server), quote_value(adapter.id));
}

error name_taken(std::string_view location, std::string_view owner) {
  return {errc::already_exists, fmt::format("{} is already registered {}", location,
                                            owner.empty() ? "dynamically" : "by application " + quote_value(owner))};
}

error name_taken(std::string_view location, std::string_view kind, std::string_view name, std::string_view owner) {
  return name_taken(fmt::format("{}: {} {}", location, kind, quote_value(name)), owner);
}

error group_missing(std::string_view location, std::string_view group) {
  return {errc::invalid_argument, fmt::format("{}: couldn't find replica group {}", location, quote_value(group))};
}

result<void> check_names(const state& current, const descriptor::contents& added, std::string_view application_name) {
  for (const auto& server : added.servers) {
    const auto* existing = current.find_server(server.id);
    if (existing == nullptr || existing->application->text() == application_name) continue;
    return fail(
        name_taken(location_text(application_name, server), "server", server.id, existing->application->text()));
  }
  for (const auto& adapter : added.adapters) {
    if (auto checked = check_id(current, adapter, application_name); !checked) return checked;
    if (auto checked = check_objects(current, adapter, adapter.objects, application_name); !checked) return checked;
    if (auto checked = check_objects(current, adapter, adapter.allocatables, application_name); !checked) {
      return checked;
    }
  }
  for (const auto& group : added.replica_groups) {
    if (auto checked = check_id(current, group, application_name); !checked) return checked;
    if (auto checked = check_objects(current, group, group.objects, application_name); !checked) return checked;
  }
  return {};
}

result<void> check_groups_exist(const state& current, const descriptor::contents& added,
                                std::string_view application_name) {
  std::set<std::string_view> own_groups;
  for (const auto& group : added.replica_groups) own_groups.insert(group.id);
  for (const auto& adapter : added.adapters) {
    if (adapter.replica_group.empty() || own_groups.contains(adapter.replica_group)) continue;
    const auto* group = current.find_replica_group(adapter.replica_group);
    // Treat a group from this application's stored version as missing, because the new version no longer defines it.
    if (group == nullptr || !group->is_deployed() || group->deployment->application->text() == application_name) {
      return fail(group_missing(location_text(application_name, adapter), adapter.replica_group));
    }
  }
  return {};
}

result<void> check_groups_unused(const state& current, const descriptor::contents& old_contents,
                                 const descriptor::contents& new_contents, std::string_view application_name,
                                 std::string_view verb) {
  std::set<std::string_view> kept_groups;
  for (const auto& group : new_contents.replica_groups) kept_groups.insert(group.id);
  for (const auto& entry : old_contents.replica_groups) {
    if (kept_groups.contains(entry.id)) continue;
    const auto* group = current.find_replica_group(entry.id);
    if (group == nullptr) continue;
    for (const auto& member : group->deployed_members) {
      if (member.application->text() == application_name) continue;
      return fail(errc::conflict,
                  "couldn't {} application {} because the replica group {} is used by adapter {} of application {}",
                  verb, quote_value(application_name), quote_value(entry.id), quote_value(member.id()),
                  quote_value(member.application->text()));
    }
  }
  return {};
}

bool stands_alone(const state& current, std::string_view application_name) {
  const auto* stored = current.find_application(application_name);
  return current.disputed() == nullptr &&
         (stored == nullptr || check_groups_exist(state{}, *stored->owned, application_name).has_value());
}

}  // namespace muster::grid::catalog
