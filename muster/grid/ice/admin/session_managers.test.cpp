// Calls the session managers as a Glacier2 router does. The managers have endpoints of their own, separate from the
// registry's client endpoints.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <future>

#include <Glacier2/Session.h>

#include "muster/grid/ice/admin/administration.test.hpp"

namespace muster::grid::ice {
namespace {

using Glacier2::CannotCreateSessionException;
using ::testing::HasSubstr;

config::property_map properties_with_managers(const config::property_map& extra = {}) {
  auto properties = open_access_properties({{"IceGrid.Registry.SessionManager.Endpoints", "tcp -h 127.0.0.1"},
                                            {"IceGrid.Registry.AdminSessionManager.Endpoints", "tcp -h 127.0.0.1"}});
  for (const auto& [name, value] : extra) properties[name] = value;
  return properties;
}

/// A fake of the router's `SessionControl`. The test decides when `getSessionTimeout` answers.
class session_control final : public Glacier2::SessionControl {
 public:
  using timeout_reply = std::function<void(int seconds)>;

  void getSessionTimeoutAsync(timeout_reply response, std::function<void(std::exception_ptr)>,
                              const Ice::Current&) override {
    timeout_request.set_value(std::move(response));
  }
  void categoriesAsync(std::function<void(const std::shared_ptr<Glacier2::StringSetPrx>&)> response,
                       std::function<void(std::exception_ptr)>, const Ice::Current&) override {
    response(nullptr);
  }
  void adapterIdsAsync(std::function<void(const std::shared_ptr<Glacier2::StringSetPrx>&)> response,
                       std::function<void(std::exception_ptr)>, const Ice::Current&) override {
    response(nullptr);
  }
  void identitiesAsync(std::function<void(const std::shared_ptr<Glacier2::IdentitySetPrx>&)> response,
                       std::function<void(std::exception_ptr)>, const Ice::Current&) override {
    response(nullptr);
  }
  void destroyAsync(std::function<void()> response, std::function<void(std::exception_ptr)>,
                    const Ice::Current&) override {
    response();
  }

  std::promise<timeout_reply> timeout_request;
};

class session_managers : public ::testing::Test {
 protected:
  template <typename Proxy = Glacier2::SessionManagerPrx>
  std::shared_ptr<Proxy> manager(const std::string& name) {
    const auto& adapter = name.starts_with("Admin") ? master_.admin_session_manager : master_.session_manager;
    const auto direct = adapter->createProxy(Ice::stringToIdentity("T/" + name));
    return Ice::checkedCast<Proxy>(router_->stringToProxy(direct->ice_toString()));
  }

