#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "muster/grid/catalog/adapter.hpp"
#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/object.hpp"
#include "muster/grid/catalog/persistent_map.hpp"
#include "muster/grid/catalog/replica_group.hpp"
#include "muster/grid/catalog/rollout_log.hpp"
#include "muster/grid/catalog/service_tables.hpp"
#include "muster/grid/catalog/tokens.hpp"

namespace muster::grid::catalog {

using object_map = persistent_map<by_identity>;
using server_map = persistent_map<by_id<deployed_server>>;
using group_map = persistent_map<by_id<replica_group>>;
using application_map = persistent_map<by_id<application>>;

/// The objects of one type. The state drops this record when its last object is removed.
struct objects_of_type final : counted<objects_of_type> {
  explicit objects_of_type(ref<interned> in_type) noexcept : type{std::move(in_type)} {}
  objects_of_type(const objects_of_type& other) noexcept
      : counted<objects_of_type>{}, type{other.type}, objects{other.objects} {}

  [[nodiscard]] std::string_view id() const noexcept { return type->text(); }

  ref<interned> type;
  object_map objects;
};
using type_map = persistent_map<by_id<objects_of_type>>;

/// The ids and object names that a stored application defines but cannot use, because another definition or a dynamic
/// registration has taken them. The set also holds the ids of replica groups that an application refers to, but that do
/// not exist. See ownership.hpp.
using disputed_names = std::set<std::string, std::less<>>;

/// All durable data of the registry, with value semantics. A copy only increments a few reference counts, and shares
/// its structure with the original. Any thread may read any copy without waiting.
///
/// Only `apply` and `replay` (apply.hpp) change the replicated state, and only `loader` (loader.hpp) rebuilds it from
/// the database's rows. Other states, such as an agent's, are changed with `apply_at_agent` or a `state_editor`.
///
/// An object, adapter or replica group is *deployed* if an application defines it, and *dynamic* if it was registered
/// directly. These rules always hold:
/// - Identities, adapter ids, server ids, group ids and application names are each unique.
/// - No other adapter or group has the id of a deployed adapter or group. A dynamic adapter and a dynamic group may
///   have the same id; a locate request for that id then finds the adapter.
/// - Every object is listed under its type, and every dynamic adapter is a member of the group that it names.
/// - Everything deployed belongs to an existing application.
class state {
 public:
  // Well-known objects, registered directly or by applications.
  [[nodiscard]] const object* find_object(identity_view id) const noexcept { return objects_.find(id); }
  [[nodiscard]] const object_map& objects() const noexcept { return objects_; }
  /// Returns the well-known objects of this type, or null if there are none.
  [[nodiscard]] const object_map* find_objects_of_type(std::string_view type) const noexcept {
    const auto* found = types_.find(type);
    return found != nullptr ? &found->objects : nullptr;
  }
  [[nodiscard]] const type_map& types() const noexcept { return types_; }
  /// Objects that clients allocate through a session. Locate requests and queries do not find them.
  [[nodiscard]] const object* find_allocatable(identity_view id) const noexcept { return allocatables_.find(id); }

  // Adapters: dynamic ones with their proxies, deployed ones with their description from the application.
  [[nodiscard]] const adapter* find_adapter(std::string_view id) const noexcept { return adapters_.find(id); }
  [[nodiscard]] const adapter_map& adapters() const noexcept { return adapters_; }
  [[nodiscard]] const deployed_adapter* find_deployed_adapter(std::string_view id) const noexcept {
    return deployed_adapters_.find(id);
  }
  [[nodiscard]] const deployed_adapter_map& deployed_adapters() const noexcept { return deployed_adapters_; }

  // Replica groups, dynamic and deployed.
  [[nodiscard]] const replica_group* find_replica_group(std::string_view id) const noexcept { return groups_.find(id); }
  [[nodiscard]] const group_map& replica_groups() const noexcept { return groups_; }

  // Applications and their servers.
  [[nodiscard]] const application* find_application(std::string_view name) const noexcept {
    return applications_.find(name);
  }
  [[nodiscard]] const application_map& applications() const noexcept { return applications_; }
  [[nodiscard]] const deployed_server* find_server(std::string_view id) const noexcept { return servers_.find(id); }
  [[nodiscard]] const server_map& servers() const noexcept { return servers_; }

  [[nodiscard]] const service_tables& services() const noexcept { return services_; }
  [[nodiscard]] const token_map& tokens() const noexcept { return tokens_; }
  [[nodiscard]] const rollout_log& rollouts() const noexcept { return rollouts_; }

  /// The names on which stored definitions clash, or null if there are none. This version of Muster rejects a change
  /// that would cause a clash. But an earlier version did not check the ids in templates, so the applications that it
  /// stored may clash.
  [[nodiscard]] const disputed_names* disputed() const noexcept { return disputed_.get(); }

  /// Compares all records and their row keys, in O(N). Replicas that applied the same changes must have equal states.
  friend bool operator==(const state& left, const state& right);

 private:
  friend class state_editor;

  object_map objects_;
  type_map types_;
  object_map allocatables_;
  adapter_map adapters_;
  deployed_adapter_map deployed_adapters_;
  group_map groups_;
  application_map applications_;
  server_map servers_;
  service_tables services_;
  token_map tokens_;
  rollout_log rollouts_;
  std::shared_ptr<const disputed_names> disputed_;
};

}  // namespace muster::grid::catalog
