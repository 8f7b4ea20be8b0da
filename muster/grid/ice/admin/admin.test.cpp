// `IceGrid::Admin` over a real connection: objects, adapters and registries. The instance name is "T".

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <future>

#include "muster/grid/ice/admin/administration.test.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"

namespace muster::grid::ice {
namespace {

using IceGrid::DeploymentException;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class admin : public ::testing::Test {
 protected:
  std::shared_ptr<Ice::ObjectPrx> proxy(const std::string& text) const { return joe_.proxy(text); }
  std::string text(const std::shared_ptr<Ice::ObjectPrx>& proxy) const { return joe_.text(proxy); }

  std::vector<std::string> list_objects(const std::string& expression) const {
    std::vector<std::string> names;
    for (const auto& info : admin_->getAllObjectInfos(expression)) {
      names.push_back(Ice::identityToString(info.proxy->ice_getIdentity()));
    }
    return names;
  }

  administered_replica master_;
  administrator joe_{master_};
  std::shared_ptr<IceGrid::AdminPrx> admin_{joe_.admin()};
};

/// A socket that accepts connections and never answers.
class silent_listener {
 public:
  silent_listener() : socket_{::socket(AF_INET, SOCK_STREAM, 0)} {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    if (::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size) != 0 || ::listen(socket_, 16) != 0 ||
        ::getsockname(socket_, reinterpret_cast<sockaddr*>(&address), &size) != 0) {
      throw std::runtime_error{"cannot listen on a loopback socket"};
    }
    port_ = ntohs(address.sin_port);
  }
  silent_listener(const silent_listener&) = delete;
  silent_listener& operator=(const silent_listener&) = delete;
  ~silent_listener() { ::close(socket_); }

  [[nodiscard]] std::string endpoint() const { return "tcp -h 127.0.0.1 -p " + std::to_string(port_); }

 private:
  int socket_;
  int port_{};
};

TEST_F(admin, adds_updates_and_removes_objects) {
  admin_->addObjectWithType(proxy("one -f facet -o -e 1.0:tcp -h 127.0.0.1 -p 1 -t 5000"), "::T");
  auto info = admin_->getObjectInfo({"one", ""});
  EXPECT_EQ(text(info.proxy), "one -f facet -o -e 1.0:tcp -h 127.0.0.1 -p 1 -t 5000");
  EXPECT_EQ(info.type, "::T");
  EXPECT_THROW(admin_->addObjectWithType(proxy("one:tcp -h 127.0.0.1 -p 2"), "::Other"),
               IceGrid::ObjectExistsException);
  admin_->updateObject(proxy("one@Adapter"));
  info = admin_->getObjectInfo({"one", ""});
  EXPECT_EQ(text(info.proxy), "one -t -e 1.1 @ Adapter");
  EXPECT_EQ(info.type, "::T") << "an update keeps the type";
  admin_->removeObject({"one", ""});
  EXPECT_THROW((void)admin_->getObjectInfo({"one", ""}), IceGrid::ObjectNotRegisteredException);
  EXPECT_THROW(admin_->removeObject({"one", ""}), IceGrid::ObjectNotRegisteredException);
  EXPECT_THROW(admin_->removeObject({"", ""}), IceGrid::ObjectNotRegisteredException);
  EXPECT_THROW(admin_->updateObject(proxy("one@Adapter")), IceGrid::ObjectNotRegisteredException);
}

TEST_F(admin, accepts_objects_without_a_type_and_with_unusual_names) {
  for (const auto& name : {std::string(3000, 'L'), std::string{"a b/c@d\"'"}, std::string{"\xc3\xa9\n"}}) {
    const Ice::Identity id{name, "some category"};
    admin_->addObjectWithType(proxy("x:tcp -h 127.0.0.1 -p 1")->ice_identity(id), "");
    EXPECT_EQ(admin_->getObjectInfo(id).proxy->ice_getIdentity(), id);
  }
  EXPECT_EQ(admin_->getObjectInfosByType("").size(), 3U);
}

TEST_F(admin, refuses_null_proxies_and_reserved_names) {
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->addObject(nullptr); }), "proxy is null");
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->addObjectWithType(nullptr, "::T"); }), "proxy is null");
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->updateObject(nullptr); }), "proxy is null");
  const auto reserved = proxy("T/foo:tcp -h 127.0.0.1 -p 1");
  const std::string suffix =
      " object `T/foo' is not allowed:\nobjects with identity category `T' are managed by IceGrid";
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->addObject(reserved); }), "adding" + suffix);
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->addObjectWithType(reserved, "::T"); }), "adding" + suffix);
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->updateObject(reserved); }), "updating" + suffix);
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->removeObject({"foo", "T"}); }), "removing" + suffix);
}

