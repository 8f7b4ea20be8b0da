// `IceGrid::Admin` over a real connection, with a fake node.

#include <future>
#include <mutex>
#include <optional>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/ice/admin/administration.test.hpp"
#include "tests/support/eventually.hpp"

namespace muster::grid::ice {
namespace {

namespace protocol = node::protocol;
using IceGrid::DeploymentException;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

/// Answers pings, and stores all other messages for the test.
class fake_node final : public registry::node_transport {
 public:
  void connect(registry::node_registry& replica) {
    replica_ = &replica;
    replica.attach(*this);
    prng random{1};
    send_to_replica(protocol::hello{.incarnation = uuid::random(random),
                                    .facts = {"node1", "Linux", "box", "6.1", "#1", "x86_64", "/data", 8, 2}});
    (void)next<protocol::welcome>();
    send_to_replica(protocol::subscription{});
    send_to_replica(protocol::applied{next<protocol::assignment>().number});
    send_to_replica(protocol::report{});
  }
  void disconnect() { replica_->handle_closed(link); }
  void send_to_replica(protocol::to_replica message) { replica_->handle_message(link, {"box:1"}, std::move(message)); }

  /// Waits for the next message of this type, and skips messages of other types.
  template <typename Message>
  [[nodiscard]] Message next() {
    std::optional<Message> next_message;
    EXPECT_TRUE(tests::eventually([&] {
      const std::lock_guard lock{mutex_};
      for (; !next_message && read_index_ < received_.size(); ++read_index_) {
        if (const auto* message = std::get_if<Message>(&received_[read_index_])) next_message = *message;
      }
      return next_message.has_value();
    }));
    return next_message.value();
  }

  /// Answers the next request, which must hold a `Command`, and returns that command.
  template <typename Command>
  Command reply(std::optional<error> failure = {}) {
    const auto request = next<protocol::request>();
    send_to_replica(protocol::reply{request.id, std::move(failure)});
    return std::get<Command>(request.content);
  }

  void send(protocol::link_id, const protocol::to_node& message) override {
    const protocol::pong pong{{1.0F, 5.0F, 15.0F}};  // load averages
    if (std::holds_alternative<protocol::ping>(message)) return send_to_replica(pong);
    const auto* request = std::get_if<protocol::request>(&message);
    if (request != nullptr && std::holds_alternative<protocol::ping_node>(request->content)) {
      send_to_replica(pong);
      return send_to_replica(protocol::reply{request->id});
    }
    const std::lock_guard lock{mutex_};
    received_.push_back(message);
  }
  void close(protocol::link_id) override {}

 private:
  static constexpr protocol::link_id link{1};

  registry::node_registry* replica_{nullptr};
  std::mutex mutex_;
  std::vector<protocol::to_node> received_;
  std::size_t read_index_{0};
};

class admin_servers : public ::testing::Test {
 protected:
  // Server `up` runs. Server `down` is inactive and disabled.
  admin_servers() {
    app_.name = "app";
    servers() = {catalog::descriptor::sample::server("up"), catalog::descriptor::sample::server("down")};
    servers()[0]->pwd = "${node.data}/work";
    admin_->addApplication(app_);
    node_.connect(master_.replica.runtime().nodes());
    node_.send_to_replica(protocol::report{
        {{.id = "up", .state = protocol::server_state::active, .pid = 42}, {.id = "down", .is_enabled = false}}});
    EXPECT_TRUE(admin_->pingNode("node1"));
  }

  IceGrid::ServerDescriptorSeq& servers() { return app_.nodes["node1"].servers; }
  /// The node confirms its next assignment (the servers that it should have). Then the test waits for `change`.
  void confirm_on_node(std::future<void> change, std::vector<std::string> failures = {}) {
    node_.send_to_replica(protocol::applied{node_.next<protocol::assignment>().number, std::move(failures)});
    change.get();
  }
  std::string refusal_without_restart() {
    return reason_of<DeploymentException>([&] { admin_->syncApplicationWithoutRestart(app_); });
  }
  /// The reason of the exception that a call throws when the node refuses its command.
  template <typename Exception, typename Command>
  std::string refusal(std::future<void> call, errc code) {
    node_.reply<Command>(error{code, "the node's reason"});
    return reason_of<Exception>([&] { call.get(); });
  }

