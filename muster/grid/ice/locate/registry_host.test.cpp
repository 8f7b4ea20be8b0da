// Tests a replica as its clients see it, over real connections. The tests call its `Locator`, `Query` and
// `LocatorRegistry` objects through ordinary Ice proxies.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <future>
#include <utility>

#include <IceGrid/Registry.h>

#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "tests/support/running_replica.hpp"

namespace muster::grid::ice {
namespace {

using ::testing::HasSubstr;
using tests::running_replica;

std::shared_ptr<IceGrid::ApplicationDescriptor> application_with_group(const std::string& group) {
  auto application = std::make_shared<IceGrid::ApplicationDescriptor>();
  application->name = "app";
  IceGrid::ReplicaGroupDescriptor descriptor;
  descriptor.id = group;
  descriptor.loadBalancing = std::make_shared<IceGrid::RandomLoadBalancingPolicy>(/*nReplicas=*/"0");
  application->replicaGroups.push_back(descriptor);
  return application;
}

/// A running replica, and a client with a communicator of its own. The "T" in identities such as "T/Locator" is the
/// replica's IceGrid.InstanceName.
class registry_host : public ::testing::Test {
 protected:
  static Ice::InitializationData with_locator(const std::string& locator) {
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties();
    if (!locator.empty()) init_data.properties->setProperty("Ice.Default.Locator", locator);
    return init_data;
  }

  void SetUp() override { replica_.wait_until_ready(); }

  std::shared_ptr<Ice::ObjectPrx> proxy(const std::string& text) { return client_.communicator()->stringToProxy(text); }
  std::string text(const std::shared_ptr<Ice::ObjectPrx>& proxy) {
    return proxy ? client_.communicator()->proxyToString(proxy) : "null";
  }
  catalog::encoded_proxy encoded(const std::string& text) { return to_encoded(proxy(text)); }

  std::shared_ptr<IceGrid::LocatorPrx> locator() {
    return Ice::checkedCast<IceGrid::LocatorPrx>(proxy(replica_.client_proxy("T/Locator")));
  }
  std::shared_ptr<IceGrid::QueryPrx> query() {
    return Ice::checkedCast<IceGrid::QueryPrx>(proxy(replica_.client_proxy("T/Query")));
  }
  std::shared_ptr<Ice::LocatorRegistryPrx> registry() { return locator()->getRegistry(); }

  void add_object(const std::string& proxy_text, const std::string& type) {
    ASSERT_TRUE(replica_.propose(catalog::add_object{type, encoded(proxy_text)}));
  }

  /// Sends both registrations while the replica's strand is blocked, so that the replica handles both before it commits
  /// either.
  void register_both_before_commit(registry::adapter_registration first, registry::adapter_registration second) {
    std::promise<void> both_queued;
    std::array<std::promise<bool>, 2> done;
    // `describe` runs its callback on the strand, so waiting in the callback blocks the strand.
    replica_.runtime().describe([&](const replication::status&) { both_queued.get_future().wait(); });
    const auto report_to = [&](std::size_t index) {
      return [&done, index](const registry::registration_outcome& outcome) {
        done.at(index).set_value(outcome.has_value());
      };
    };
    replica_.runtime().registrations().register_adapter(std::move(first), report_to(0));
    replica_.runtime().registrations().register_adapter(std::move(second), report_to(1));
    both_queued.set_value();
    for (auto& outcome : done) EXPECT_TRUE(outcome.get_future().get());
  }

