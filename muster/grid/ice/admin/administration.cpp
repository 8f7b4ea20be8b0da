#include "muster/grid/ice/admin/administration.hpp"

#include <memory>
#include <string>
#include <utility>

#include "muster/grid/ice/admin/admin_router.hpp"
#include "muster/grid/ice/admin/registry_servant.hpp"
#include "muster/grid/ice/admin/session_host.hpp"
#include "muster/grid/ice/admin/session_managers.hpp"

namespace muster::ice {
namespace {

// Even a request for an object that does not exist must keep the caller's sessions alive. This servant locator reports
// such a request to the `connection_watch` and returns no servant, so Ice refuses the request as usual.
class missing_object_watch final : public Ice::ServantLocator {
 public:
  explicit missing_object_watch(std::shared_ptr<connection_watch> watch) : watch_{std::move(watch)} {}

  std::shared_ptr<Ice::Object> locate(const Ice::Current& current, std::shared_ptr<void>& /*cookie*/) override {
    watch_->handle_request(current);
    return nullptr;
  }
  void finished(const Ice::Current&, const std::shared_ptr<Ice::Object>&, const std::shared_ptr<void>&) override {}
  void deactivate(const std::string& /*category*/) override {}

 private:
  const std::shared_ptr<connection_watch> watch_;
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
  adapters.client->addServantLocator(std::make_shared<missing_object_watch>(host.connections()), "");
}

}  // namespace

std::shared_ptr<session_host> add_administration(const servant_context& adapters,
                                                 std::shared_ptr<registry::administration> administration,
                                                 permissions_verifiers verifiers) {
  auto host = std::make_shared<session_host>(adapters, std::move(administration));
  const auto& settings = adapters.settings;
  const auto& instance = settings.instance_name;
  // The names of a slave's objects end with the replica's name.
  const auto suffix = settings.is_master() ? std::string{} : "-" + settings.replica_name;

  adapters.client->add(
      host->with_keep_alive(std::make_shared<registry_servant>(host, std::move(verifiers), adapters.client)),
      {"Registry" + suffix, instance});
  watch_shared_objects(adapters, *host);
  if (adapters.session_manager && settings.is_master()) {
    const auto& adapter = adapters.session_manager;
    adapter->add(std::make_shared<session_manager>(host, session::session_kind::client, adapter),
                 {"SessionManager", instance});
    adapter->add(std::make_shared<ssl_session_manager>(host, session::session_kind::client, adapter),
                 {"SSLSessionManager", instance});
  }
  if (adapters.admin_session_manager) {
    const auto& adapter = adapters.admin_session_manager;
    adapter->add(std::make_shared<session_manager>(host, session::session_kind::admin, adapter),
                 {"AdminSessionManager" + suffix, instance});
    adapter->add(std::make_shared<ssl_session_manager>(host, session::session_kind::admin, adapter),
                 {"AdminSSLSessionManager" + suffix, instance});
  }
  return host;
}

}  // namespace muster::ice
