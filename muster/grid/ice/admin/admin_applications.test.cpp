// `IceGrid::Admin` over a real connection: applications, and the servers and nodes that they describe.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/ice/admin/administration.test.hpp"

namespace muster::grid::ice {
namespace {

using IceGrid::ApplicationNotExistException;
using IceGrid::DeploymentException;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class admin_applications : public ::testing::Test {
 protected:
  administered_replica master_;
  administrator joe_{master_};
  std::shared_ptr<IceGrid::AdminPrx> admin_{joe_.admin()};
  const IceGrid::ApplicationDescriptor app_ = catalog::descriptor::sample::application("app");
};

TEST_F(admin_applications, can_be_added_patched_and_read_back) {
  // The command `application add` of icegridadmin makes the same two calls: it adds, then patches.
  admin_->addApplication(app_);
  EXPECT_NO_THROW(admin_->patchApplication("app", /*shutdown=*/true)) << "there is nothing to patch";
  EXPECT_THAT(admin_->getAllApplicationNames(), ElementsAre("app"));
  const auto info = admin_->getApplicationInfo("app");
  EXPECT_EQ(info.revision, 1);
  EXPECT_EQ(info.createUser, "joe");
  EXPECT_EQ(info.updateUser, "joe");
  EXPECT_EQ(info.createTime, info.updateTime);
  EXPECT_GT(info.createTime, 1'600'000'000'000) << "milliseconds since 1970";
  EXPECT_EQ(info.uuid.size(), 36U);
  EXPECT_EQ(info.descriptor.description, app_.description);
  EXPECT_EQ(info.descriptor.nodes.at("node1").servers.size(), 2U);
  EXPECT_EQ(admin_->getObjectInfo({"app-single", ""}).type, "::Demo::Other");
}

TEST_F(admin_applications, are_returned_with_the_derived_descriptor_classes_that_they_were_added_with) {
  const auto rich = catalog::descriptor::sample::rich_application("rich");
  admin_->addApplication(rich);
  const auto returned_app = admin_->getApplicationInfo("rich").descriptor;
  EXPECT_EQ(returned_app.serverTemplates.size(), rich.serverTemplates.size());
  EXPECT_NE(std::dynamic_pointer_cast<IceGrid::IceBoxDescriptor>(returned_app.nodes.at("node1").servers.back()),
            nullptr);
  EXPECT_NE(
      std::dynamic_pointer_cast<IceGrid::AdaptiveLoadBalancingPolicy>(returned_app.replicaGroups.back().loadBalancing),
      nullptr);
}

TEST_F(admin_applications, count_their_revisions) {
  admin_->addApplication(app_);
  const administrator ann{master_};
  const auto ann_admin = ann.admin("ann");
  ann_admin->syncApplication(app_);
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.description = std::make_shared<IceGrid::BoxedString>("new words");
  ann_admin->updateApplication(update);
  ann_admin->syncApplicationWithoutRestart(admin_->getApplicationInfo("app").descriptor);
  ann_admin->updateApplicationWithoutRestart(update);
  const auto info = admin_->getApplicationInfo("app");
  EXPECT_EQ(info.revision, 5);
  EXPECT_EQ(info.createUser, "joe");
  EXPECT_EQ(info.updateUser, "ann");
  EXPECT_EQ(info.descriptor.description, "new words");
}

TEST_F(admin_applications, that_do_not_exist_are_named_in_the_exception) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "zz";
  auto other = app_;
  other.name = "zz";
  const std::vector<std::function<void()>> calls{
      [&] { admin_->syncApplication(other); },
      [&] { admin_->syncApplicationWithoutRestart(other); },
      [&] { admin_->updateApplication(update); },
      [&] { admin_->updateApplicationWithoutRestart(update); },
      [&] { admin_->removeApplication("zz"); },
      [&] { admin_->patchApplication("zz", /*shutdown=*/false); },
      [&] { admin_->instantiateServer("zz", "node1", {}); },
      [&] { (void)admin_->getApplicationInfo("zz"); },
  };
  for (const auto& call : calls) {
    try {
      call();
      ADD_FAILURE() << "nothing was thrown";
    } catch (const ApplicationNotExistException& exception) {
      EXPECT_EQ(exception.name, "zz");
    }
  }
}

TEST_F(admin_applications, that_are_invalid_are_refused_with_a_reason_and_change_nothing) {
  admin_->addApplication(app_);
  const auto refusal_of = [&](const IceGrid::ApplicationDescriptor& invalid_app) {
    return reason_of<DeploymentException>([&] { admin_->addApplication(invalid_app); });
  };
  EXPECT_EQ(refusal_of(app_), "application `app' already exists");
  IceGrid::ApplicationDescriptor nameless;
  EXPECT_EQ(refusal_of(nameless), "invalid application: empty name");
  auto same_server = catalog::descriptor::sample::application("two");
  same_server.nodes["node1"].servers[0]->id = "app-server1";
  EXPECT_THAT(refusal_of(same_server), HasSubstr("server `app-server1' is already registered by application `app'"));
  auto no_group = catalog::descriptor::sample::application("two");
  no_group.nodes["node1"].servers[0]->adapters[0].replicaGroupId = "NOPE";
  EXPECT_THAT(refusal_of(no_group), HasSubstr("couldn't find replica group `NOPE'"));
  auto with_unknown_group = no_group;
  with_unknown_group.name = "app";
  EXPECT_THAT(reason_of<DeploymentException>([&] { admin_->syncApplication(with_unknown_group); }), HasSubstr("NOPE"))
      << "an unknown group must not be reported as an unknown application";
  EXPECT_THAT(admin_->getAllApplicationNames(), ElementsAre("app"));
  EXPECT_EQ(admin_->getApplicationInfo("app").revision, 1);
}

TEST_F(admin_applications, protect_their_objects_and_adapters_from_direct_change_or_removal) {
  admin_->addApplication(app_);
  const std::string suffix =
      " object `app-single' is not allowed: the object was added with the application "
      "descriptor `app'";
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->removeObject({"app-single", ""}); }), "removing" + suffix);
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->updateObject(joe_.proxy("app-single@x")); }),
            "updating" + suffix);
  EXPECT_THROW(admin_->addObjectWithType(joe_.proxy("app-single@x"), "::T"), IceGrid::ObjectExistsException);
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->removeAdapter("app-adapter1"); }),
            "removing adapter `app-adapter1' is not allowed: the adapter was added with the application descriptor "
            "`app'");
  EXPECT_EQ(reason_of<DeploymentException>([&] { admin_->removeAdapter("app-group"); }),
            "removing adapter `app-group' is not allowed: the adapter was added with the application descriptor `app'");
  EXPECT_EQ(admin_->getAdapterInfo("app-group").size(), 2U);
  EXPECT_EQ(admin_->getAdapterInfo("app-adapter1").at(0).proxy, nullptr);
  admin_->removeApplication("app");
  EXPECT_THROW((void)admin_->getAdapterInfo("app-group"), IceGrid::AdapterNotExistException);
}