  // The verifier timeout also limits how long the registry waits for a router to report its session timeout.
  administered_replica master_{properties_with_managers({{"Muster.Registry.VerifierTimeout", "1000"}})};
  administrator joe_{master_};
  const Ice::CommunicatorHolder router_{Ice::InitializationData{}};
  Ice::ObjectAdapterPtr router_adapter_ = router_->createObjectAdapterWithEndpoints("Router", "tcp -h 127.0.0.1");
  std::shared_ptr<session_control> control_ = std::make_shared<session_control>();
  std::shared_ptr<Glacier2::SessionControlPrx> control_proxy_ =
      Ice::uncheckedCast<Glacier2::SessionControlPrx>(router_adapter_->addWithUUID(control_));
};

TEST_F(session_managers, are_registered_and_answer) {
  const auto admin = joe_.admin();
  EXPECT_EQ(admin->getObjectInfo({"SessionManager", "T"}).type, "::Glacier2::SessionManager");
  EXPECT_EQ(admin->getObjectInfo({"SSLSessionManager", "T"}).type, "::Glacier2::SSLSessionManager");
  EXPECT_EQ(admin->getObjectInfo({"AdminSessionManager", "T"}).type, "::Glacier2::SessionManager");
  EXPECT_EQ(admin->getObjectInfo({"AdminSSLSessionManager", "T"}).type, "::Glacier2::SSLSessionManager");
  EXPECT_NE(manager("SessionManager"), nullptr);
  EXPECT_NE(manager("AdminSessionManager"), nullptr);
  EXPECT_NE(manager<Glacier2::SSLSessionManagerPrx>("SSLSessionManager"), nullptr);
  EXPECT_NE(manager<Glacier2::SSLSessionManagerPrx>("AdminSSLSessionManager"), nullptr);
}

TEST_F(session_managers, make_sessions_even_if_the_router_passes_no_session_control) {
  const auto session =
      Ice::checkedCast<IceGrid::AdminSessionPrx>(manager("AdminSessionManager")->create("joe", /*control=*/nullptr));
  ASSERT_NE(session, nullptr);
  const auto admin = session->getAdmin();
  const auto expected = master_.admin_session_manager->createProxy(admin->ice_getIdentity())->ice_toString();
  EXPECT_EQ(admin->ice_toString(), expected) << "the managers' endpoints, not the clients'";
  EXPECT_EQ(session->getAdminCallbackTemplate(), nullptr);
  EXPECT_NO_THROW(admin->ice_connectionId("second")->ice_ping()) << "the router may use any of its connections";
  session->destroy();
  EXPECT_THROW(session->ice_ping(), Ice::ObjectNotExistException);
  EXPECT_THROW(admin->ice_ping(), Ice::ObjectNotExistException);
  EXPECT_NE(Ice::checkedCast<IceGrid::SessionPrx>(manager("SessionManager")->create("joe", /*control=*/nullptr)),
            nullptr);
}

TEST_F(session_managers, serve_others_while_they_wait_for_a_router) {
  router_adapter_->activate();
  auto pending = manager("AdminSessionManager")->createAsync("slow", control_proxy_);
  auto timeout_responder = control_->timeout_request.get_future();
  ASSERT_EQ(timeout_responder.wait_for(std::chrono::seconds{20}), std::future_status::ready);
  const auto other = manager("AdminSessionManager")->create("quick", /*control=*/nullptr);
  EXPECT_NO_THROW(other->destroy());
  EXPECT_NO_THROW(joe_.session()->destroy());
  timeout_responder.get()(/*seconds=*/0);
  const auto session = pending.get();
  ASSERT_NE(session, nullptr);
  EXPECT_NO_THROW(session->ice_ping());
  EXPECT_NO_THROW(session->destroy());
}

TEST_F(session_managers, end_a_session_that_its_router_has_forgotten) {
  router_adapter_->activate();
  auto pending = manager("SessionManager")->createAsync("brief", control_proxy_);
  control_->timeout_request.get_future().get()(/*seconds=*/1);
  const auto session = pending.get();
  router_adapter_->remove(control_proxy_->ice_getIdentity());
  EXPECT_TRUE(master_.replica.log.wait_for("session_ended", "kind=client", "user=brief"));
  EXPECT_THROW(session->ice_ping(), Ice::ObjectNotExistException);
}

TEST_F(session_managers, refuse_a_session_if_the_router_does_not_answer) {
  // This test does not activate `router_adapter_`, so the adapter dispatches no requests.
  EXPECT_THAT(reason_of<CannotCreateSessionException>(
                  [&] { (void)manager("AdminSessionManager")->create("joe", control_proxy_); }),
              HasSubstr("Timeout"));
  const auto unreachable_control =
      Ice::uncheckedCast<Glacier2::SessionControlPrx>(router_->stringToProxy("c:tcp -h 127.0.0.1 -p 1"));
  EXPECT_THAT(reason_of<CannotCreateSessionException>(
                  [&] { (void)manager("AdminSessionManager")->create("joe", unreachable_control); }),
              HasSubstr("ConnectionRefused"));
  EXPECT_EQ(master_.replica.metrics.sessions[daemon::metrics::session_kind::admin].value(), 0);
}

TEST_F(session_managers, refuse_a_certificate_that_cannot_be_read) {
  Glacier2::SSLInfo info;
  info.certs = {"no certificate"};
  const auto ssl_manager = manager<Glacier2::SSLSessionManagerPrx>("AdminSSLSessionManager");
  EXPECT_THAT(reason_of<CannotCreateSessionException>([&] { (void)ssl_manager->create(info, /*control=*/nullptr); }),
              HasSubstr("cannot be read"));
}

TEST(session_managers_of_a_slave, serve_administrators_only) {
  auto content = std::make_shared<tests::store_content>();
  { administered_replica master{open_access_properties(), content}; }  // leaves data for the slave to start with
  administered_replica slave{properties_with_managers({{"IceGrid.Registry.ReplicaName", "S1"},
                                                       {"Ice.Default.Locator", "T/Locator:tcp -h 127.0.0.1 -p 1"}}),
                             content};
  EXPECT_NE(slave.admin_session_manager->find({"AdminSessionManager-S1", "T"}), nullptr);
  EXPECT_NE(slave.admin_session_manager->find({"AdminSSLSessionManager-S1", "T"}), nullptr);
  EXPECT_EQ(slave.session_manager->find({"SessionManager", "T"}), nullptr);
}

}  // namespace
}  // namespace muster::grid::ice