  fake_node node_;
  administered_replica master_;
  administrator joe_{master_};
  std::shared_ptr<IceGrid::AdminPrx> admin_{joe_.admin()};
  IceGrid::ApplicationDescriptor app_;
};

TEST_F(admin_servers, getters_return_what_the_node_reported_about_itself_and_its_servers) {
  EXPECT_EQ(admin_->getServerState("up"), IceGrid::ServerState::Active);
  EXPECT_EQ(admin_->getServerState("down"), IceGrid::ServerState::Inactive);
  EXPECT_EQ(admin_->getServerPid("up"), 42);
  EXPECT_TRUE(admin_->isServerEnabled("up"));
  EXPECT_FALSE(admin_->isServerEnabled("down"));
  EXPECT_EQ(admin_->getServerInfo("up").descriptor->pwd, "/data/work");
  EXPECT_EQ(admin_->getNodeInfo("node1"),
            (IceGrid::NodeInfo{"node1", "Linux", "box", "6.1", "#1", "x86_64", 8, "/data"}));
  EXPECT_EQ(admin_->getNodeLoad("node1"), (IceGrid::LoadInfo{1.0F, 5.0F, 15.0F}));
  EXPECT_EQ(admin_->getNodeHostname("node1"), "box");
  EXPECT_EQ(admin_->getNodeProcessorSocketCount("node1"), 2);
  auto removal = admin_->removeApplicationAsync("app");
  // A removal takes two assignments: the first stops the servers, the second deletes their data.
  node_.send_to_replica(protocol::applied{node_.next<protocol::assignment>().number});
  confirm_on_node(std::move(removal));
  EXPECT_THAT(admin_->getAllNodeNames(), ElementsAre("node1")) << "a connected node needs no application";
}

TEST_F(admin_servers, get_commands_through_their_node) {
  auto enable_reply = admin_->enableServerAsync("up", /*enabled=*/false);
  EXPECT_FALSE(node_.reply<protocol::enable_server>().is_enabled);
  enable_reply.get();
  auto signal_reply = admin_->sendSignalAsync("up", "HUP");
  EXPECT_EQ(node_.reply<protocol::signal_server>().signal, "HUP");
  signal_reply.get();
  auto start_reply = admin_->startServerAsync("down");
  EXPECT_EQ(node_.reply<protocol::start_server>().server, "down");
  start_reply.get();
}

TEST_F(admin_servers, report_a_failed_command_with_the_exception_that_the_admin_operation_declares) {
  for (const auto& reason :
       {refusal<IceGrid::ServerStartException, protocol::start_server>(admin_->startServerAsync("up"), errc::conflict),
        refusal<IceGrid::ServerStopException, protocol::stop_server>(admin_->stopServerAsync("down"), errc::conflict),
        refusal<IceGrid::BadSignalException, protocol::signal_server>(admin_->sendSignalAsync("up", "?"),
                                                                      errc::invalid_argument),
        refusal<DeploymentException, protocol::enable_server>(admin_->enableServerAsync("up", /*enabled=*/false),
                                                              errc::io_error)}) {
    EXPECT_EQ(reason, "the node's reason");
  }
  auto stop_reply = admin_->stopServerAsync("up");
  (void)node_.next<protocol::request>();
  node_.disconnect();
  EXPECT_THROW(stop_reply.get(), IceGrid::NodeUnreachableException);
}

TEST_F(admin_servers, delay_the_answer_to_a_change_until_their_silent_node_disconnects) {
  servers()[0]->exe = "/bin/other";
  auto change = admin_->syncApplicationAsync(app_);
  (void)node_.next<protocol::assignment>();
  EXPECT_TRUE(admin_->pingNode("node1"));
  IceGrid::ApplicationDescriptor other;
  other.name = "other";
  admin_->addApplication(other);
  EXPECT_EQ(change.wait_for(std::chrono::seconds{0}), std::future_status::timeout);
  node_.disconnect();
  EXPECT_NO_THROW(change.get());
  EXPECT_TRUE(master_.replica.log.wait_for("change_unconfirmed", "application=app", "node=node1"));
}

TEST_F(admin_servers, a_server_that_cannot_be_installed_causes_an_exception_and_can_still_be_removed) {
  servers().push_back(catalog::descriptor::sample::server("new"));
  const auto reason =
      reason_of<DeploymentException>([&] { confirm_on_node(admin_->syncApplicationAsync(app_), {"no space"}); });
  EXPECT_THAT(reason, HasSubstr("is stored"));
  EXPECT_THAT(reason, HasSubstr("no space"));
  EXPECT_THAT(reason_of<DeploymentException>([&] { (void)admin_->getServerState("new"); }),
              HasSubstr("node `node1' does not have server `new'"));
  servers().pop_back();
  auto removal = admin_->syncApplicationWithoutRestartAsync(app_);
  // The node confirms two assignments: the first stops the server, the second deletes its data.
  node_.send_to_replica(protocol::applied{node_.next<protocol::assignment>().number});
  EXPECT_NO_THROW(confirm_on_node(std::move(removal)));
}

TEST_F(admin_servers, accept_only_property_changes_without_a_restart) {
  servers()[0]->propertySet.properties.push_back({"Colour", "red"});
  confirm_on_node(admin_->syncApplicationWithoutRestartAsync(app_));
  for (const auto& server : servers()) server->exe = "/bin/other";
  EXPECT_THAT(refusal_without_restart(), HasSubstr("the servers `down', `up' would need to be stopped"));
  EXPECT_EQ(admin_->getApplicationInfo("app").revision, 2);
}

TEST_F(admin_servers, are_removed_without_a_restart_only_if_they_are_known_to_be_inactive) {
  servers().clear();
  EXPECT_THAT(refusal_without_restart(), HasSubstr("`up'"));
  EXPECT_THAT(refusal_without_restart(), Not(HasSubstr("`down'")));
  node_.disconnect();
  EXPECT_FALSE(admin_->pingNode("node1"));
  EXPECT_THAT(refusal_without_restart(), HasSubstr("`down'"));
}

TEST_F(admin_servers, are_not_restarted_by_a_change_without_restart_that_races_with_another) {
  // The callback of `describe` blocks the thread that commits changes, so both changes arrive before either commits.
  std::promise<void> both_sent;
  master_.replica.runtime().describe(
      [released = both_sent.get_future().share()](const replication::status&) { released.wait(); });
  const auto original_exe = std::exchange(servers()[0]->exe, "/bin/other");
  auto first = admin_->syncApplicationAsync(app_);
  servers()[0]->exe = original_exe;
  auto second = admin_->syncApplicationWithoutRestartAsync(app_);
  admin_->ice_ping();  // Requests are dispatched in order, so both have arrived.
  both_sent.set_value();
  confirm_on_node(std::move(first));
  EXPECT_THAT(reason_of<DeploymentException>([&] { second.get(); }), HasSubstr("`up'"));
}

}  // namespace
}  // namespace muster::grid::ice