  running_replica replica_;
  Ice::CommunicatorHolder client_{with_locator(/*locator=*/"")};
};

TEST_F(registry_host, returns_an_object_exactly_as_it_was_registered) {
  for (const std::string registered : {"direct -f facet -o -e 1.0:tcp -h 127.0.0.1 -p 1 -t 5000",
                                       "cat/indirect -t -e 1.1 @ Adapter", "bare -t -e 1.1"}) {
    add_object(registered, "::T");
    const auto id = proxy(registered)->ice_getIdentity();
    EXPECT_EQ(text(locator()->findObjectById(id)), text(proxy(registered)));
    EXPECT_EQ(text(query()->findObjectById(id)), text(proxy(registered)));
  }
  EXPECT_EQ(replica_.metrics.locates[daemon::metrics::locate_kind::object][daemon::metrics::locate_outcome::found].value(), 3U);
}

TEST_F(registry_host, throws_for_unknown_names_in_the_locator_but_returns_null_in_the_query) {
  EXPECT_THROW((void)locator()->findObjectById({"nobody", ""}), Ice::ObjectNotFoundException);
  EXPECT_THROW((void)locator()->findObjectById({"", ""}), Ice::ObjectNotFoundException);
  EXPECT_THROW((void)locator()->findAdapterById("nobody"), Ice::AdapterNotFoundException);
  EXPECT_THROW((void)locator()->findAdapterById(""), Ice::AdapterNotFoundException);
  EXPECT_EQ(query()->findObjectById({"nobody", ""}), nullptr);
}

TEST_F(registry_host, registers_and_unregisters_an_adapter) {
  registry()->setAdapterDirectProxy("A", proxy("dummy:tcp -h 127.0.0.1 -p 1"));
  EXPECT_EQ(text(locator()->findAdapterById("A")), "dummy -t -e 1.1:tcp -h 127.0.0.1 -p 1 -t 60000");
  registry()->setAdapterDirectProxy("A", proxy("dummy:tcp -h 127.0.0.1 -p 2"));
  EXPECT_EQ(text(locator()->findAdapterById("A")), "dummy -t -e 1.1:tcp -h 127.0.0.1 -p 2 -t 60000");
  registry()->setAdapterDirectProxy("A", nullptr);
  EXPECT_THROW((void)locator()->findAdapterById("A"), Ice::AdapterNotFoundException);
}

TEST_F(registry_host, keeps_an_adapter_that_is_registered_again_while_it_is_being_unregistered) {
  const auto adapter = encoded("dummy:tcp -h 127.0.0.1 -p 1");
  ASSERT_TRUE(replica_.propose(catalog::set_adapter{"A", "", adapter}));
  register_both_before_commit({"A", "", /*proxy=*/{}}, {"A", "", adapter});
  EXPECT_EQ(text(locator()->findAdapterById("A")), "dummy -t -e 1.1:tcp -h 127.0.0.1 -p 1 -t 60000");
}

TEST_F(registry_host, commits_nothing_for_an_unchanged_registration_even_while_another_change_is_queued) {
  const auto adapter = encoded("dummy:tcp -h 127.0.0.1 -p 1");
  const auto before = replica_.propose(catalog::set_adapter{"A", "", adapter});
  register_both_before_commit({"B", "", adapter}, {"A", "", adapter});
  const auto after = replica_.propose(catalog::set_adapter{"C", "", adapter});
  ASSERT_TRUE(before && after);
  EXPECT_EQ(after->value(), before->value() + 2) << "one for B, one for C";
}

TEST_F(registry_host, merges_the_endpoints_of_a_dynamic_group) {
  registry()->setReplicatedAdapterDirectProxy("A2", "G", proxy("dummy:tcp -h 127.0.0.1 -p 2"));
  registry()->setReplicatedAdapterDirectProxy("A1", "G", proxy("dummy:tcp -h 127.0.0.1 -p 1"));
  EXPECT_EQ(text(locator()->findAdapterById("G")),
            "dummy -t -e 1.1:tcp -h 127.0.0.1 -p 1 -t 60000:tcp -h 127.0.0.1 -p 2 -t 60000");
  EXPECT_EQ(replica_.metrics.locates[daemon::metrics::locate_kind::replica_group][daemon::metrics::locate_outcome::found].value(), 1U);
}

TEST_F(registry_host, lets_a_stock_server_register_and_a_stock_client_resolve_it) {
  const Ice::CommunicatorHolder server{with_locator(replica_.client_proxy("T/Locator"))};
  server->getProperties()->setProperty("Hello.AdapterId", "HelloAdapter");
  server->getProperties()->setProperty("Hello.Endpoints", "tcp -h 127.0.0.1");
  const auto adapter = server->createObjectAdapter("Hello");
  class echo final : public Ice::Blobject {
    bool ice_invoke(std::vector<Ice::Byte> in, std::vector<Ice::Byte>& out, const Ice::Current&) override {
      out = std::move(in);
      return true;
    }
  };
  adapter->add(std::make_shared<echo>(), {"hello", ""});
  adapter->activate();

  const Ice::CommunicatorHolder client{with_locator(replica_.client_proxy("T/Locator"))};
  EXPECT_NO_THROW(client->stringToProxy("hello@HelloAdapter")->ice_ping());
  add_object("hello@HelloAdapter", "::Hello");
  EXPECT_NO_THROW(client->stringToProxy("hello")->ice_ping());
}

TEST_F(registry_host, answers_in_encoding_1_0_if_the_request_uses_it) {
  add_object("old:tcp -h 127.0.0.1 -p 1", "::T");
  const auto proxy_1_0 = locator()->ice_encodingVersion(Ice::Encoding_1_0);
  const auto locator_1_0 = Ice::uncheckedCast<IceGrid::LocatorPrx>(proxy_1_0);
  const auto found = locator_1_0->findObjectById({"old", ""});
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->ice_getEndpoints().size(), 1U);
  EXPECT_THROW((void)locator_1_0->findAdapterById("nobody"), Ice::AdapterNotFoundException);
  EXPECT_TRUE(locator_1_0->ice_isA("::Ice::Locator"));
}

TEST_F(registry_host, answers_ice_ping_and_the_other_built_in_operations_on_its_objects) {
  struct expected_types {
    std::string proxy;
    Ice::StringSeq ids;
    std::string id;
  };
  for (const auto& object_case :
       {expected_types{replica_.client_proxy("T/Locator"),
                       {"::Ice::Locator", "::Ice::Object", "::IceGrid::Locator"},
                       "::IceGrid::Locator"},
        expected_types{replica_.client_proxy("T/Locator-Master"),
                       {"::Ice::Locator", "::Ice::Object", "::IceGrid::Locator"},
                       "::IceGrid::Locator"},
        expected_types{replica_.client_proxy("T/Query"), {"::Ice::Object", "::IceGrid::Query"}, "::IceGrid::Query"},
        expected_types{replica_.client_proxy("Ice/LocatorFinder"),
                       {"::Ice::LocatorFinder", "::Ice::Object"},
                       "::Ice::LocatorFinder"},
        expected_types{replica_.server_proxy("T/LocatorRegistry"),
                       {"::Ice::LocatorRegistry", "::Ice::Object"},
                       "::Ice::LocatorRegistry"}}) {
    const auto object = proxy(object_case.proxy);
    EXPECT_NO_THROW(object->ice_ping()) << object_case.proxy;
    EXPECT_EQ(object->ice_ids(), object_case.ids) << object_case.proxy;
    EXPECT_EQ(object->ice_id(), object_case.id) << object_case.proxy;
    EXPECT_TRUE(object->ice_isA(object_case.ids.front())) << object_case.proxy;
    EXPECT_FALSE(object->ice_isA("::Other")) << object_case.proxy;
    EXPECT_THROW(object->ice_facet("other")->ice_ping(), Ice::FacetNotExistException) << object_case.proxy;
    std::vector<Ice::Byte> out;
    EXPECT_THROW((void)object->ice_invoke("noSuchOperation", Ice::OperationMode::Normal, std::vector<Ice::Byte>{}, out),
                 Ice::OperationNotExistException)
        << object_case.proxy;
  }
}

TEST_F(registry_host, survives_malformed_parameters) {
  const std::vector<Ice::Byte> malformed{9, 0, 0, 0, 1, 1, 255, 255, 255};
  std::vector<Ice::Byte> out;
  for (const auto& [object, operation] :
       {std::pair{replica_.client_proxy("T/Locator"), "findObjectById"},
        std::pair{replica_.client_proxy("T/Locator"), "findAdapterById"},
        std::pair{replica_.client_proxy("T/Query"), "findAllReplicas"},
        std::pair{replica_.server_proxy("T/LocatorRegistry"), "setAdapterDirectProxy"}}) {
    EXPECT_THROW((void)proxy(object)->ice_invoke(operation, Ice::OperationMode::Idempotent, malformed, out),
                 Ice::UnknownLocalException)
        << operation;
    EXPECT_NO_THROW(proxy(object)->ice_ping());
  }
}

TEST_F(registry_host, returns_proxies_for_its_own_objects) {
  EXPECT_EQ(text(locator()->getRegistry()), text(proxy(replica_.server_proxy("T/LocatorRegistry"))));
  EXPECT_EQ(text(locator()->getLocalRegistry()), text(proxy(replica_.client_proxy("T/Registry"))));
  EXPECT_EQ(text(locator()->getLocalQuery()), text(proxy(replica_.client_proxy("T/Query"))));
  const auto finder = Ice::checkedCast<Ice::LocatorFinderPrx>(proxy(replica_.client_proxy("Ice/LocatorFinder")));
  EXPECT_EQ(text(finder->getLocator()), text(proxy(replica_.client_proxy("T/Locator"))));
  EXPECT_EQ(text(locator()->findObjectById({"Query", "T"})), text(proxy(replica_.client_proxy("T/Query"))));
}

TEST_F(registry_host, returns_its_internal_endpoints_through_the_locator_but_not_through_the_query) {
  EXPECT_EQ(text(locator()->findObjectById({"MusterReplica", "T"})),
            text(proxy(replica_.internal_proxy("T/MusterReplica"))));
  EXPECT_THROW((void)locator()->findObjectById({"MusterReplica", "Other"}), Ice::ObjectNotFoundException);
  EXPECT_EQ(query()->findObjectById({"MusterReplica", "T"}), nullptr);
}

TEST_F(registry_host, answers_queries_by_type) {
  EXPECT_EQ(query()->findObjectByType("::T"), nullptr);
  EXPECT_TRUE(query()->findAllObjectsByType("::T").empty());
  add_object("one:tcp -h 127.0.0.1 -p 1", "::T");
  add_object("two:tcp -h 127.0.0.1 -p 1", "::T");
  EXPECT_NE(query()->findObjectByType("::T"), nullptr);
  EXPECT_NE(query()->findObjectByTypeOnLeastLoadedNode("::T", IceGrid::LoadSample::LoadSample5), nullptr);
  EXPECT_EQ(query()->findAllObjectsByType("::T").size(), 2U);

  registry()->setReplicatedAdapterDirectProxy("A1", "G", proxy("dummy:tcp -h 127.0.0.1 -p 1"));
  registry()->setReplicatedAdapterDirectProxy("A2", "G", proxy("dummy:tcp -h 127.0.0.1 -p 2"));
  const auto replicas = query()->findAllReplicas(proxy("some@G"));
  ASSERT_EQ(replicas.size(), 2U);
  EXPECT_EQ(text(replicas[0]), "some -t -e 1.1 @ A1");
  EXPECT_TRUE(query()->findAllReplicas(nullptr).empty());
}

TEST_F(registry_host, refuses_a_change_that_arrives_after_it_has_stopped) {
  std::promise<void> stopped;
  replica_.runtime().stop([&] { stopped.set_value(); });
  stopped.get_future().wait();
  const auto outcome = replica_.propose(catalog::add_object{"::T", encoded("late:tcp -h 127.0.0.1 -p 1")});
  ASSERT_FALSE(outcome);
  EXPECT_THAT(outcome.error().message, HasSubstr("shutting down"));
}

TEST_F(registry_host, refuses_an_empty_adapter_id_and_logs_why) {
  EXPECT_THROW(registry()->setAdapterDirectProxy("", proxy("dummy:tcp -h 127.0.0.1 -p 1")),
               Ice::AdapterNotFoundException);
  EXPECT_TRUE(replica_.log.wait_for("registration_refused", "without an id"));
}

TEST_F(registry_host, keeps_dynamic_adapters_out_of_deployed_groups) {
  catalog::add_application add{"uuid", {0, "tester"}, application_with_group("Deployed")};
  ASSERT_TRUE(replica_.propose(std::move(add)));
  EXPECT_THROW(registry()->setReplicatedAdapterDirectProxy("A", "Deployed", proxy("dummy:tcp -h 127.0.0.1 -p 1")),
               Ice::InvalidReplicaGroupIdException);
  EXPECT_TRUE(replica_.log.wait_for("registration_refused", "Deployed"));
  EXPECT_EQ(locator()->findAdapterById("Deployed"), nullptr);
}

TEST_F(registry_host, refuses_the_process_of_a_server_that_no_application_describes) {
  EXPECT_THROW(registry()->setServerProcessProxy("nobody", nullptr), Ice::ServerNotFoundException);
}

TEST_F(registry_host, refuses_nodes_and_replicas_of_icegrid_with_an_explanation) {
  std::vector<Ice::Byte> out;
  const auto internal = proxy(replica_.internal_proxy("T/InternalRegistry-Master"));
  EXPECT_FALSE(internal->ice_invoke("registerNode", Ice::OperationMode::Normal, std::vector<Ice::Byte>{}, out));
  const std::string reply{out.begin(), out.end()};
  EXPECT_NE(reply.find("::IceGrid::PermissionDeniedException"), std::string::npos);
  EXPECT_NE(reply.find("run 'muster registry' instead of icegridregistry"), std::string::npos);
  EXPECT_NE(reply.find("'muster node' instead of icegridnode"), std::string::npos);
  EXPECT_TRUE(replica_.log.wait_for("stock_peer_refused", "registerNode"));
}

TEST_F(registry_host, refuses_connections_once_it_is_closed) {
  const auto address = replica_.client_proxy("T/Locator");
  proxy(address)->ice_ping();
  replica_.host().close();
  EXPECT_THROW(proxy(address)->ice_connectionId("new")->ice_ping(), Ice::LocalException);
}

TEST(registry_host_without_dynamic_registration, refuses_an_unknown_adapter_and_logs_why) {
  running_replica replica{{{"IceGrid.Registry.DynamicRegistration", "0"}}};
  replica.wait_until_ready();
  const Ice::CommunicatorHolder client{Ice::InitializationData{}};
  const auto registry =
      Ice::checkedCast<Ice::LocatorRegistryPrx>(client->stringToProxy(replica.server_proxy("T/LocatorRegistry")));
  EXPECT_THROW(registry->setAdapterDirectProxy("A", client->stringToProxy("d:tcp -h 127.0.0.1 -p 1")),
               Ice::AdapterNotFoundException);
  EXPECT_TRUE(replica.log.wait_for("registration_refused", "IceGrid.Registry.DynamicRegistration"));
}

TEST(registry_host_that_traces_the_locator, logs_registrations_and_unknown_names) {
  running_replica replica{{{"IceGrid.Registry.Trace.Locator", "2"}}};
  replica.wait_until_ready();
  const Ice::CommunicatorHolder client{Ice::InitializationData{}};
  const auto locator = Ice::checkedCast<Ice::LocatorPrx>(client->stringToProxy(replica.client_proxy("T/Locator")));
  locator->getRegistry()->setReplicatedAdapterDirectProxy("A", "G", client->stringToProxy("d:tcp -h 127.0.0.1 -p 1"));
  EXPECT_TRUE(replica.log.wait_for("adapter_registered", "adapter=A", "replica_group=G"));
  EXPECT_THROW((void)locator->findObjectById({"nobody", "cat"}), Ice::ObjectNotFoundException);
  EXPECT_TRUE(replica.log.wait_for("locate_failed", "cat/nobody"));
  EXPECT_THROW((void)locator->findAdapterById("nowhere"), Ice::AdapterNotFoundException);
  EXPECT_TRUE(replica.log.wait_for("locate_failed", "nowhere"));
}

config::property_map slave_properties() {
  return {{"IceGrid.Registry.ReplicaName", "S1"}, {"Ice.Default.Locator", "T/Locator:tcp -h 127.0.0.1 -p 1"}};
}

TEST(registry_host_of_a_slave, opens_no_client_endpoints_before_it_has_a_copy_of_the_masters_data) {
  running_replica slave{slave_properties()};
  ASSERT_TRUE(slave.log.wait_for("no_master"));
  EXPECT_TRUE(slave.host().endpoints().published.client.is_null());
  EXPECT_FALSE(slave.host().endpoints().published.internal.is_null());
}

TEST(registry_host_of_a_slave, serves_its_copy_without_a_master_and_explains_why_it_refuses_registrations) {
  auto stored_data = std::make_shared<tests::store_content>();
  const Ice::CommunicatorHolder client{Ice::InitializationData{}};
  {
    running_replica master{/*extra_properties=*/{}, /*extra_servants=*/{}, stored_data};
    master.wait_until_ready();
    const auto object = to_encoded(client->stringToProxy("kept:tcp -h 127.0.0.1 -p 1"));
    ASSERT_TRUE(master.propose(catalog::add_object{"::T", object}));
  }
  running_replica slave{slave_properties(), /*extra_servants=*/{}, stored_data};
  slave.wait_until_ready();
  const auto locator = Ice::checkedCast<IceGrid::LocatorPrx>(client->stringToProxy(slave.client_proxy("T/Locator-S1")));
  EXPECT_NE(locator->findObjectById({"kept", ""}), nullptr);
  try {
    Ice::uncheckedCast<Ice::LocatorRegistryPrx>(client->stringToProxy(slave.server_proxy("T/LocatorRegistry")))
        ->setAdapterDirectProxy("A", client->stringToProxy("d:tcp -h 127.0.0.1 -p 1"));
    FAIL() << "a slave without a master registered an adapter";
  } catch (const Ice::UnknownException& exception) {
    EXPECT_NE(exception.unknown.find("S1"), std::string::npos) << exception.unknown;
    EXPECT_NE(exception.unknown.find("master"), std::string::npos) << exception.unknown;
  }
}

}  // namespace
}  // namespace muster::grid::ice
