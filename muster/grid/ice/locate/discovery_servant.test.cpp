// Tests how a registry answers the requests of the plug-in IceLocatorDiscovery, over UDP on loopback. "T" is the
// instance name of every `running_replica` here.

#include <gtest/gtest.h>

#include <condition_variable>
#include <mutex>

#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/locator/replies.hpp"
#include "tests/support/free_port.hpp"
#include "tests/support/running_replica.hpp"

namespace muster::grid::ice {
namespace {

/// Stands in for the object at which the plug-in receives replies, and records the locators that it gets.
class locator_recorder final : public byte_servant {
 public:
  locator_recorder() : byte_servant{object_types{"::IceLocatorDiscovery::LookupReply"}} {}

  [[nodiscard]] bool wait_for_answer() {
    std::unique_lock lock{mutex_};
    return answered_.wait_for(lock, std::chrono::seconds{20}, [&] { return !locators_.empty(); });
  }
  [[nodiscard]] std::vector<catalog::encoded_proxy> locators() {
    const std::lock_guard lock{mutex_};
    return locators_;
  }

 protected:
  reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override {
    if (operation != "foundLocator") return reply_kind::not_handled;
    const auto request = unwrap(locator::read_proxy(params));
    const std::lock_guard lock{mutex_};
    locators_.push_back(request.params);
    answered_.notify_all();
    locator::append(reply, locator::void_reply(request.version));
    return reply_kind::reply;
  }

 private:
  std::mutex mutex_;
  std::condition_variable answered_;
  std::vector<catalog::encoded_proxy> locators_;
};

class discovery : public ::testing::Test {
 protected:
  void SetUp() override {
    port_ = std::to_string(tests::free_port());
    replica_ = std::make_unique<tests::running_replica>(
        config::property_map{{"IceGrid.Registry.Discovery.Enabled", "1"},
                             {"IceGrid.Registry.Discovery.Endpoints", "udp -h 127.0.0.1 -p " + port_},
                             {"IceGrid.Registry.Trace.Discovery", "2"}});
    replica_->wait_until_ready();
    lookup_ = client_->stringToProxy("IceLocatorDiscovery/Lookup -d:udp -h 127.0.0.1 -p " + port_);
  }

  // Asks for a locator. The answer goes to an object of this test at `endpoints`.
  void ask_for(const std::string& instance, const std::string& endpoints, const std::string& mode) {
    reply_adapter_ = client_->createObjectAdapterWithEndpoints("", endpoints);
    auto reply_to = reply_adapter_->add(recorder_, {"reply", ""});
    reply_adapter_->activate();
    if (mode == "datagram") reply_to = reply_to->ice_datagram();
    Ice::OutputStream out{client_.communicator(), Ice::Encoding_1_1};
    out.startEncapsulation();
    out.write(instance);
    out.write(reply_to);
    out.endEncapsulation();
    std::vector<Ice::Byte> params;
    out.finished(params);
    std::vector<Ice::Byte> reply;
    (void)lookup_->ice_invoke("findLocator", Ice::OperationMode::Idempotent, params, reply);
  }

  const Ice::CommunicatorHolder client_{Ice::InitializationData{}};
  std::string port_;
  std::unique_ptr<tests::running_replica> replica_;
  std::shared_ptr<Ice::ObjectPrx> lookup_;
  const std::shared_ptr<locator_recorder> recorder_ = std::make_shared<locator_recorder>();
  Ice::ObjectAdapterPtr reply_adapter_;
};

TEST_F(discovery, sends_the_locator_to_a_client) {
  ask_for("T", "udp -h 127.0.0.1", "datagram");
  ASSERT_TRUE(recorder_->wait_for_answer());
  EXPECT_EQ(recorder_->locators().front(), replica_->runtime().current()->view.builtins->locator());
}

TEST_F(discovery, answers_a_client_that_names_no_instance) {
  ask_for("", "udp -h 127.0.0.1", "datagram");
  EXPECT_TRUE(recorder_->wait_for_answer());
}

TEST_F(discovery, ignores_requests_for_another_instance) {
  ask_for("Other", "udp -h 127.0.0.1", "datagram");
  EXPECT_TRUE(replica_->log.wait_for("discovery_passed_over", "Other"));
  EXPECT_TRUE(recorder_->locators().empty());
}

TEST_F(discovery, ignores_a_request_that_wants_its_reply_over_tcp) {
  ask_for("T", "tcp -h 127.0.0.1", "stream");
  EXPECT_TRUE(replica_->log.wait_for("discovery_passed_over"));
  EXPECT_TRUE(recorder_->locators().empty());
}

TEST_F(discovery, is_found_by_the_stock_plug_in) {
  const auto port = std::to_string(tests::free_port());
  tests::running_replica replica{config::property_map{{"IceGrid.Registry.Discovery.Enabled", "1"},
                                                      {"IceGrid.Registry.Discovery.Port", port},
                                                      {"IceGrid.Registry.Discovery.Interface", "127.0.0.1"}}};
  replica.wait_until_ready();
  Ice::InitializationData init_data;
  init_data.properties = Ice::createProperties();
  init_data.properties->setProperty("Ice.Plugin.IceLocatorDiscovery", "IceLocatorDiscovery:createIceLocatorDiscovery");
  init_data.properties->setProperty("IceLocatorDiscovery.Port", port);
  init_data.properties->setProperty("IceLocatorDiscovery.Interface", "127.0.0.1");
  init_data.properties->setProperty("IceLocatorDiscovery.Timeout", "2000");
  const Ice::CommunicatorHolder finder{init_data};
  EXPECT_NO_THROW(finder->stringToProxy("T/Query")->ice_ping());
}

TEST(discovery_that_cannot_bind_its_address, logs_a_warning_and_the_replica_still_serves) {
  tests::running_replica replica{
      config::property_map{{"IceGrid.Registry.Discovery.Enabled", "1"},
                           {"IceGrid.Registry.Discovery.Endpoints", "udp -h 192.0.2.1 -p 4061"}}};
  replica.wait_until_ready();
  EXPECT_TRUE(replica.log.wait_for("discovery_unavailable", "192.0.2.1"));
}

}  // namespace
}  // namespace muster::grid::ice
