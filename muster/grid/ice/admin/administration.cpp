#include "muster/grid/ice/admin/administration.hpp"

#include <memory>
#include <string>
#include <utility>

#include "muster/grid/ice/admin/admin_router.hpp"
#include "muster/grid/ice/admin/registry_servant.hpp"
#include "muster/grid/ice/admin/session_host.hpp"
#include "muster/grid/ice/admin/session_managers.hpp"
#include "muster/grid/ice/locate/registry_alias.hpp"

namespace muster::grid::ice {
namespace {

// A servant locator for the objects that exist only while this replica is the master. When such an object no longer
// exists, Ice clients ask the locator again, and so reach the new master.
//
// It reports every request to the `connection_watch`, because even a request for a missing object must keep the
// caller's sessions alive.
class master_objects final : public Ice::ServantLocator {
 public:
  using servants = std::map<std::string, std::shared_ptr<Ice::Object>>;

  master_objects(std::shared_ptr<session_host> host, servants by_name)
      : host_{std::move(host)}, by_name_{std::move(by_name)} {}

  std::shared_ptr<Ice::Object> locate(const Ice::Current& current, std::shared_ptr<void>& /*cookie*/) override {
    host_->connections()->handle_request(current);
    const auto found = by_name_.find(current.id.name);
    const bool exists = found != by_name_.end() && current.id.category == host_->settings().instance_name &&
                        host_->runtime().current()->role == replication::role::master;
    if (exists && !current.facet.empty()) throw Ice::FacetNotExistException{__FILE__, __LINE__};
    return exists ? found->second : nullptr;
  }
  void finished(const Ice::Current&, const std::shared_ptr<Ice::Object>&, const std::shared_ptr<void>&) override {}
  void deactivate(const std::string& /*category*/) override {}

 private:
  const std::shared_ptr<session_host> host_;
  const servants by_name_;
};

// Wraps the objects that all clients share, such as the locator, so that a request to one of them keeps alive the
// sessions of the connection on which it arrives.
void watch_shared_objects(const servant_context& adapters, const session_host& host) {
  const auto add_keep_alive = [&](const Ice::ObjectAdapterPtr& adapter, const Ice::Identity& id) {
    adapter->add(host.with_keep_alive(adapter->remove(id)), id);
  };
  const auto& instance = adapters.settings.instance_name;
  add_keep_alive(adapters.client, {"Locator", instance});
  add_keep_alive(adapters.client, {"Locator-" + adapters.settings.replica_name, instance});
  add_keep_alive(adapters.client, {"Query", instance});
  add_keep_alive(adapters.client, {"LocatorFinder", "Ice"});
  add_keep_alive(adapters.server, {"LocatorRegistry", instance});
  using registry::process_kind;
  for (const auto kind : {process_kind::server, process_kind::node, process_kind::replica}) {
    const auto category = admin_category(instance, kind);
    adapters.client->addDefaultServant(host.with_keep_alive(adapters.client->removeDefaultServant(category)), category);
  }
}

}  // namespace

std::shared_ptr<session_host> add_administration(const servant_context& adapters,
                                                 std::shared_ptr<registry::administration> administration,
                                                 permissions_verifiers verifiers) {
  auto host = std::make_shared<session_host>(adapters, std::move(administration));
  const auto& settings = adapters.settings;
  const auto& instance = settings.instance_name;
  // The suffix for the names of objects that every replica serves, master or slave, such as `Registry-<replica>`.
  const auto suffix = "-" + settings.replica_name;
  const auto add_for_master = [&](const Ice::ObjectAdapterPtr& adapter, master_objects::servants by_name) {
    adapter->addServantLocator(std::make_shared<master_objects>(host, std::move(by_name)), /*category=*/"");
  };

  const auto login = std::make_shared<registry_servant>(host, std::move(verifiers), adapters.client);
  adapters.client->add(host->with_keep_alive(login), {"Registry" + suffix, instance});
  adapters.client->add(host->with_keep_alive(login), {registry_alias, instance});
  add_for_master(adapters.client, {{"Registry", login}});
  watch_shared_objects(adapters, *host);

  using enum registry::session::session_kind;
  if (const auto& adapter = adapters.session_manager) {
    add_for_master(adapter, {{"SessionManager", std::make_shared<session_manager>(host, client, adapter)},
                             {"SSLSessionManager", std::make_shared<ssl_session_manager>(host, client, adapter)}});
  }
  if (const auto& adapter = adapters.admin_session_manager) {
    const master_objects::servants by_name{
        {"AdminSessionManager", std::make_shared<session_manager>(host, admin, adapter)},
        {"AdminSSLSessionManager", std::make_shared<ssl_session_manager>(host, admin, adapter)}};
    for (const auto& [name, servant] : by_name) adapter->add(servant, {name + suffix, instance});
    add_for_master(adapter, by_name);
  }
  return host;
}

}  // namespace muster::grid::ice