TEST_F(admin, lists_objects_in_the_order_of_icegrid) {
  EXPECT_THAT(list_objects("*"),
              ElementsAre("T/Query", "T/Locator", "T/Registry", "T/LocatorRegistry", "T/InternalRegistry-Master"));
  for (const auto* name : {"zz", "b", "a", "cat/a", "aaa"}) {
    admin_->addObjectWithType(proxy(std::string{name} + ":tcp -h 127.0.0.1 -p 1"), "::T");
  }
  EXPECT_THAT(list_objects("a*"), ElementsAre("a", "aaa"));
  EXPECT_THAT(list_objects("cat/*"), ElementsAre("cat/a"));
  EXPECT_THAT(list_objects("b"), ElementsAre("b"));
  EXPECT_EQ(list_objects("").size(), 10U);
  EXPECT_EQ(admin_->getObjectInfosByType("::T").size(), 5U);
  EXPECT_EQ(admin_->getObjectInfosByType("::IceGrid::Query").size(), 1U);
  EXPECT_TRUE(admin_->getObjectInfosByType("::Nothing").empty());
}

TEST_F(admin, asks_an_object_for_its_type) {
  class typed_object final : public Ice::Object {
    std::string ice_id(const Ice::Current&) const override { return "::Demo::Typed"; }
  };
  const Ice::CommunicatorHolder server{Ice::InitializationData{}};
  const auto adapter = server->createObjectAdapterWithEndpoints("Hello", "tcp -h 127.0.0.1");
  adapter->activate();
  const auto object = adapter->add(std::make_shared<typed_object>(), {"typed", ""});
  admin_->addObject(proxy(server->proxyToString(object)));
  EXPECT_EQ(admin_->getObjectInfo({"typed", ""}).type, "::Demo::Typed");
  admin_->addObject(
      proxy(server->proxyToString(adapter->add(std::make_shared<typed_object>(), {"oneway", ""})))->ice_oneway());
  EXPECT_EQ(text(admin_->getObjectInfo({"oneway", ""}).proxy).substr(0, 9), "oneway -o")
      << "the proxy is stored as it was given";
}

TEST_F(admin, explains_why_it_could_not_get_an_objects_type) {
  const auto reason = reason_of<DeploymentException>([&] { admin_->addObject(proxy("gone:tcp -h 127.0.0.1 -p 1")); });
  EXPECT_THAT(reason,
              HasSubstr("failed to invoke ice_id() on proxy `gone -t -e 1.1:tcp -h 127.0.0.1 -p 1 -t 60000':\n"));
  EXPECT_THAT(reason, HasSubstr("ConnectionRefusedException"));
  EXPECT_THAT(reason_of<DeploymentException>([&] { admin_->addObject(proxy("nobody")); }),
              HasSubstr("NotRegisteredException"));
  EXPECT_THAT(reason_of<DeploymentException>([&] { admin_->addObject(proxy("nobody@nowhere")); }),
              HasSubstr("NotRegisteredException"));
  EXPECT_THROW((void)admin_->getObjectInfo({"gone", ""}), IceGrid::ObjectNotRegisteredException);
}

TEST(admin_asking_a_silent_object_for_its_type, gives_up_in_time_and_serves_others_meanwhile) {
  administered_replica master{open_access_properties({{"Muster.Registry.ProbeTimeout", "2000"}})};
  const administrator joe{master};
  const auto admin = joe.admin();
  const silent_listener listener;
  std::vector<std::future<void>> pending;
  const auto start_time = std::chrono::steady_clock::now();
  for (int i = 0; i < 20; ++i) {
    pending.push_back(admin->addObjectAsync(joe.proxy("o" + std::to_string(i) + ":" + listener.endpoint())));
  }
  admin->addObjectWithType(joe.proxy("quick:tcp -h 127.0.0.1 -p 1"), "::T");
  EXPECT_EQ(admin->getObjectInfo({"quick", ""}).type, "::T");
  for (auto& answer : pending) {
    EXPECT_THAT(reason_of<DeploymentException>([&] { answer.get(); }), HasSubstr("Timeout"));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - start_time, std::chrono::seconds{10});
}

