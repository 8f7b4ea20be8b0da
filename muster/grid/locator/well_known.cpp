#include "muster/grid/locator/well_known.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace muster::grid::locator {

namespace {

using catalog::encoded_proxy;
using catalog::identity_view;

using proxy_member = encoded_proxy active_replica::*;

constexpr std::string_view locator_type = "::Ice::Locator";
constexpr std::string_view locator_registry_type = "::Ice::LocatorRegistry";
constexpr std::string_view query_type = "::IceGrid::Query";
constexpr std::string_view registry_type = "::IceGrid::Registry";
constexpr std::string_view internal_registry_type = "::IceGrid::InternalRegistry";
constexpr std::string_view user_account_mapper_type = "::IceGrid::UserAccountMapper";
constexpr std::string_view session_manager_type = "::Glacier2::SessionManager";
constexpr std::string_view ssl_session_manager_type = "::Glacier2::SSLSessionManager";

// Builds the registry's own well-known objects, such as `<instance>/Locator`, for one IceGrid.InstanceName.
class builtins_builder {
 public:
  builtins_builder(std::string_view instance, std::span<const active_replica> replicas) : instance_{instance} {
    for (const auto& replica : replicas) replicas_.push_back(&replica);
    std::sort(replicas_.begin(), replicas_.end(), [](const active_replica* left, const active_replica* right) {
      return std::pair{!left->is_master, std::string_view{left->name}} <
             std::pair{!right->is_master, std::string_view{right->name}};
    });
  }

  // A twoway proxy with the endpoints of all replicas. `member` says which object adapter's endpoints to use, such as
  // `active_replica::client`. If `first` is not null, the endpoints of that replica come first.
  [[nodiscard]] encoded_proxy combined_proxy(std::string_view name, proxy_member member,
                                             const active_replica* first) const {
    std::vector<catalog::proxy_view> proxies;
    // The loop adds `first` a second time, but `merge_endpoints` drops duplicate endpoints.
    if (first != nullptr) proxies.push_back((first->*member).view());
    for (const auto* replica : replicas_) proxies.push_back((replica->*member).view());
    const encoded_proxy indirect_proxy = encoded_proxy::indirect({name, instance_}, {});
    return encoded_proxy::merge_endpoints(indirect_proxy.view(), proxies);
  }

  // A copy of `adapter_proxy` with the identity `<instance>/<name>`. Null if `adapter_proxy` is null.
  [[nodiscard]] encoded_proxy single_proxy(std::string_view name, const encoded_proxy& adapter_proxy) const {
    return adapter_proxy.is_null() ? encoded_proxy{} : adapter_proxy.with_identity({name, instance_});
  }

  void add(encoded_proxy proxy, std::string_view type, bool is_listed = true) {
    if (!proxy.is_null()) objects_.push_back({std::move(proxy), std::string{type}, is_listed});
  }

  void add_replicated_objects() {
    if (replicas_.empty()) return;
    add(combined_proxy("Locator", &active_replica::client, /*first=*/nullptr), locator_type);
    add(combined_proxy("Query", &active_replica::client, /*first=*/nullptr), query_type);
    add(combined_proxy("LocatorRegistry", &active_replica::server, /*first=*/nullptr), locator_registry_type);
  }

  void add_registry_of_last_master(const active_replica& replica) {
    if (replicas_.empty() || !replicas_.front()->is_master) {
      add(single_proxy("Registry", replica.client), registry_type, /*is_listed=*/false);
    }
  }