TEST_F(admin_applications, list_their_servers_but_refuse_commands_while_the_node_is_unreachable) {
  admin_->addApplication(app_);
  EXPECT_THAT(admin_->getAllServerIds(), ElementsAre("app-server1", "app-server2"));
  EXPECT_THAT(admin_->getAllNodeNames(), ElementsAre("node1"));
  EXPECT_FALSE(admin_->pingNode("node1"));
  const auto info = admin_->getServerInfo("app-server2");
  EXPECT_EQ(info.application, "app");
  EXPECT_EQ(info.node, "node1");
  EXPECT_EQ(info.revision, 1);
  EXPECT_EQ(info.descriptor->adapters.size(), 2U);
  EXPECT_EQ(admin_->getServerAdminCategory(), "T-RegistryServerAdminRouter");
  EXPECT_NO_THROW(admin_->patchServer("app-server1", /*shutdown=*/true)) << "there is nothing to patch";

  const auto calls_for_server = [&](const std::string& id) -> std::vector<std::function<void()>> {
    return {[=, this] { (void)admin_->getServerState(id); },
            [=, this] { (void)admin_->getServerPid(id); },
            [=, this] { (void)admin_->getServerAdmin(id); },
            [=, this] { admin_->enableServer(id, /*enabled=*/true); },
            [=, this] { (void)admin_->isServerEnabled(id); },
            [=, this] { admin_->startServer(id); },
            [=, this] { admin_->stopServer(id); },
            [=, this] { admin_->sendSignal(id, "SIGTERM"); }};
  };
  for (const auto& call : calls_for_server("app-server1")) {
    EXPECT_EQ(reason_of<IceGrid::NodeUnreachableException>(call), "node 'node1' is not active");
  }
  auto unknown_server_calls = calls_for_server("zz");
  unknown_server_calls.push_back([&] { (void)admin_->getServerInfo("zz"); });
  unknown_server_calls.push_back([&] { admin_->patchServer("zz", /*shutdown=*/true); });
  for (const auto& call : unknown_server_calls) EXPECT_THROW(call(), IceGrid::ServerNotExistException);

  const auto calls_for_node = [&](const std::string& name) -> std::vector<std::function<void()>> {
    return {[=, this] { (void)admin_->getNodeInfo(name); }, [=, this] { (void)admin_->getNodeLoad(name); },
            [=, this] { (void)admin_->getNodeHostname(name); }, [=, this] { admin_->shutdownNode(name); },
            [=, this] { (void)admin_->getNodeProcessorSocketCount(name); }};
  };
  for (const auto& call : calls_for_node("node1")) {
    EXPECT_EQ(reason_of<IceGrid::NodeUnreachableException>(call), "node 'node1' is not active");
  }
  auto unknown_node_calls = calls_for_node("zz");
  unknown_node_calls.push_back([&] { (void)admin_->getNodeAdmin("zz"); });
  unknown_node_calls.push_back([&] { (void)admin_->pingNode("zz"); });
  for (const auto& call : unknown_node_calls) EXPECT_THROW(call(), IceGrid::NodeNotExistException);
}

