#include "muster/grid/deployment/observation/application_update.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/catalog/descriptor/sample.test.hpp"
#include "muster/grid/catalog/descriptor/update.hpp"

namespace muster::grid::deployment::observation {
namespace {

namespace sample = catalog::descriptor::sample;

bytes encode_sorted(IceGrid::ApplicationDescriptor application) {
  std::ranges::sort(application.replicaGroups, {}, &IceGrid::ReplicaGroupDescriptor::id);
  for (auto& node : application.nodes) std::ranges::sort(node.second.servers, {}, &IceGrid::ServerDescriptor::id);
  return catalog::descriptor::encode(application);
}

std::vector<IceGrid::ApplicationDescriptor> versions_of_an_application() {
  std::vector versions{sample::application("app")};
  const auto add_version = [&]() -> auto& { return versions.emplace_back(sample::rich_application("app")); };
  add_version().description = "";
  add_version().distrib.icepatch = "patcher";
  add_version().propertySets["set"].properties = {{"a", "b"}};
  add_version().replicaGroups.front().loadBalancing->nReplicas = "9";
  add_version().serviceTemplates["Service"].descriptor->description = "changed";
  add_version().serverTemplates["Template"].descriptor = sample::server("renamed-${index}");
  add_version().nodes["empty"] = {};
  add_version().nodes["node1"].servers.front()->exe = "/bin/false";
  // The fields of a node: variables, serverInstances, servers, loadFactor, description, propertySets.
  add_version().nodes["node2"] = {{{"a", "b"}}, {}, {sample::server("app-7")}, "2", "plain, not an instance",
                                  {{"set", {}}}};
  // These two versions have the same server descriptor, but the server's id expands to "at-1" and "at-2".
  for (const char* port : {"1", "2"}) {
    add_version().variables["port"] = port;
    versions.back().nodes["node1"].servers.front()->id = "at-${port}";
  }
  return versions;
}

TEST(update_between, turns_any_version_into_any_other) {
  const auto versions = versions_of_an_application();
  for (std::size_t from = 0; from < versions.size(); ++from) {
    for (std::size_t to = 0; to < versions.size(); ++to) {
      const auto updated =
          catalog::descriptor::apply_update(versions[from], update_between(versions[from], versions[to]));
      ASSERT_TRUE(updated) << updated.error().message;
      EXPECT_EQ(encode_sorted(*updated), encode_sorted(versions[to])) << from << " to " << to;
    }
  }
}

TEST(update_between, leaves_out_what_is_equal_in_both_versions) {
  IceGrid::ApplicationUpdateDescriptor empty;
  empty.name = "app";
  EXPECT_EQ(
      catalog::descriptor::encode(update_between(sample::rich_application("app"), sample::rich_application("app"))),
      catalog::descriptor::encode(empty));
}

}  // namespace
}  // namespace muster::grid::deployment::observation
