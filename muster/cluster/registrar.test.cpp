#include "muster/cluster/registrar.hpp"

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

gossip::entry entry_at(std::string_view path) {
  return {gossip::shared_text{path}, /*incarnation=*/1, gossip::shared_text{"test"}};
}
gossip::shared_text text(std::string_view text) { return gossip::shared_text{text}; }

TEST(registrar, commits_changes_as_one_batch) {
  test_cluster cluster;
  cluster.start_all(2);
  cluster.run(seconds{1});
  registrar registrar{cluster.at("A").handle};
  const auto before = cluster.view_of("B").update_count;
  EXPECT_TRUE(registrar.add(text("one"), entry_at("/user/a")));
  EXPECT_TRUE(registrar.add(text("two"), entry_at("/user/b")));
  registrar.remove(text("one"), entry_at("/user/a"));
  cluster.run(milliseconds{10});
  EXPECT_EQ(cluster.view_of("B").update_count, before) << "nothing is sent before the commit";
  registrar.commit();
  registrar.commit();
  EXPECT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("two", 1); }, milliseconds{10}));
  EXPECT_EQ(cluster.view_of("B").update_count, before + 1);
  EXPECT_TRUE(cluster.all_see_actor_count("one", 0));
}

TEST(registrar, applies_all_changes_of_a_large_commit_in_order) {
  for (const std::size_t change_count : {1025U, 2048U, 2049U}) {
    SCOPED_TRACE(change_count);
    test_cluster cluster;
    cluster.start_all(2);
    cluster.run(seconds{1});
    registrar registrar{cluster.at("A").handle};
    // The last piece removes what the first piece adds.
    ASSERT_TRUE(registrar.add(text("brief"), entry_at("/user/a")));
    const std::size_t kept_count = change_count - 2;
    for (std::size_t i = 0; i < kept_count; ++i) {
      ASSERT_TRUE(registrar.add(text("kept"), entry_at("/user/" + std::to_string(i))));
    }
    registrar.remove(text("brief"), entry_at("/user/a"));
    registrar.commit();
    cluster.run(seconds{1});
    EXPECT_TRUE(cluster.all_see_actor_count("kept", kept_count));
    EXPECT_TRUE(cluster.all_see_actor_count("brief", 0));
  }
}

TEST(registrar, checks_per_node_bounds_immediately) {
  test_cluster cluster;
  cluster.settings.gossip.registrations_per_origin_max = 2;
  cluster.settings.gossip.key_bytes_max = 10;
  cluster.start("A");
  registrar registrar{cluster.at("A").handle};
  EXPECT_EQ(registrar.add(text(""), entry_at("/user/a")).error().code, errc::invalid_argument);
  EXPECT_EQ(registrar.add(text("a key too long"), entry_at("/user/a")).error().message,
            "the key of a registration has 14 bytes; at most 10 are allowed");
  EXPECT_TRUE(registrar.add(text("one"), entry_at("/user/a")));
  EXPECT_TRUE(registrar.add(text("two"), entry_at("/user/a")));
  EXPECT_EQ(registrar.add(text("three"), entry_at("/user/a")).error().code, errc::limit_exceeded);
  registrar.remove(text("one"), entry_at("/user/a"));
  EXPECT_TRUE(registrar.add(text("three"), entry_at("/user/a"))) << "there is room again";
}

TEST(registrar, reports_cluster_wide_bounds_through_the_callback) {
  test_cluster cluster;
  cluster.settings.gossip.keys_max = 2;
  cluster.start_all(2);
  cluster.add("B", "theirs");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.all_see_actor_count("theirs", 1); }, seconds{1}));
  std::vector<std::string> refused_keys;
  registrar registrar{cluster.at("A").handle, [&](const gossip::registration& registration, const error& reason) {
                        EXPECT_EQ(reason.code, errc::limit_exceeded);
                        refused_keys.emplace_back(registration.key.view());
                      }};
  EXPECT_TRUE(registrar.add(text("one"), entry_at("/user/a")));
  EXPECT_TRUE(registrar.add(text("two"), entry_at("/user/a")));
  registrar.commit();
  EXPECT_TRUE(cluster.run_until([&] { return !refused_keys.empty(); }, seconds{1}));
  EXPECT_EQ(refused_keys, std::vector<std::string>{"two"});
}

}  // namespace
}  // namespace muster::cluster::testing