  void add_objects_of(const active_replica& replica) {
    add(single_proxy(registry_name(replica), replica.client), registry_type);
    add(single_proxy("Locator-" + replica.name, replica.client), locator_type, /*is_listed=*/false);
    add(single_proxy("InternalRegistry-" + replica.name, replica.internal), internal_registry_type);
    if (replica.is_master) {
      // Also register the master's objects under the names that they have while it is a slave, such as
      // `Registry-<replica>`.
      const auto add_alias = [&](std::string_view name, const encoded_proxy& adapter, std::string_view type) {
        add(single_proxy(fmt::format("{}-{}", name, replica.name), adapter), type, /*is_listed=*/false);
      };
      add_alias("Registry", replica.client, registry_type);
      add_alias("AdminSessionManager", replica.admin_session_manager, session_manager_type);
      add_alias("AdminSSLSessionManager", replica.admin_session_manager, ssl_session_manager_type);
      if (replica.has_user_account_mapper) {
        add_alias("RegistryUserAccountMapper", replica.internal, user_account_mapper_type);
      }
      add(single_proxy("SessionManager", replica.session_manager), session_manager_type);
      add(single_proxy("SSLSessionManager", replica.session_manager), ssl_session_manager_type);
    }
    add(single_proxy(with_slave_suffix("AdminSessionManager", replica), replica.admin_session_manager),
        session_manager_type);
    add(single_proxy(with_slave_suffix("AdminSSLSessionManager", replica), replica.admin_session_manager),
        ssl_session_manager_type);
    if (replica.has_user_account_mapper) {
      add(single_proxy(with_slave_suffix("RegistryUserAccountMapper", replica), replica.internal),
          user_account_mapper_type);
    }
  }

  [[nodiscard]] static std::string registry_name(const active_replica& replica) {
    return with_slave_suffix("Registry", replica);
  }

  [[nodiscard]] std::vector<builtin_object> take() && {
    const auto name_of = [](const builtin_object& object) { return object.proxy.view().identity.name; };
    std::sort(objects_.begin(), objects_.end(),
              [&](const builtin_object& left, const builtin_object& right) { return name_of(left) < name_of(right); });
    return std::move(objects_);
  }

 private:
  [[nodiscard]] static std::string with_slave_suffix(std::string_view name, const active_replica& replica) {
    return replica.is_master ? std::string{name} : fmt::format("{}-{}", name, replica.name);
  }

  std::string_view instance_;
  std::vector<const active_replica*> replicas_;
  std::vector<builtin_object> objects_;
};

}  // namespace

std::shared_ptr<const well_known> well_known::make(std::string instance_name, std::string_view self,
                                                   std::span<const active_replica> replicas,
                                                   const active_replica* last_master) {
  auto builtins = std::make_shared<well_known>();
  builtins->instance_name_ = std::move(instance_name);

  builtins_builder builder{builtins->instance_name_, replicas};
  const auto self_replica =
      std::find_if(replicas.begin(), replicas.end(), [&](const auto& replica) { return replica.name == self; });
  const active_replica* first = self_replica == replicas.end() ? nullptr : &*self_replica;
  if (!replicas.empty()) {
    builtins->locator_ = builder.combined_proxy("Locator", &active_replica::client, first);
    builtins->locator_registry_ = builder.combined_proxy("LocatorRegistry", &active_replica::server, first);
  }
  if (first != nullptr) {
    builtins->local_registry_ = builder.single_proxy(builtins_builder::registry_name(*first), first->client);
    builtins->local_query_ = builder.single_proxy("Query", first->client);
  }

  builder.add_replicated_objects();
  for (const auto& replica : replicas) builder.add_objects_of(replica);
  if (last_master != nullptr) builder.add_registry_of_last_master(*last_master);
  builtins->objects_ = std::move(builder).take();
  return builtins;
}

bool well_known::is_reserved(identity_view id) const noexcept {
  return !instance_name_.empty() && id.category == instance_name_;
}

const builtin_object* well_known::find(identity_view id) const noexcept {
  if (id.category != instance_name_) return nullptr;
  const auto found = std::lower_bound(
      objects_.begin(), objects_.end(), id.name,
      [](const builtin_object& object, std::string_view name) { return object.proxy.view().identity.name < name; });
  if (found == objects_.end() || found->proxy.view().identity.name != id.name) return nullptr;
  return &*found;
}

}  // namespace muster::grid::locator
