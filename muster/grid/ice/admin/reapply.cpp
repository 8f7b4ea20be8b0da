#include "muster/grid/ice/admin/reapply.hpp"

#include <exception>
#include <type_traits>
#include <variant>

#include <IceGrid/Admin.h>
#include <IceGrid/Registry.h>

#include "muster/base/overloaded.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/grid/ice/locate/locator_failure.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/ice/base/client_communicator.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

// How long the master may take to answer one request.
constexpr duration reapply_timeout = std::chrono::seconds{30};

class change_applier {
 public:
  change_applier(Ice::CommunicatorPtr communicator, std::shared_ptr<IceGrid::AdminPrx> admin,
                 std::shared_ptr<Ice::LocatorRegistryPrx> registry)
      : communicator_{std::move(communicator)}, admin_{std::move(admin)}, registry_{std::move(registry)} {}

  /// Applies the change. Returns the proxy that it replaced or removed, as text; empty if there was none.
  result<std::string> apply(const catalog::change& change) const {
    const auto* services = std::get_if<catalog::change_services>(&change);
    if (services != nullptr && catalog::is_external(services->edit)) {
      return fail(errc::unsupported,
                  "external services cannot be changed through IceGrid's interface; apply this change through an "
                  "agent, with --agent");
    }
    if (services != nullptr && !catalog::is_health_report(services->edit)) {
      return fail(errc::unsupported,
                  "this service change cannot be reapplied, because it depends on the address of the program that made "
                  "it; that program must repeat it");
    }
    if (std::holds_alternative<catalog::put_token>(change) || std::holds_alternative<catalog::remove_token>(change)) {
      return fail(
          errc::unsupported,
          "tokens cannot be changed through IceGrid's interface; apply this change through an agent, with --agent");
    }
    try {
      std::string old_proxy = replaced_proxy(change);
      std::visit(
          overloaded{
              [&](const catalog::add_object& entry) { admin_->addObjectWithType(proxy_of(entry.proxy), entry.type); },
              [&](const catalog::update_object& entry) { admin_->updateObject(proxy_of(entry.proxy)); },
              [&](const catalog::remove_object& entry) { admin_->removeObject(entry.id); },
              [&](const catalog::set_adapter& entry) {
                registry()->setReplicatedAdapterDirectProxy(entry.id, entry.replica_group, proxy_of(entry.proxy));
              },
              [&](const catalog::unset_adapter& entry) { registry()->setAdapterDirectProxy(entry.id, nullptr); },
              [&](const catalog::remove_adapter& entry) { admin_->removeAdapter(entry.id); },
              [&](const catalog::add_application& entry) { admin_->addApplication(*entry.descriptor); },
              [&](const catalog::sync_application& entry) { admin_->syncApplication(*entry.descriptor); },
              [&](const catalog::update_application& entry) { admin_->updateApplication(*entry.update); },
              [&](const catalog::remove_application& entry) { admin_->removeApplication(entry.name); },
              // Skip the steps of a rollout. A successful rollout ends with a `sync_application` change, which contains
              // the resulting descriptor.
              [](const catalog::set_rollout&) {}, [](const catalog::record_rollout&) {},
              [](const catalog::remove_rollout&) {},
              // Skip health reports: the new master runs the checks itself.
              [](const catalog::change_services&) {}, [](const catalog::put_token&) {},
              [](const catalog::remove_token&) {}},
          change);
      return old_proxy;
    } catch (const IceGrid::DeploymentException& exception) {
      return fail(errc::conflict, "{}", exception.reason);
    } catch (const Ice::Exception&) {
      return fail(errc::conflict, "{}", muster::ice::to_text(std::current_exception()));
    }
  }

 private:
  [[nodiscard]] std::shared_ptr<Ice::LocatorRegistryPrx> registry() const {
    return Ice::uncheckedCast<Ice::LocatorRegistryPrx>(connect_or_throw({registry_, reapply_timeout}));
  }

  [[nodiscard]] std::string replaced_proxy(const catalog::change& change) const {
    return std::visit(
        overloaded{
            [&](const catalog::update_object& entry) {
              return replaced_object_proxy(proxy_of(entry.proxy)->ice_getIdentity(), proxy_of(entry.proxy));
            },
            [&](const catalog::remove_object& entry) { return replaced_object_proxy(entry.id, nullptr); },
            [&](const catalog::set_adapter& entry) { return replaced_adapter_proxy(entry.id, proxy_of(entry.proxy)); },
            [&](const catalog::unset_adapter& entry) { return replaced_adapter_proxy(entry.id, nullptr); },
            [&](const catalog::remove_adapter& entry) { return replaced_adapter_proxy(entry.id, nullptr); },
            [](const auto&) { return std::string{}; }},
        change);
  }

  [[nodiscard]] std::string replaced_object_proxy(const Ice::Identity& id,
                                                  const std::shared_ptr<Ice::ObjectPrx>& replacement) const {
    try {
      const auto existing = admin_->getObjectInfo(id).proxy;
      return Ice::targetEqualTo(existing, replacement) ? std::string{} : existing->ice_toString();
    } catch (const IceGrid::ObjectNotRegisteredException&) {
      return {};
    }
  }

  [[nodiscard]] std::string replaced_adapter_proxy(const std::string& id,
                                                   const std::shared_ptr<Ice::ObjectPrx>& replacement) const {
    try {
      for (const auto& info : admin_->getAdapterInfo(id)) {
        if (info.id == id && info.proxy && !Ice::targetEqualTo(info.proxy, replacement)) {
          return info.proxy->ice_toString();
        }
      }
    } catch (const IceGrid::AdapterNotExistException&) {
      // The adapter is not registered, so there is no previous proxy to return.
    }
    return {};
  }

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> proxy_of(const catalog::encoded_proxy& encoded) const {
    const auto proxy = muster::ice::to_proxy(communicator_, encoded.content());
    return proxy ? *proxy : nullptr;
  }

  const Ice::CommunicatorPtr communicator_;
  const std::shared_ptr<IceGrid::AdminPrx> admin_;
  const std::shared_ptr<Ice::LocatorRegistryPrx> registry_;
};

}  // namespace

result<std::size_t> reapply(std::span<const catalog::change> changes, const config::property_map& properties,
                            const std::function<void(std::size_t, const result<std::string>&)>& report) {
  auto new_communicator =
      muster::ice::make_client_communicator(properties, config::value_of(properties, "Ice.Default.Locator"));
  if (!new_communicator) return fail(std::move(new_communicator).error());
  const Ice::CommunicatorHolder holder{*std::move(new_communicator)};
  const auto& communicator = holder.communicator();
  const auto client = admin_client::log_in(communicator, admin_client::purpose::for_writing);
  if (!client) return fail(client.error());
  try {
    const auto locator =
        Ice::uncheckedCast<Ice::LocatorPrx>(connect_or_throw({communicator->getDefaultLocator(), reapply_timeout}));
    const change_applier applier{communicator, client->proxy(), locator->getRegistry()};
    std::size_t applied_count = 0;
    for (std::size_t index = 0; index < changes.size(); ++index) {
      const auto outcome = applier.apply(changes[index]);
      if (outcome) ++applied_count;
      report(index, outcome);
    }
    return applied_count;
  } catch (const Ice::Exception&) {
    return fail(errc::unavailable, "the master cannot be reached: {}",
                explain_unreachable(std::current_exception()).message);
  }
}

}  // namespace muster::grid::ice
