#include "muster/grid/catalog/descriptor/contents.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

TEST(contents, are_the_groups_servers_adapters_and_objects_of_an_application) {
  const auto expanded = expand_application(sample::application("app"));
  ASSERT_EQ(expanded.replica_groups.size(), 1U);
  EXPECT_EQ(expanded.replica_groups[0].id, "app-group");
  EXPECT_EQ(expanded.replica_groups[0].policy, load_balancing::round_robin);
  EXPECT_EQ(expanded.replica_groups[0].n_replicas, 2);
  ASSERT_EQ(expanded.replica_groups[0].objects.size(), 1U);
  EXPECT_EQ(expanded.replica_groups[0].objects[0].id.name, "app-replicated");
  ASSERT_EQ(expanded.servers.size(), 2U);
  EXPECT_EQ(expanded.servers[1].node, "node1");
  ASSERT_EQ(expanded.adapters.size(), 3U);
  EXPECT_EQ(expanded.adapters[0].replica_group, "app-group");
  EXPECT_EQ(expanded.adapters[2].server, "app-server2");
  EXPECT_EQ(expanded.adapters[2].objects.at(0).type, "::Demo::Other");
  EXPECT_EQ(expanded.nodes, std::vector<std::string>{"node1"});
}

TEST(contents, have_their_variables_replaced) {
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  application.variables = {{"prefix", "p"}, {"override", "of the application"}};
  application.replicaGroups = {sample::group("${application}.${prefix}")};
  auto& node = application.nodes["n"];
  node.variables = {{"override", "of the node"}};
  node.servers = {sample::server("${node}-${prefix}", {sample::adapter("${server}.Hello", "${application}.p",
                                                                       {sample::object("${server}", "${override}")})})};
  const auto expanded = expand_application(application);
  EXPECT_EQ(expanded.replica_groups.at(0).id, "app.p");
  EXPECT_EQ(expanded.servers.at(0).id, "n-p");
  EXPECT_EQ(expanded.adapters.at(0).id, "n-p.Hello");
  EXPECT_EQ(expanded.adapters.at(0).replica_group, "app.p");
  EXPECT_EQ(expanded.adapters.at(0).objects.at(0).id.name, "n-p");
  EXPECT_EQ(expanded.adapters.at(0).objects.at(0).type, "of the node");
}

TEST(contents, leave_out_entries_without_a_valid_id) {
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  application.replicaGroups = {sample::group(""), sample::group("${x}"), sample::group("g", {sample::object("${x}")})};
  application.nodes["n"].servers = {nullptr, sample::server("${x}"), sample::server("s", {sample::adapter("${x}")})};
  const auto expanded = expand_application(application);
  ASSERT_EQ(expanded.replica_groups.size(), 1U);
  EXPECT_TRUE(expanded.replica_groups[0].objects.empty());
  ASSERT_EQ(expanded.servers.size(), 1U);
  EXPECT_EQ(expanded.servers[0].id, "s");
  EXPECT_TRUE(expanded.adapters.empty());
}

TEST(contents, give_objects_the_proxy_options_of_their_group_or_adapter) {
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  auto group = sample::group("g", {sample::object("plain"), sample::object("own", "", "-o")});
  group.proxyOptions = "-s";
  application.replicaGroups = {group};
  auto server = sample::server("s", {sample::adapter("a", "", {sample::object("served")})});
  server->propertySet.properties = {{"Hello.ProxyOptions", "-d"}};
  application.nodes["n"].servers = {server};
  const auto expanded = expand_application(application);
  EXPECT_EQ(expanded.replica_groups.at(0).objects.at(0).proxy_options, "-s");
  EXPECT_EQ(expanded.replica_groups.at(0).objects.at(1).proxy_options, "-o");
  EXPECT_EQ(expanded.adapters.at(0).objects.at(0).proxy_options, "-d");
}

TEST(contents, include_the_adapters_of_icebox_services) {
  auto service = std::make_shared<IceGrid::ServiceDescriptor>();
  service->name = "Weather";
  service->adapters = {sample::adapter("${server}.${service}")};
  auto box = sample::server<IceGrid::IceBoxDescriptor>("box");
  box->services = {{"", {}, service, {}}};
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  application.nodes["n"].servers = {box};
  EXPECT_EQ(expand_application(application).adapters.at(0).id, "box.Weather");
}