TEST(admin_asking_a_silent_object_for_its_type, does_not_delay_the_end_of_the_replica) {
  administered_replica master{open_access_properties({{"Muster.Registry.ProbeTimeout", "3600000"}})};
  const administrator joe{master};
  const auto admin = joe.admin();
  const silent_listener listener;
  auto pending = admin->addObjectAsync(joe.proxy("o:" + listener.endpoint()));
  EXPECT_NO_THROW(admin->ice_ping());
  const auto start_time = std::chrono::steady_clock::now();
  master.replica.stop();
  EXPECT_LT(std::chrono::steady_clock::now() - start_time, std::chrono::seconds{10});
  EXPECT_ANY_THROW(pending.get());
}

TEST(admin_of_a_large_catalog, sends_lists_larger_than_its_own_message_size_limit) {
  administered_replica master{open_access_properties({{"Ice.MessageSizeMax", "16"}})};
  const administrator joe{master};
  const auto admin = joe.admin();
  for (int i = 0; i < 400; ++i) {
    const auto name = "object-with-a-name-" + std::to_string(i);
    master.replica.propose(catalog::add_object{"::T", to_encoded(joe.proxy(name + ":tcp -h 127.0.0.1 -p 1"))}).value();
  }
  for (int i = 0; i < 200; ++i) {
    const auto name = std::string(100, 'a') + std::to_string(i);
    master.replica.propose(catalog::set_adapter{name, "group", to_encoded(joe.proxy("dummy:tcp -h 127.0.0.1 -p 1"))})
        .value();
  }
  EXPECT_EQ(admin->getAllObjectInfos("object*").size(), 400U);
  EXPECT_EQ(admin->getObjectInfosByType("::T").size(), 400U);
  EXPECT_EQ(admin->getAllAdapterIds().size(), 201U);  // the adapters and their replica group
  EXPECT_EQ(admin->getAdapterInfo("group").size(), 200U);
  const auto query = Ice::uncheckedCast<IceGrid::QueryPrx>(joe.proxy(master.replica.client_proxy("T/Query")));
  EXPECT_EQ(query->findAllObjectsByType("::T").size(), 400U);
  EXPECT_EQ(admin->getAllObjectInfos("object-with-a-name-1*").size(), 111U);  // 1, 10-19 and 100-199
}

TEST(admin_with_traces, logs_requests_and_changes_with_their_user) {
  administered_replica master{
      open_access_properties({{"IceGrid.Registry.Trace.Admin", "1"}, {"IceGrid.Registry.Trace.Object", "1"}})};
  const administrator joe{master};
  joe.admin()->addObjectWithType(joe.proxy("traced:tcp -h 127.0.0.1 -p 1"), "::T");
  EXPECT_TRUE(master.replica.log.wait_for("admin_request", "user=joe", "operation=addObjectWithType"));
  EXPECT_TRUE(master.replica.log.wait_for("changed", "user=joe", "traced"));
}

TEST_F(admin, lists_and_removes_adapters) {
  const auto set_adapter = [&](const std::string& id, const std::string& group, const std::string& endpoint) {
    master_.replica.propose(catalog::set_adapter{id, group, to_encoded(proxy("dummy:" + endpoint))}).value();
  };
  set_adapter("A", "", "tcp -h 127.0.0.1 -p 1");
  set_adapter("G2", "G", "tcp -h 127.0.0.1 -p 2");
  set_adapter("G1", "G", "tcp -h 127.0.0.1 -p 3");
  EXPECT_THAT(admin_->getAllAdapterIds(), ElementsAre("A", "G1", "G2", "G"));
  const auto single = admin_->getAdapterInfo("A");
  ASSERT_EQ(single.size(), 1U);
  EXPECT_EQ(text(single[0].proxy), "dummy -t -e 1.1:tcp -h 127.0.0.1 -p 1 -t 60000");
  EXPECT_EQ(single[0].replicaGroupId, "");
  const auto group = admin_->getAdapterInfo("G");
  ASSERT_EQ(group.size(), 2U);
  EXPECT_EQ(group[0].id, "G1");
  EXPECT_EQ(group[0].replicaGroupId, "G");

  admin_->removeAdapter("A");
  EXPECT_THROW((void)admin_->getAdapterInfo("A"), IceGrid::AdapterNotExistException);
  EXPECT_THROW(admin_->removeAdapter("A"), IceGrid::AdapterNotExistException);
  EXPECT_THROW(admin_->removeAdapter(""), IceGrid::AdapterNotExistException);
  EXPECT_THROW((void)admin_->getAdapterInfo(""), IceGrid::AdapterNotExistException);
  admin_->removeAdapter("G");
  EXPECT_THAT(admin_->getAllAdapterIds(), ElementsAre("G1", "G2"));
}

