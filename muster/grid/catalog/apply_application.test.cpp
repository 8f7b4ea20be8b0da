#include <functional>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/any_change.test.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/conflicts.hpp"

namespace muster::grid::catalog {
namespace {

using sample::direct_proxy;
namespace descriptors = sample::descriptors;

[[nodiscard]] std::shared_ptr<const IceGrid::ApplicationDescriptor> share(IceGrid::ApplicationDescriptor definition) {
  return std::make_shared<const IceGrid::ApplicationDescriptor>(std::move(definition));
}

[[nodiscard]] add_application add_change(IceGrid::ApplicationDescriptor definition) {
  return {"the uuid", {1'000, "creator"}, share(std::move(definition))};
}

[[nodiscard]] sync_application sync_change(IceGrid::ApplicationDescriptor definition) {
  return {{2'000, "editor"}, share(std::move(definition))};
}

/// Each test starts with the sample application "app", added as change number 1.
class applications : public ::testing::Test {
 protected:
  applications() { EXPECT_TRUE(apply(add_change(descriptors::application("app")))); }

  [[nodiscard]] result<void> apply(const change& proposed) {
    rows_.clear();
    return catalog::apply(state_, proposed, ++serial_, rows_);
  }

  void expect_refused(const change& proposed, errc code, const std::string& message) {
    const state before = state_;
    const auto refused = apply(proposed);
    ASSERT_FALSE(refused) << describe(proposed);
    EXPECT_EQ(refused.error().code, code);
    EXPECT_EQ(refused.error().message, message);
    EXPECT_TRUE(rows_.empty());
    EXPECT_TRUE(state_ == before);
  }

  state state_;
  std::vector<row> rows_;
  std::uint64_t serial_{0};
};

TEST_F(applications, are_stored_with_their_users_and_times) {
  const auto* found = state_.find_application("app");
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->info->uuid, "the uuid");
  EXPECT_EQ(found->info->createTime, 1'000);
  EXPECT_EQ(found->info->createUser, "creator");
  EXPECT_EQ(found->info->updateTime, 1'000);
  EXPECT_EQ(found->info->revision, 1);
  EXPECT_EQ(found->info->descriptor.description, "An application for tests");
  EXPECT_EQ(found->row_key, 1U);
  ASSERT_EQ(rows_.size(), 1U) << "the deployed entries need no rows of their own";
  EXPECT_EQ(rows_[0].table, static_cast<std::uint8_t>(table::applications));
}

TEST_F(applications, deploy_groups_servers_adapters_and_objects) {
  const auto* group = state_.find_replica_group("app-group");
  ASSERT_NE(group, nullptr);
  EXPECT_TRUE(group->is_deployed());
  EXPECT_EQ(group->deployment->entry.policy, descriptor::load_balancing::round_robin);
  EXPECT_EQ(group->deployed_members.size(), 2U);
  EXPECT_EQ(state_.find_server("app-server2")->entry.node, "node1");
  EXPECT_EQ(state_.find_deployed_adapter("app-adapter3")->entry.server, "app-server2");
  const auto* replicated = state_.find_object({"app-replicated", ""});
  ASSERT_NE(replicated, nullptr);
  EXPECT_EQ(replicated->application(), "app");
  EXPECT_EQ(trusted_view(replicated->proxy()).adapter_id, "app-group");
  EXPECT_EQ(state_.find_objects_of_type("::Demo::Other")->size(), 1U);
}

TEST_F(applications, have_unique_names) {
  expect_refused(add_change(descriptors::application("app")), errc::already_exists, "application `app' already exists");
  expect_refused(sync_change(descriptors::application("other")), errc::not_found, "application `other' does not exist");
  expect_refused(remove_application{"other"}, errc::not_found, "application `other' does not exist");
}

TEST_F(applications, are_validated_before_they_are_stored) {
  expect_refused(add_change({}), errc::invalid_argument, "invalid application: empty name");
}

/// An application "other" of one server with one adapter.
[[nodiscard]] IceGrid::ApplicationDescriptor other_application(const std::string& server, const std::string& adapter,
                                                               const std::string& group = "",
                                                               const IceGrid::ObjectDescriptorSeq& objects = {}) {
  IceGrid::ApplicationDescriptor definition;
  definition.name = "other";
  definition.nodes["node1"].servers = {descriptors::server(server, {descriptors::adapter(adapter, group, objects)})};
  return definition;
}

const std::string server_prefix = "application `other': node `node1': server `S': ";

TEST_F(applications, cannot_use_the_names_of_another_application) {
  expect_refused(add_change(other_application("app-server1", "A")), errc::already_exists,
                 "application `other': node `node1': server `app-server1' is already registered by application `app'");
  expect_refused(add_change(other_application("S", "app-adapter1")), errc::already_exists,
                 server_prefix + "adapter `app-adapter1' is already registered by application `app'");
  expect_refused(add_change(other_application("S", "app-group")), errc::already_exists,
                 server_prefix + "adapter `app-group' is already registered by application `app'");
  expect_refused(add_change(other_application("S", "A", "", {descriptors::object("app-single")})), errc::already_exists,
                 server_prefix + "adapter `A': object `app-single' is already registered by application `app'");
  auto with_group = other_application("S", "A");
  with_group.replicaGroups = {descriptors::group("app-group")};
  expect_refused(add_change(with_group), errc::already_exists,
                 "application `other': replica group `app-group' is already registered by application `app'");
}

TEST_F(applications, cannot_use_dynamically_registered_names) {
  ASSERT_TRUE(apply(set_adapter{"A", "G", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(add_object{"::T", direct_proxy({"o", ""}, /*port=*/1)}));
  expect_refused(add_change(other_application("S", "A")), errc::already_exists,
                 server_prefix + "adapter `A' is already registered dynamically");
  expect_refused(add_change(other_application("S", "G")), errc::already_exists,
                 server_prefix + "adapter `G' is already registered dynamically");
  expect_refused(add_change(other_application("S", "B", "", {descriptors::object("o")})), errc::already_exists,
                 server_prefix + "adapter `B': object `o' is already registered dynamically");
}

TEST_F(applications, reserve_the_identities_of_allocatable_objects_without_publishing_them) {
  auto with_allocatable = other_application("S", "A");
  with_allocatable.nodes["node1"].servers[0]->adapters[0].allocatables = {descriptors::object("seat")};
  ASSERT_TRUE(apply(add_change(with_allocatable)));
  EXPECT_EQ(state_.find_object({"seat", ""}), nullptr);
  EXPECT_NE(state_.find_allocatable({"seat", ""}), nullptr);
  expect_refused(add_object{"::T", direct_proxy({"seat", ""}, /*port=*/1)}, errc::already_exists,
                 "object `seat' is already registered");
  ASSERT_TRUE(apply(remove_application{"other"}));
  EXPECT_EQ(state_.find_allocatable({"seat", ""}), nullptr);
}

TEST_F(applications, may_add_adapters_to_a_replica_group_of_another_application) {
  ASSERT_TRUE(apply(add_change(other_application("S", "A", "app-group"))));
  EXPECT_EQ(state_.find_replica_group("app-group")->deployed_members.size(), 3U);
  expect_refused(remove_application{"app"}, errc::conflict,
                 "couldn't remove application `app' because the replica group `app-group' is used by adapter `A' of "
                 "application `other'");
  auto without_group = descriptors::application("app");
  without_group.replicaGroups.clear();
  without_group.nodes.clear();
  expect_refused(sync_change(without_group), errc::conflict,
                 "couldn't update application `app' because the replica group `app-group' is used by adapter `A' of "
                 "application `other'");
  ASSERT_TRUE(apply(sync_change(descriptors::application("app"))));
  EXPECT_EQ(state_.find_replica_group("app-group")->deployed_members.size(), 3U) << "the member from `other' stays";
  ASSERT_TRUE(apply(remove_application{"other"}));
  EXPECT_EQ(state_.find_replica_group("app-group")->deployed_members.size(), 2U);
  ASSERT_TRUE(apply(remove_application{"app"}));
}

TEST_F(applications, are_read_without_the_others_unless_they_use_a_group_of_another) {
  const auto other = other_application("S", "A", "app-group");
  EXPECT_TRUE(stands_alone(state_, other.name));
  ASSERT_TRUE(apply(add_change(other)));
  EXPECT_FALSE(stands_alone(state_, other.name));
  EXPECT_TRUE(stands_alone(state_, "app"));
}

TEST_F(applications, need_the_groups_that_their_adapters_name) {
  expect_refused(add_change(other_application("S", "A", "nowhere")), errc::invalid_argument,
                 server_prefix + "adapter `A': couldn't find replica group `nowhere'");
  ASSERT_TRUE(apply(set_adapter{"D", "dynamic", {}}));
  expect_refused(add_change(other_application("S", "A", "dynamic")), errc::invalid_argument,
                 server_prefix + "adapter `A': couldn't find replica group `dynamic'");
}

TEST_F(applications, are_removed_with_all_their_entries) {
  ASSERT_TRUE(apply(remove_application{"app"}));
  EXPECT_EQ(rows_, (std::vector<row>{{/*table=*/3, /*key=*/1, std::nullopt}}));
  EXPECT_TRUE(state_ == state{});
}

TEST_F(applications, are_synced_to_a_whole_new_description) {
  auto after = descriptors::application("app");
  after.replicaGroups[0].objects = {descriptors::object("fresh")};
  after.nodes["node1"].servers.pop_back();
  ASSERT_TRUE(apply(sync_change(after)));
  const auto& info = *state_.find_application("app")->info;
  EXPECT_EQ(info.revision, 2);
  EXPECT_EQ(info.uuid, "the uuid");
  EXPECT_EQ(info.createUser, "creator");
  EXPECT_EQ(info.updateUser, "editor");
  EXPECT_EQ(info.updateTime, 2'000);
  EXPECT_EQ(state_.find_object({"app-replicated", ""}), nullptr);
  EXPECT_NE(state_.find_object({"fresh", ""}), nullptr);
  EXPECT_EQ(state_.find_server("app-server2"), nullptr);
  EXPECT_EQ(state_.find_replica_group("app-group")->deployed_members.size(), 1U);
  ASSERT_EQ(rows_.size(), 1U);
  EXPECT_EQ(rows_[0].key, 1U);
}

TEST_F(applications, apply_each_update_to_the_result_of_the_previous_one) {
  for (const auto* id : {"first", "second"}) {
    auto update = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
    update->name = "app";
    update->replicaGroups = {descriptors::group(id)};
    ASSERT_TRUE(apply(update_application{{3'000, "editor"}, update}));
  }
  EXPECT_NE(state_.find_replica_group("first"), nullptr);
  EXPECT_NE(state_.find_replica_group("second"), nullptr);
  EXPECT_EQ(state_.find_application("app")->info->revision, 3);

  auto update = std::make_shared<IceGrid::ApplicationUpdateDescriptor>();
  update->name = "app";
  update->removeReplicaGroups = {"app-group"};
  expect_refused(update_application{{3'000, "editor"}, update}, errc::invalid_argument,
                 "application `app': node `node1': server `app-server1': adapter `app-adapter1': couldn't find replica "
                 "group `app-group'");
  update->name = "other";
  expect_refused(update_application{{3'000, "editor"}, update}, errc::not_found, "application `other' does not exist");
}

TEST_F(applications, protect_their_objects_and_adapters_from_direct_changes) {
  const std::string suffix = " is not allowed: the object was added with the application descriptor `app'";
  expect_refused(add_object{"::T", direct_proxy({"app-single", ""}, /*port=*/1)}, errc::already_exists,
                 "object `app-single' is already registered");
  expect_refused(update_object{direct_proxy({"app-single", ""}, /*port=*/1)}, errc::conflict,
                 "updating object `app-single'" + suffix);
  expect_refused(remove_object{{"app-single", ""}}, errc::conflict, "removing object `app-single'" + suffix);
  for (const auto* id : {"app-adapter1", "app-group"}) {
    expect_refused(remove_adapter{id}, errc::conflict,
                   "removing adapter `" + std::string{id} +
                       "' is not allowed: the adapter was added with the application descriptor `app'");
    const auto message =
        "registering adapter `" + std::string{id} +
        "' is not allowed: an adapter or replica group with this id was added with the application descriptor `app'";
    expect_refused(set_adapter{id, "", {}}, errc::already_exists, message);
    expect_refused(unset_adapter{id}, errc::already_exists, message);
  }
}

TEST_F(applications, keep_dynamic_adapters_out_of_their_groups) {
  for (const auto* id : {"app-group", "app-adapter1"}) {
    expect_refused(set_adapter{"A", id, direct_proxy({"dummy", ""}, /*port=*/1)}, errc::conflict,
                   "registering adapter `A' with the replica group `" + std::string{id} +
                       "' is not allowed: the replica group was added with the application descriptor `app', and only "
                       "adapters specified in an application descriptor can be members of it");
  }
}

}  // namespace
}  // namespace muster::grid::catalog
