#include "muster/grid/daemon/settings/property_reference.hpp"

#include <cstdlib>
#include <fstream>
#include <set>
#include <sstream>

#include <gtest/gtest.h>

#include "muster/grid/daemon/settings/property_table.hpp"

namespace muster::grid::daemon {
namespace {

void expect_file_equals(const std::string& path, const std::string& generated) {
  if (std::getenv("MUSTER_REWRITE_EXPECTED") != nullptr) std::ofstream{path} << generated;
  std::ifstream file{path};
  std::stringstream text;
  text << file.rdbuf();
  EXPECT_EQ(text.str(), generated) << "rewrite " << path << " with the output of --list-properties";
}

TEST(property_reference, equals_the_pages_in_docs) {
  expect_file_equals(MUSTER_DOCS "/reference/properties.md", property_reference());
  expect_file_equals(MUSTER_DOCS "/reference/node-properties.md", node_property_reference());
}

TEST(property_reference, has_one_row_for_each_name) {
  std::set<std::string_view> names;
  for (const property_spec& spec : registry_properties()) {
    EXPECT_TRUE(names.insert(spec.name).second) << spec.name << " has two rows";
    EXPECT_EQ(find_property(spec.name), &spec) << spec.name;
    EXPECT_FALSE(spec.description.empty()) << spec.name;
    const bool is_ignored = spec.support_level == support::ignored;
    EXPECT_EQ(is_ignored, !spec.alternative.empty())
        << spec.name << ": exactly the properties without effect must say what happens instead";
  }
}

TEST(property_table, finds_properties_that_consist_of_an_adapter_or_proxy_name_and_a_known_suffix) {
  EXPECT_NE(find_property("IceGrid.Registry.Discovery.ThreadPool.SizeMax"), nullptr);
  EXPECT_NE(find_property("IceGrid.Registry.AdminSSLPermissionsVerifier.Context.user"), nullptr);
  EXPECT_EQ(find_property("IceGrid.Registry.AdminSSLPermissionsVerifier.Context."), nullptr);
  EXPECT_EQ(find_property("IceGrid.Registry.Client"), nullptr);
  EXPECT_EQ(find_property("IceGrid.Registry.Client."), nullptr);
  EXPECT_EQ(find_property("IceGrid.Registry.Clients.Endpoints"), nullptr);
}

}  // namespace
}  // namespace muster::grid::daemon