TEST_F(admin, lists_and_shuts_down_registries) {
  EXPECT_THAT(admin_->getAllRegistryNames(), ElementsAre("Master"));
  EXPECT_TRUE(admin_->pingRegistry("Master"));
  EXPECT_EQ(admin_->getRegistryInfo("Master").name, "Master");
  EXPECT_EQ(admin_->getRegistryInfo("Master").hostname, "test-host");
  EXPECT_THROW((void)admin_->pingRegistry("zz"), IceGrid::RegistryNotExistException);
  EXPECT_THROW((void)admin_->getRegistryInfo("zz"), IceGrid::RegistryNotExistException);
  EXPECT_THROW((void)admin_->getRegistryAdmin("zz"), IceGrid::RegistryNotExistException);
  EXPECT_THROW(admin_->shutdownRegistry("zz"), IceGrid::RegistryNotExistException);
  EXPECT_TRUE(admin_->getSliceChecksums().empty());
  EXPECT_NO_THROW(admin_->shutdownRegistry("Master"));
  // Where a real replica would end its process, the test replica logs "must_end".
  EXPECT_TRUE(master_.replica.log.wait_for("must_end"));
}

TEST_F(admin, shuts_down_the_replica_that_gets_the_request) {
  EXPECT_NO_THROW(admin_->shutdown());
  EXPECT_TRUE(master_.replica.log.wait_for("must_end"));
}

TEST(admin_of_a_slave, refuses_changes_and_describes_itself) {
  auto content = std::make_shared<tests::store_content>();
  {
    administered_replica master{open_access_properties(), content};
    const administrator joe{master};
    joe.admin()->addObjectWithType(joe.proxy("kept:tcp -h 127.0.0.1 -p 1"), "::T");
  }
  administered_replica slave{open_access_properties({{"IceGrid.Registry.ReplicaName", "S1"},
                                                     {"Ice.Default.Locator", "T/Locator:tcp -h 127.0.0.1 -p 1"}}),
                             content};
  const administrator joe{slave, "T/Registry-S1"};
  EXPECT_THROW(joe.proxy(slave.replica.client_proxy("T/Registry"))->ice_ping(), Ice::ObjectNotExistException);
  EXPECT_THAT(reason_of<IceGrid::PermissionDeniedException>([&] { (void)joe.registry()->createSession("joe", ""); }),
              HasSubstr("client session creation is only allowed with the master registry"));
  const auto session = joe.session();
  EXPECT_EQ(session->getReplicaName(), "S1");
  EXPECT_NO_THROW(session->startUpdate());
  EXPECT_NO_THROW(session->finishUpdate());
  const auto admin = session->getAdmin();
  EXPECT_EQ(admin->getObjectInfo({"kept", ""}).type, "::T");
  EXPECT_THAT(admin->getAllRegistryNames(), ::testing::Contains("S1"));
  EXPECT_TRUE(admin->pingRegistry("S1"));
  EXPECT_EQ(admin->getRegistryInfo("S1").hostname, "test-host");

  const auto object = joe.proxy("new:tcp -h 127.0.0.1 -p 1");
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  const std::vector<std::function<void()>> changes{
      [&] { admin->addObject(object); },
      [&] { admin->addObjectWithType(object, "::T"); },
      [&] { admin->updateObject(object); },
      [&] {
        admin->removeObject({"kept", ""});
      },
      [&] { admin->removeAdapter("A"); },
      [&] { admin->addApplication(application); },
      [&] { admin->syncApplication(application); },
      [&] { admin->updateApplication(update); },
      [&] { admin->removeApplication("app"); },
      [&] { admin->instantiateServer("app", "node", {}); },
  };
  for (const auto& change : changes) {
    const auto reason = reason_of<DeploymentException>(change);
    EXPECT_THAT(reason, HasSubstr("this operation is not allowed on a slave or read-only master registry"));
    EXPECT_THAT(reason, HasSubstr("S1"));
  }
  EXPECT_NO_THROW(admin->shutdownRegistry("S1"));
  EXPECT_TRUE(slave.replica.log.wait_for("must_end"));
}

}  // namespace
}  // namespace muster::grid::ice
