#include <gtest/gtest.h>

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

TEST(join, rejects_invalid_options_and_explains_why) {
  test_cluster cluster;
  muster::testing::test_system fixture;
  const auto join_with = [&](auto change) {
    options settings;
    change(settings);
    return try_join(fixture.system, settings, {.over = cluster.network.make_transport("at-X")});
  };
  EXPECT_EQ(join_with([](options& settings) { settings.name = "no/slash"; }).error().code, errc::invalid_argument);
  const auto zero_retry = join_with([](options& settings) { settings.watch_retry = duration{0}; });
  EXPECT_EQ(zero_retry.error().message, "the cluster option watch_retry is 0 ms; it must be above 0");
  EXPECT_FALSE(join_with([](options& settings) { settings.gossip.forgotten_horizon = duration{0}; }));
  EXPECT_FALSE(join_with([](options& settings) { settings.membership.probe_interval = duration{0}; }));
  EXPECT_FALSE(try_join(fixture.system, {}, {})) << "without a transport";
  EXPECT_TRUE(join_with([](options&) {})) << "the failed attempts left no state behind";
  EXPECT_FALSE(join_with([](options&) {})) << "a system cannot have two nodes";
}

}  // namespace
}  // namespace muster::cluster::testing
