#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/identity.hpp"
#include "muster/grid/locator/active_replica.hpp"

namespace muster::grid::locator {

/// A well-known object of the registry itself.
struct builtin_object {
  catalog::encoded_proxy proxy;
  std::string type;
  /// If false, clients find the object only by its identity: no list and no search by type shows it.
  bool is_listed{true};

  friend bool operator==(const builtin_object&, const builtin_object&) = default;
};

/// The registry's own well-known objects, as in Ice 3.7. A `well_known` is immutable; the registry builds a new one
/// when the set of active replicas changes. The objects are not in the catalog, and lookups try them first.
///
/// The category of their identities is `IceGrid.InstanceName`. Administrators cannot add objects to that category, so
/// `Registry-<replica>`, for example, stays free while that replica is down. The names of the objects are:
///
///     Locator, Query, LocatorRegistry         with the endpoints of all replicas: master first, then slaves by name
///     Registry                                of the master
///     Registry-<replica>                      of a slave
///     Locator-<replica>                       of each replica (not listed)
///     InternalRegistry-<replica>              of each replica
///     SessionManager, SSLSessionManager       of the master, where configured
///     AdminSessionManager[-<replica>], AdminSSLSessionManager[-<replica>], RegistryUserAccountMapper[-<replica>]
///                                             of each replica, where configured; only slaves have the suffix
///
/// The master's objects that would have the suffix on a slave can also be found with that suffix, but are not listed
/// under it. While no master is active, `Registry` keeps the last master's endpoints but is not listed. It must still
/// exist, because icegridadmin falls back to a slave only if it finds `Registry` and then cannot reach it.
class well_known {
 public:
  well_known() = default;

  /// `self` is the name of the local replica. Its endpoints come first in `locator()` and `locator_registry()`. If
  /// `self` is not among `replicas`, `local_registry()` and `local_query()` are null. `last_master` is used only if
  /// none of `replicas` is the master.
  [[nodiscard]] static std::shared_ptr<const well_known> make(std::string instance_name, std::string_view self,
                                                              std::span<const active_replica> replicas,
                                                              const active_replica* last_master = nullptr);

  [[nodiscard]] const std::string& instance_name() const noexcept { return instance_name_; }

  /// Whether an identity is in the registry's own category. Administrators may not add, update or remove such objects.
  [[nodiscard]] bool is_reserved(catalog::identity_view id) const noexcept;

  /// Returns null if no object has this identity.
  [[nodiscard]] const builtin_object* find(catalog::identity_view id) const noexcept;

  /// All objects in the order of their names.
  [[nodiscard]] std::span<const builtin_object> objects() const noexcept { return objects_; }

  /// For `LocatorFinder::getLocator` and IceLocatorDiscovery: the endpoints of all replicas, this replica's first.
  [[nodiscard]] const catalog::encoded_proxy& locator() const noexcept { return locator_; }
  /// For `Locator::getRegistry`: the endpoints of all replicas, this replica's first.
  [[nodiscard]] const catalog::encoded_proxy& locator_registry() const noexcept { return locator_registry_; }
  /// For `Locator::getLocalRegistry` and `getLocalQuery`: only this replica's endpoints.
  [[nodiscard]] const catalog::encoded_proxy& local_registry() const noexcept { return local_registry_; }
  [[nodiscard]] const catalog::encoded_proxy& local_query() const noexcept { return local_query_; }

 private:
  std::string instance_name_;
  std::vector<builtin_object> objects_;
  catalog::encoded_proxy locator_;
  catalog::encoded_proxy locator_registry_;
  catalog::encoded_proxy local_registry_;
  catalog::encoded_proxy local_query_;
};

}  // namespace muster::grid::locator
