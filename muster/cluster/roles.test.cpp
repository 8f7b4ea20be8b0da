#include "muster/cluster/roles.hpp"

#include "muster/cluster/test_cluster.hpp"
#include "tests/support/golden.hpp"

namespace muster::cluster::testing {
namespace {

TEST(roles, are_visible_to_all_members_and_do_not_change_the_metadata_of_the_node) {
  test_cluster cluster;
  cluster.start("A");
  cluster.settings.meta = {1, 2};
  cluster.settings.roles = {"web", "worker"};
  const actor_node b = cluster.start("B", {"A"}).handle->self();
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_joined(); }, seconds{5}));
  for (const std::string& name : cluster.running()) {
    const auto snapshot = cluster.at(name).handle->members();
    EXPECT_EQ(snapshot->find(b)->meta, cluster.settings.meta);
    EXPECT_EQ(snapshot->find(b)->roles, cluster.settings.roles);
    EXPECT_TRUE(snapshot->find(b)->has_role("worker"));
    EXPECT_FALSE(snapshot->members.front().has_role("worker"));  // node A
    EXPECT_TRUE(snapshot->members.front().has_role(""));         // the empty role matches every member
  }
}

TEST(roles, are_encoded_as_in_the_golden_file) {
  const std::map<std::string, meta_and_roles> samples{{"none", {{1, 2}, {}}}, {"two", {{1, 2}, {"a", "bc"}}}};
  tests::expect_golden("roles-1", samples, pack_roles,
                       [](byte_view packed) { return result<meta_and_roles>{unpack_roles(packed)}; });
}

TEST(roles, are_not_read_from_metadata_that_only_looks_like_encoded_roles) {
  const meta_and_roles lookalike{pack_roles({{}, {"admin"}}), {}};
  EXPECT_EQ(unpack_roles(pack_roles(lookalike)), lookalike);
  const meta_and_roles truncated{{lookalike.meta.begin() + 1, lookalike.meta.end()}, {}};
  EXPECT_EQ(unpack_roles(truncated.meta), truncated);
}

TEST(roles, are_refused_if_they_are_invalid_names_or_too_long) {
  options settings;
  settings.name = "A";
  settings.roles = {"a,b"};
  EXPECT_EQ(validate(settings).error().message,
            "cluster.roles: the role 'a,b' must be 1 to 64 letters, digits or any of _-.:@");
  settings.roles = {"web"};
  settings.meta.resize(245);
  EXPECT_TRUE(validate(settings));
  settings.meta.resize(246);
  EXPECT_EQ(validate(settings).error().message,
            "cluster.roles and the node's meta take 257 bytes together; the limit is 256");
}

}  // namespace
}  // namespace muster::cluster::testing
