#include "muster/grid/catalog/descriptor/update.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

[[nodiscard]] std::vector<std::string> ids_of(const IceGrid::ServerDescriptorSeq& servers) {
  std::vector<std::string> ids;
  for (const auto& server : servers) ids.push_back(server->id);
  return ids;
}

[[nodiscard]] IceGrid::ApplicationUpdateDescriptor application_update_with(IceGrid::NodeUpdateDescriptor node) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.nodes = {std::move(node)};
  return update;
}

[[nodiscard]] IceGrid::NodeUpdateDescriptor node_update(std::string name) {
  IceGrid::NodeUpdateDescriptor node;
  node.name = std::move(name);
  return node;
}

[[nodiscard]] IceGrid::ApplicationDescriptor updated(const IceGrid::ApplicationDescriptor& before,
                                                     const IceGrid::ApplicationUpdateDescriptor& update) {
  return apply_update(before, update).value();
}

TEST(update, without_content_changes_nothing) {
  const auto before = sample::rich_application("app");
  IceGrid::ApplicationUpdateDescriptor empty_update;
  empty_update.name = "app";
  EXPECT_EQ(encode(updated(before, empty_update)), encode(before));
}

TEST(update, changes_only_the_optional_members_that_are_set) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.description = std::make_shared<IceGrid::BoxedString>("");
  const auto before = sample::application("app");
  EXPECT_EQ(updated(before, update).description, "");
  update.description = nullptr;
  update.distrib =
      std::make_shared<IceGrid::BoxedDistributionDescriptor>(IceGrid::DistributionDescriptor{"icepatch", {}});
  const auto after = updated(before, update);
  EXPECT_EQ(after.description, before.description);
  EXPECT_EQ(after.distrib.icepatch, "icepatch");
}

TEST(update, removes_replaces_and_adds_replica_groups) {
  auto before = sample::application("app");
  before.replicaGroups = {sample::group("a"), sample::group("b"), sample::group("c")};
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.removeReplicaGroups = {"a", "never there"};
  update.replicaGroups = {sample::group("b", {sample::object("new")}), sample::group("d")};
  const auto groups = updated(before, update).replicaGroups;
  ASSERT_EQ(groups.size(), 3U);
  EXPECT_EQ(groups[0].id, "b");
  EXPECT_EQ(groups[0].objects.size(), 1U);
  EXPECT_EQ(groups[1].id, "d");
  EXPECT_EQ(groups[2].id, "c");
}

TEST(update, replaces_an_entry_that_it_both_removes_and_adds) {
  IceGrid::ApplicationUpdateDescriptor update;
  update.name = "app";
  update.removeVariables = {"x"};
  update.variables = {{"x", "new"}};
  auto before = sample::application("app");
  before.variables = {{"x", "old"}, {"y", "kept"}};
  EXPECT_EQ(updated(before, update).variables, (IceGrid::StringStringDict{{"x", "new"}, {"y", "kept"}}));
}

TEST(update, removes_and_adds_nodes) {
  auto update = application_update_with(node_update("node9"));
  update.removeNodes = {"node1"};
  update.nodes[0].loadFactor = std::make_shared<IceGrid::BoxedString>("2.0");
  const auto nodes = updated(sample::application("app"), update).nodes;
  EXPECT_FALSE(nodes.contains("node1"));
  EXPECT_EQ(nodes.at("node9").loadFactor, "2.0");
}

TEST(update, keeps_a_node_that_it_removes_and_changes) {
  auto node = node_update("node1");
  node.removeServers = {"app-server1"};
  node.servers = {sample::server("app-server2")};
  auto update = application_update_with(node);
  update.removeNodes = {"node1"};
  auto before = sample::application("app");
  before.nodes.at("node1").loadFactor = "1.5";
  const auto after = updated(before, update).nodes.at("node1");
  EXPECT_EQ(after.loadFactor, "1.5");
  EXPECT_EQ(ids_of(after.servers).front(), "app-server2");
}

TEST(update, changes_the_servers_of_a_node) {
  auto node = node_update("node1");
  node.removeServers = {"app-server1"};
  node.servers = {sample::server("app-server2"), sample::server("app-server3")};
  const auto after = updated(sample::application("app"), application_update_with(node));
  EXPECT_EQ(ids_of(after.nodes.at("node1").servers), (std::vector<std::string>{"app-server2", "app-server3"}));
  EXPECT_TRUE(after.nodes.at("node1").servers[0]->adapters.empty()) << "the new descriptor replaces the old one";
}

