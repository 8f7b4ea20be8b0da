// Tests the locate requests and registrations for which a registry replica must ask a node daemon. Clients use real
// connections, and the test plays the node. "T" is the registry's instance name.

#include <gtest/gtest.h>

#include <future>
#include <mutex>
#include <vector>

#include "muster/grid/locator/test_views.hpp"
#include "tests/support/eventually.hpp"
#include "tests/support/running_replica.hpp"

namespace muster::grid::ice {
namespace {

class request_recorder final : public registry::node_transport {
 public:
  void send(node::protocol::link_id /*link*/, const node::protocol::to_node& message) override {
    const std::lock_guard lock{mutex_};
    if (const auto* request = std::get_if<node::protocol::request>(&message)) requests_.push_back(*request);
  }
  void close(node::protocol::link_id /*link*/) override {}

  /// Waits for the first request.
  node::protocol::request wait_for_first() {
    EXPECT_TRUE(tests::eventually([this] {
      const std::lock_guard lock{mutex_};
      return !requests_.empty();
    }));
    const std::lock_guard lock{mutex_};
    return requests_.at(0);
  }

 private:
  std::mutex mutex_;
  std::vector<node::protocol::request> requests_;
};

/// A replica whose node "n" has an inactive server with the adapter "A".
struct replica_with_node {
  replica_with_node() {
    replica.wait_until_ready();
    replica.runtime().nodes().attach(requests);
    const auto application = locator::testing::application("app", /*group=*/"", /*policy=*/nullptr, {{.adapter = "A"}});
    EXPECT_TRUE(replica.propose(
        catalog::add_application{"id", {}, std::make_shared<const IceGrid::ApplicationDescriptor>(application)}));
    send_as_node(node::protocol::hello{.facts = {.name = "n"}});
    send_as_node(node::protocol::report{{{.id = "server of A", .starts_on_demand = true}}});
    EXPECT_TRUE(tests::eventually([this] { return !replica.runtime().current()->nodes.servers.empty(); }));
  }

  void send_as_node(node::protocol::to_replica message) {
    replica.runtime().nodes().handle_message(node::protocol::link_id{1}, {"test"}, std::move(message));
  }

  void report_active() {
    send_as_node(node::protocol::report{{{.id = "server of A",
                                          .state = node::protocol::server_state::active,
                                          .adapters = {{"A", locator::testing::dummy(/*ports=*/{7})}}}}});
  }

  request_recorder requests;
  tests::running_replica replica;
};

class deployed_adapter : public ::testing::Test {
 protected:
  std::shared_ptr<Ice::LocatorPrx> locator_of(const replica_with_node& grid) {
    return Ice::uncheckedCast<Ice::LocatorPrx>(client_->stringToProxy(grid.replica.client_proxy("T/Locator")));
  }

  replica_with_node grid_;
  Ice::CommunicatorHolder client_{Ice::InitializationData{}};
};

TEST_F(deployed_adapter, is_located_when_it_becomes_active_and_other_requests_are_answered_meanwhile) {
  auto pending = locator_of(grid_)->findAdapterByIdAsync("A");
  EXPECT_EQ(std::get<node::protocol::activate_adapter>(grid_.requests.wait_for_first().content).adapter, "A");
  EXPECT_THROW(locator_of(grid_)->findAdapterById("unknown"), Ice::AdapterNotFoundException);
  grid_.report_active();
  EXPECT_NE(pending.get(), nullptr);
}

TEST_F(deployed_adapter, is_a_null_proxy_when_its_activation_fails) {
  auto pending = locator_of(grid_)->findAdapterByIdAsync("A");
  grid_.send_as_node(
      node::protocol::reply{grid_.requests.wait_for_first().id, error{errc::unavailable, "exit code 3"}});
  EXPECT_EQ(pending.get(), nullptr);
  EXPECT_EQ(grid_.replica.metrics.activations_failed.value(), 1U);
}

TEST_F(deployed_adapter, is_located_through_another_replica_when_the_first_stops_during_the_wait) {
  replica_with_node other;
  other.report_active();
  const auto both_locators =
      locator_of(grid_)
          ->ice_endpoints({locator_of(grid_)->ice_getEndpoints().at(0), locator_of(other)->ice_getEndpoints().at(0)})
          ->ice_endpointSelection(Ice::EndpointSelectionType::Ordered);
  auto pending = both_locators->findAdapterByIdAsync("A");
  grid_.requests.wait_for_first();
  grid_.replica.stop();
  EXPECT_NE(pending.get(), nullptr);
}

TEST_F(deployed_adapter, has_its_registration_forwarded_to_its_node_unless_the_group_is_wrong) {
  const auto locator_registry = locator_of(grid_)->getRegistry();
  const auto proxy = client_->stringToProxy("dummy:tcp -h 127.0.0.1 -p 7");
  EXPECT_THROW(locator_registry->setReplicatedAdapterDirectProxy("A", "wrong", proxy), Ice::AdapterNotFoundException);
  auto registered = locator_registry->setAdapterDirectProxyAsync("A", proxy);
  grid_.send_as_node(node::protocol::reply{grid_.requests.wait_for_first().id, error{errc::already_exists, "it runs"}});
  EXPECT_THROW(registered.get(), Ice::AdapterAlreadyActiveException);
}

}  // namespace
}  // namespace muster::grid::ice