TEST_F(admin_applications, with_files_to_distribute_cannot_be_patched) {
  auto distributed = app_;
  distributed.distrib.icepatch = "IcePatch2/server";
  distributed.nodes.at("node1").servers.at(0)->applicationDistrib = true;
  admin_->addApplication(distributed);
  EXPECT_TRUE(master_.replica.log.wait_for("application_warning", "application=app", "distrib"));
  EXPECT_THROW(admin_->patchApplication("app", /*shutdown=*/true), IceGrid::PatchException);
  EXPECT_THROW(admin_->patchServer("app-server1", /*shutdown=*/true), IceGrid::PatchException);
}

TEST_F(admin_applications, have_no_default_templates_unless_a_file_is_configured) {
  EXPECT_THAT(reason_of<DeploymentException>([&] { (void)admin_->getDefaultApplicationDescriptor(); }),
              HasSubstr("no default templates configured"));
}

TEST_F(admin_applications, refuse_an_unknown_template_and_a_second_instance_with_the_same_id) {
  admin_->addApplication(catalog::descriptor::sample::rich_application("rich"));
  const IceGrid::ServerInstanceDescriptor instance{"Template", {{"index", "8"}}, {}, {}};
  auto first = admin_->instantiateServerAsync("rich", "node1", instance);
  auto second = admin_->instantiateServerAsync("rich", "node1", instance);
  EXPECT_NO_THROW(first.get());
  EXPECT_THAT(reason_of<DeploymentException>([&] { second.get(); }), HasSubstr("rich-8"));
  EXPECT_EQ(admin_->getServerInfo("rich-8").node, "node1");
  EXPECT_THAT(reason_of<DeploymentException>([&] {
                admin_->instantiateServer("rich", "node1", {"zz", {}, {}, {}});
              }),
              HasSubstr("zz"));
  EXPECT_EQ(admin_->getApplicationInfo("rich").revision, 2);
}

}  // namespace
}  // namespace muster::grid::ice
