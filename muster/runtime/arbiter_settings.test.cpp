#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/os/actor_pool.hpp"
#include "muster/runtime/join_plan.hpp"

namespace muster::cluster {
namespace {

std::string refusal_of_join(config::property_map properties) {
  actor_system system{"shop", {.runs_on = os::actor_pool::make({}).value()}};
  const auto joined = try_join(system, {.properties = std::move(properties)});
  return joined ? "" : joined.error().message;
}

TEST(arbiter_settings, options_and_properties_are_merged_field_by_field) {
  const auto plan = plan_join({.properties = {{"cluster.arbiter.kind", "kubernetes"},
                                              {"cluster.arbiter.endpoints", "http://a:1, http://b:1"},
                                              {"cluster.arbiter.timeout", "4s"},
                                              {"cluster.arbiter.lease", "20s"}},
                               .arbiter = {.kind = "etcd"},
                               .arbiter_lease = std::chrono::seconds{30}},
                              {.system = "shop", .node = "a", .host = "web", .unique_suffix = "1"})
                        .value();
  EXPECT_EQ(plan.arbiter.kind, "etcd");
  EXPECT_THAT(plan.arbiter.endpoints, ::testing::ElementsAre("http://a:1", "http://b:1"));
  EXPECT_EQ(plan.arbiter.key, "cluster-shop");
  EXPECT_EQ(plan.arbiter.timeout, std::chrono::seconds{4});
  EXPECT_EQ(plan.node.arbiter_lease, std::chrono::seconds{30});
}

TEST(arbiter_settings, the_default_timeout_outlasts_a_slow_arbiter_but_not_a_third_of_the_lease) {
  using namespace std::chrono_literals;
  const auto timeout_of = [](join_options settings) {
    settings.arbiter.kind = "etcd";
    return plan_join(std::move(settings), {.system = "shop", .node = "a", .host = "web", .unique_suffix = "1"})
        .value()
        .arbiter.timeout;
  };
  EXPECT_EQ(timeout_of({}), 2s);
  EXPECT_EQ(timeout_of({.arbiter_lease = 3s}), 1s);
  EXPECT_EQ(timeout_of({.properties = {{"cluster.arbiter.lease", "1500ms"}}}), 500ms);
  EXPECT_EQ(timeout_of({.arbiter = {.timeout = 1s}}), 1s);
}

TEST(arbiter_settings, are_refused_by_a_program_that_does_not_link_the_arbiter) {
  EXPECT_THAT(refusal_of_join({{"cluster.arbiter.kind", "etcd"}}),
              ::testing::StartsWith("cluster.arbiter.kind is 'etcd', but this program does not link muster::arbiter"));
}

TEST(arbiter_settings, are_refused_without_a_kind_or_with_a_lease_that_one_timeout_would_use_up) {
  EXPECT_THAT(refusal_of_join({{"cluster.arbiter.key", "shop"}}), ::testing::StartsWith("cluster.arbiter.key is set"));
  EXPECT_THAT(
      refusal_of_join(
          {{"cluster.arbiter.kind", "etcd"}, {"cluster.arbiter.lease", "2s"}, {"cluster.arbiter.timeout", "1s"}}),
      ::testing::StartsWith("cluster.arbiter.timeout is 1s"));
}

}  // namespace
}  // namespace muster::cluster