TEST(update, identifies_template_instances_by_their_server_ids) {
  const auto before = sample::rich_application("app");
  auto node = node_update("node2");
  node.serverInstances = {{"Template", {{"index", "7"}}, {{}, {{"new", "property"}}}, {}},
                          {"Template", {{"index", "8"}}, {}, {}}};
  auto after = updated(before, application_update_with(node));
  ASSERT_EQ(after.nodes.at("node2").serverInstances.size(), 2U);
  EXPECT_EQ(after.nodes.at("node2").serverInstances[0].propertySet.properties.size(), 1U);

  node.serverInstances.clear();
  node.removeServers = {"app-7"};
  after = updated(after, application_update_with(node));
  ASSERT_EQ(after.nodes.at("node2").serverInstances.size(), 1U);
  EXPECT_EQ(after.nodes.at("node2").serverInstances[0].parameterValues.at("index"), "8");
}

TEST(update, a_plain_server_replaces_an_instance_with_the_same_id) {
  auto node = node_update("node2");
  node.servers = {sample::server("app-7")};
  const auto after = updated(sample::rich_application("app"), application_update_with(node));
  EXPECT_TRUE(after.nodes.at("node2").serverInstances.empty());
  EXPECT_EQ(ids_of(after.nodes.at("node2").servers), std::vector<std::string>{"app-7"});
}

TEST(update, refuses_to_remove_entries_from_an_unknown_node) {
  const auto error_for = [](const IceGrid::NodeUpdateDescriptor& node) {
    const auto after = apply_update(sample::application("app"), application_update_with(node));
    return after ? "not refused" : after.error().message;
  };
  auto node = node_update("mistaken");
  EXPECT_EQ(error_for(node), "not refused") << "the update adds the node";
  node.removeServers = {"app-server1"};
  EXPECT_EQ(error_for(node),
            "application `app': can't remove servers from node `mistaken': the application has no such node");
  node = node_update("mistaken");
  node.removeVariables = {"x"};
  EXPECT_NE(error_for(node), "not refused");
  node = node_update("mistaken");
  node.removePropertySets = {"x"};
  EXPECT_NE(error_for(node), "not refused");
}

TEST(update, of_a_variable_in_a_server_id_is_refused_unless_it_removes_the_server_by_its_old_id) {
  auto before = sample::application("app");
  before.variables["v"] = "old";
  before.nodes["node1"].servers = {sample::server("${v}")};
  auto update = application_update_with(node_update("node1"));
  update.variables["v"] = "new";
  const std::string message =
      "application `app': node `node1': the update changes the id of server `old' to `new'; remove the server and add "
      "it again";
  EXPECT_EQ(apply_update(before, update).error().message, message);
  update.nodes[0].removeServers = {"old"};
  EXPECT_TRUE(updated(before, update).nodes.at("node1").servers.empty());
  // `replay_update` applies an update that an earlier Muster version has written to the replication log.
  EXPECT_EQ(replay_update(before, update).value().nodes.at("node1").servers.size(), 1U)
      << "earlier Muster versions expand the id with the new variables, so no server has the id 'old'";
}

TEST(update, removes_a_group_by_its_written_or_its_expanded_id) {
  auto before = sample::application("app");
  before.replicaGroups = {sample::group("${application}-1"), sample::group("${application}-2")};
  IceGrid::ApplicationUpdateDescriptor update;
  update.removeReplicaGroups = {"${application}-1", "app-2"};
  EXPECT_TRUE(updated(before, update).replicaGroups.empty());
  EXPECT_EQ(replay_update(before, update).value().replicaGroups.size(), 1U)
      << "earlier Muster versions remove a group only by its expanded id";
}

TEST(update, that_instantiates_a_template_adds_a_server_and_never_replaces_one) {
  const auto before = sample::rich_application("app");
  const auto instantiate = [&](const std::string& node, const std::string& index) {
    return make_instance_update(before, node, {"Template", {{"index", index}}, {}, {}});
  };
  EXPECT_EQ(updated(before, instantiate("node2", "8").value()).nodes.at("node2").serverInstances.size(), 2U);
  EXPECT_EQ(updated(before, instantiate("new", "8").value()).nodes.at("new").serverInstances.size(), 1U);
  EXPECT_EQ(instantiate("node2", "7").error().message, "application `app': node `node2': duplicate server `app-7'");
  EXPECT_FALSE(instantiate("node1", "server1"));
}

TEST(update, does_not_modify_the_original_application) {
  const auto before = sample::rich_application("app");
  const auto encoded = encode(before);
  auto node = node_update("node1");
  node.removeServers = {"app-server1"};
  static_cast<void>(updated(before, application_update_with(node)));
  EXPECT_EQ(encode(before), encoded);
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
