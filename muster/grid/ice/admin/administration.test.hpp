#pragma once

#include <chrono>
#include <memory>
#include <string>

#include <Ice/Ice.h>
#include <IceGrid/Admin.h>
#include <IceGrid/Registry.h>

#include "muster/grid/ice/admin/administration.hpp"
#include "tests/support/running_replica.hpp"

namespace muster::grid::ice {

/// Properties of a replica that accepts all users and logs its sessions. `T` is the tests' instance name.
inline config::property_map open_access_properties(const config::property_map& extra = {}) {
  config::property_map properties{{"IceGrid.Registry.PermissionsVerifier", "T/NullPermissionsVerifier"},
                                  {"IceGrid.Registry.AdminPermissionsVerifier", "T/NullPermissionsVerifier"},
                                  {"IceGrid.Registry.Trace.Session", "1"}};
  for (const auto& [name, value] : extra) properties[name] = value;
  return properties;
}

inline result<void> administer(const servant_context& adapters) {
  const auto verifiers = make_verifiers(adapters.communicator, adapters.settings, {{}, {}, adapters.locator});
  if (!verifiers) return fail(verifiers.error());
  const registry::administration::ports ports{adapters.runtime, adapters.log,
                                              [] { return IceUtil::Time::now().toMilliSeconds(); },
                                              [] { return Ice::generateUUID(); }, /*read_templates=*/{}};
  add_administration(adapters, std::make_shared<registry::administration>(adapters.settings, ports), *verifiers);
  return {};
}

/// A registry replica that runs in the test's process and offers sessions and `IceGrid::Admin`.
class administered_replica {
 public:
  explicit administered_replica(
      const config::property_map& properties = open_access_properties(),
      std::shared_ptr<tests::store_content> content = std::make_shared<tests::store_content>())
      : replica{properties,
                {[this](const servant_context& adapters) {
                  client_adapter = adapters.client;
                  session_manager = adapters.session_manager;
                  admin_session_manager = adapters.admin_session_manager;
                  return administer(adapters);
                }},
                std::move(content)} {
    replica.wait_until_ready();
  }

  /// Whether the replica serves the object that a proxy names.
  [[nodiscard]] bool serves(const std::shared_ptr<Ice::ObjectPrx>& object) const {
    return client_adapter->find(object->ice_getIdentity()) != nullptr;
  }

  Ice::ObjectAdapterPtr client_adapter;
  Ice::ObjectAdapterPtr session_manager;
  Ice::ObjectAdapterPtr admin_session_manager;
  tests::running_replica replica;
};

/// An administrative client. It has its own communicator, so it shares no connection with other clients.
class administrator {
 public:
  explicit administrator(administered_replica& target, const std::string& registry = "T/Registry") {
    registry_ = Ice::checkedCast<IceGrid::RegistryPrx>(proxy(target.replica.client_proxy(registry)));
  }

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> proxy(const std::string& text) const {
    return client_->stringToProxy(text);
  }
  [[nodiscard]] std::string text(const std::shared_ptr<Ice::ObjectPrx>& proxy) const {
    return proxy ? client_->proxyToString(proxy) : "null";
  }
  [[nodiscard]] const std::shared_ptr<IceGrid::RegistryPrx>& registry() const { return registry_; }
  [[nodiscard]] std::shared_ptr<IceGrid::AdminSessionPrx> session(const std::string& user = "joe") const {
    return registry_->createAdminSession(user, "");
  }
  [[nodiscard]] std::shared_ptr<IceGrid::AdminPrx> admin(const std::string& user = "joe") const {
    return session(user)->getAdmin();
  }
  void break_connection() const { registry_->ice_getCachedConnection()->close(Ice::ConnectionClose::Forcefully); }

 private:
  // With an ACM timeout of 0, Ice frees a closed connection at once. Otherwise it waits until its next idle check.
  static Ice::InitializationData with_zero_acm_timeout() {
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties();
    init_data.properties->setProperty("Ice.ACM.Client.Timeout", "0");
    return init_data;
  }

  const Ice::CommunicatorHolder client_{with_zero_acm_timeout()};
  std::shared_ptr<IceGrid::RegistryPrx> registry_;
};

/// Runs `call`, catches an exception of type `Refusal`, and returns its reason, or "nothing was thrown". The reason of
/// an `AccessDeniedException` is the user who holds the update lock. Exceptions of other types propagate.
template <typename Refusal, typename Call>
std::string reason_of(Call&& call) {
  try {
    call();
  } catch (const Refusal& exception) {
    if constexpr (requires { exception.reason; }) {
      return exception.reason;
    } else if constexpr (requires { exception.lockUserId; }) {
      return exception.lockUserId;
    } else {
      return exception.unknown;
    }
  }
  return "nothing was thrown";
}

}  // namespace muster::grid::ice
