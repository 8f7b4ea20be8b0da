// Tests with inputs so large that an algorithm with quadratic cost would be too slow.

#include <gtest/gtest.h>

#include "muster/gossip/test_network.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::seconds;

constexpr int entry_count = tests::sanitized ? 20'000 : 100'000;

[[nodiscard]] std::string key_of(int i) { return fmt::format("service-{:08}", i); }

TEST(scale, very_many_entries_under_one_key_are_added_and_removed_one_by_one) {
  network net;
  net.start_all(2);
  for (int i = 0; i < entry_count; ++i) {
    ASSERT_TRUE(net.gossip("A").add("one", some_entry("/user/worker", static_cast<std::uint64_t>(i))));
  }
  net.pump(net.at("A"));
  net.settle();
  EXPECT_EQ(net.gossip("B").entry_count("one"), static_cast<std::size_t>(entry_count));
  for (int i = 0; i < entry_count; ++i) {
    ASSERT_TRUE(net.gossip("A").remove("one", some_entry("/user/worker", static_cast<std::uint64_t>(i))));
  }
  net.pump(net.at("A"));
  net.settle();
  EXPECT_EQ(net.gossip("B").entry_count("one"), 0U);
  EXPECT_EQ(net.gossip("B").key_count(), 0U);
}

TEST(scale, very_many_entries_that_are_added_and_removed_between_two_polls_are_not_reported) {
  network net;
  net.start_all(2);
  for (int i = 0; i < entry_count; ++i) {
    ASSERT_TRUE(net.gossip("A").add(key_of(i), some_entry("/user/worker")));
  }
  for (int i = 0; i < entry_count; ++i) {
    ASSERT_TRUE(net.gossip("A").remove(key_of(i), some_entry("/user/worker")));
  }
  EXPECT_TRUE(net.gossip("A").poll_ready().changes.empty());
}

TEST(scale, a_node_that_joins_a_large_cluster_gets_all_registrations) {
  network net;
  net.start_all(40);
  for (auto& [name, peer] : net.nodes()) {
    for (int i = 0; i < 200; ++i) {
      ASSERT_TRUE(peer.gossip->add(key_of(i), some_entry("/user/worker")));
    }
    net.pump(peer);
  }
  net.run(seconds{2});
  net.start("newcomer");
  for (auto& [name, peer] : net.nodes()) {
    if (name != "newcomer") {
      net.introduce("newcomer", name);
      net.introduce(name, "newcomer");
    }
  }
  net.settle();
  EXPECT_EQ(net.gossip("newcomer").registration_count(), 8000U);
}

}  // namespace
}  // namespace muster::gossip::testing
