#include "muster/grid/catalog/descriptor/difference.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/sample.test.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

TEST(difference, classifies_servers_by_the_effect_of_the_change) {
  auto application = sample::rich_application("app");
  const auto before = expand_application(application);
  auto& node = application.nodes["node1"];
  node.loadFactor = "2";
  node.servers[0]->propertySet.properties.push_back({"Trace", "1"});
  node.servers[1]->pwd = "${node.data}";
  application.nodes["node2"].serverInstances[0].parameterValues["index"] = "8";
  EXPECT_EQ(difference_of(before, expand_application(application)), (difference{.added = {"app-8"},
                                                                                .removed = {"app-7"},
                                                                                .changed = {"app-server1"},
                                                                                .restarted = {"app-server2"},
                                                                                .untouched = {"app-box"}}));
}

TEST(difference, restarts_a_server_if_its_node_its_endpoints_or_a_service_entry_point_changes) {
  auto application = sample::rich_application("app");
  const auto before = expand_application(application);
  std::swap(application.nodes["node2"], application.nodes["node3"]);
  application.nodes["node1"].servers[0]->propertySet.properties[0].value = "udp";
  dynamic_cast<IceGrid::ServiceDescriptor&>(*application.serviceTemplates["Service"].descriptor).entry = "other:create";
  EXPECT_EQ(difference_of(before, expand_application(application)).restarted,
            (std::vector<std::string>{"app-7", "app-box", "app-server1"}));
}

TEST(deleted_data, names_a_server_that_is_renamed_or_moves_to_another_node) {
  auto application = sample::rich_application("app");
  const auto before = expand_application(application);
  application.nodes["node1"].servers[1]->pwd = "/";
  EXPECT_TRUE(deleted_data(before, expand_application(application)).empty());
  std::swap(application.nodes["node2"], application.nodes["node3"]);
  EXPECT_EQ(deleted_data(before, expand_application(application)),
            std::vector<std::string>{"server 'app-7' (it leaves node 'node2')"});
  application.nodes["node3"].serverInstances[0].parameterValues["index"] = "8";
  EXPECT_EQ(deleted_data(before, expand_application(application)), std::vector<std::string>{"server 'app-7'"});
}

}  // namespace
}  // namespace muster::grid::catalog::descriptor