TEST(contents, have_the_servers_of_templates_with_their_parameters_and_defaults) {
  auto application = sample::rich_application("app");
  application.nodes["node2"].serverInstances.push_back({"Template", {}, {}, {}});
  application.nodes["node2"].loadFactor = " 0.${port} ";
  const auto expanded = expand_application(application);
  ASSERT_EQ(expanded.servers.size(), 5U);
  EXPECT_EQ(expanded.servers[3].id, "app-7");
  EXPECT_EQ(expanded.servers[4].server->id, "app-0");
  EXPECT_EQ(expanded.servers[4].load_factor, "0.4711");
  EXPECT_EQ(expanded.adapters.back().id, "app-0.Hello");
}

TEST(contents, expand_each_property_set_in_the_scope_that_defines_it) {
  auto application = sample::rich_application("app");
  application.propertySets = {
      {"left", {{"base"}, {{"p", "left"}}}}, {"base", {{"root"}, {}}}, {"root", {{}, {{"p", "${port}"}}}}};
  auto& node = application.nodes["node2"];
  node.variables["port"] = "1";
  node.propertySets["right"] = {{"base"}, {{"p", "${port}"}}};
  node.serverInstances[0].propertySet.references.assign({"left", "right"});
  node.serverInstances[0].propertySet.properties = {{"p", "${index}"}};
  const auto expanded = expand_application(application);
  std::string values;
  for (const auto& entry : expanded.servers.back().server->propertySet.properties) values += entry.value + ",";
  // The values come, in this order, from the template, the sets `root`, `left`, `root` and `right`, and the instance.
  EXPECT_EQ(values, "tcp -h 127.0.0.1,4711,left,4711,1,7,");
  EXPECT_TRUE(expanded.problems.empty());
}

TEST(contents, take_a_whole_identity_from_a_variable) {
  auto application = sample::application("app");
  application.variables["id"] = "category/name";
  application.replicaGroups[0].objects = {sample::object("${id}"), sample::object("a/b")};
  const auto objects = expand_application(application).replica_groups.at(0).objects;
  EXPECT_EQ(objects.at(0).id, (Ice::Identity{"name", "category"}));
  EXPECT_EQ(objects.at(1).id, (Ice::Identity{"a/b", ""}));
}

TEST(contents, warn_about_a_distribution_a_database_and_an_id_that_needs_quotes) {
  auto application = sample::application("app");
  EXPECT_TRUE(expand_application(application).warnings.empty());
  application.distrib.icepatch = "patcher";
  application.nodes["node1"].servers[0]->adapters[0].id = "a b";
  application.nodes["node1"].servers[0]->dbEnvs.emplace_back().name = "db";
  const auto expanded = expand_application(application);
  EXPECT_TRUE(expanded.problems.empty());
  ASSERT_EQ(expanded.warnings.size(), 3U);
  auto warning = expanded.warnings.begin();
  for (const auto* part : {"not distributed", "escape the id `a b'", "dbenv `db'"}) {
    EXPECT_NE((warning++)->find(part), std::string::npos) << part;
  }
}

TEST(contents, mark_only_the_servers_that_an_undefined_variable_affects) {
  auto application = sample::rich_application("app");
  application.nodes["node1"].servers[0]->pwd = "${x}";
  application.nodes["node2"].propertySets["set"].properties = {{"p", "${x}"}};
  std::string affected_ids;
  for (const auto& entry : expand_application(application).servers) {
    affected_ids += entry.problem.empty() ? "" : entry.id + " ";
  }
  EXPECT_EQ(affected_ids, "app-server1 app-7 ");
}

TEST(contents, have_the_load_balancing_policy_of_each_group) {
  IceGrid::ApplicationDescriptor application;
  application.name = "app";
  for (const auto* id : {"random", "ordered", "adaptive"}) application.replicaGroups.push_back(sample::group(id));
  application.replicaGroups[0].loadBalancing = std::make_shared<IceGrid::RandomLoadBalancingPolicy>("0");
  application.replicaGroups[1].loadBalancing = std::make_shared<IceGrid::OrderedLoadBalancingPolicy>("");
  application.replicaGroups[2].loadBalancing = std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("3", "15");
  const auto groups = expand_application(application).replica_groups;
  EXPECT_EQ(groups[0].policy, load_balancing::random);
  EXPECT_EQ(groups[0].n_replicas, 0);
  EXPECT_EQ(groups[1].policy, load_balancing::ordered);
  EXPECT_EQ(groups[1].n_replicas, 1) << "one member is the default";
  EXPECT_EQ(groups[2].policy, load_balancing::adaptive);
  EXPECT_EQ(groups[2].load_sample, "15");
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
