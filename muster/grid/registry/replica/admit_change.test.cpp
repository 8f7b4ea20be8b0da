#include "muster/grid/registry/replica/admit_change.hpp"

#include <IceGrid/Descriptor.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/registry/replica/replica_directory.test.hpp"

namespace muster::registry {
namespace {

using testing::HasSubstr;

/// Deploys one server with these properties on the node "n".
catalog::sync_application sync_of(const IceGrid::PropertyDescriptorSeq& properties = {}) {
  const auto server = std::make_shared<IceGrid::ServerDescriptor>();
  server->id = "web-1";
  server->exe = "/bin/true";
  server->propertySet.properties = properties;
  const auto application = std::make_shared<IceGrid::ApplicationDescriptor>();
  application->name = "web";
  application->nodes["n"].servers.push_back(server);
  return {.edit = {}, .descriptor = application};
}

const IceGrid::PropertyDescriptorSeq chosen_port{
    {"Muster.Ice", "0"}, {"Muster.Service.Name", "web"}, {"Muster.Service.Port", "auto"}};
const IceGrid::PropertyDescriptorSeq environment_file{{"Muster.EnvironmentFile", "/etc/web.env"}};

struct the_admission_of_a_change : testing::Test {
  result<void> admit(catalog::change wanted, const std::string& slave_version = "0.9.0") {
    replicas.set_known({info_of(report_of("b", slave_version))});
    change = std::move(wanted);
    return admit_change(change, state, replicas, accepts_deployments);
  }
  [[nodiscard]] const auto& admitted() const { return std::get<catalog::sync_application>(change); }

  replica_directory replicas{report_of("a")};
  published_state state = state_of_master();
  bool accepts_deployments{true};
  catalog::change change;
};

TEST_F(the_admission_of_a_change, fails_only_for_deployments_if_the_grid_accepts_none) {
  accepts_deployments = false;
  EXPECT_EQ(admit(sync_of()).error().code, errc::permission_denied);
  EXPECT_TRUE(admit(catalog::remove_application{"web"}));
}

TEST_F(the_admission_of_a_change, fails_for_applications_during_a_migration) {
  state.is_migrating = true;
  EXPECT_EQ(admit(sync_of()).error().code, errc::conflict);
  EXPECT_EQ(admit(catalog::remove_application{"web"}).error().code, errc::conflict);
  EXPECT_TRUE(admit(catalog::remove_adapter{"A"}));
}

TEST_F(the_admission_of_a_change, needs_each_features_release_on_all_replicas) {
  EXPECT_THAT(admit(catalog::put_token{}, "0.2.0").error().message, HasSubstr("needs Muster 0.3"));
  EXPECT_THAT(admit(sync_of(chosen_port), "0.2.0").error().message, HasSubstr("needs Muster 0.3"));
  EXPECT_TRUE(admit(sync_of(chosen_port), "0.3.0"));
  EXPECT_THAT(admit(sync_of(environment_file), "0.4.0").error().message, HasSubstr("needs Muster 0.5"));
  EXPECT_TRUE(admit(sync_of(environment_file), "0.5.0"));
}

TEST_F(the_admission_of_a_change, leaves_out_the_history_and_the_strategy_for_old_replicas) {
  auto wanted = sync_of();
  wanted.strategy.emplace();
  ASSERT_TRUE(admit(wanted, "0.4.0"));
  EXPECT_FALSE(admitted().begins_history || admitted().strategy);
  ASSERT_TRUE(admit(wanted, "0.7.0"));
  EXPECT_TRUE(admitted().begins_history && admitted().strategy);
}

TEST_F(the_admission_of_a_change, fails_if_the_servers_node_lacks_a_feature) {
  descriptor::node_facts facts;
  facts.name = "n";
  state.nodes.seen_nodes.set(catalog::ref<deployment::active_node>{
      new deployment::active_node{facts, "", {}, {}, {}, true, node_protocol::version_with_environment_files - 1}});
  EXPECT_TRUE(admit(sync_of()));
  EXPECT_THAT(admit(sync_of(environment_file)).error().message, HasSubstr("node 'n' is too old"));
}

}  // namespace
}  // namespace muster::registry
