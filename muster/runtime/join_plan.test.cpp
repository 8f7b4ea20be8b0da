#include "muster/runtime/join_plan.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include <fmt/format.h>

namespace muster::cluster {
namespace {

using namespace std::chrono_literals;

const joining_process shop_process{.system = "shop", .node = "shop", .host = "web_7", .unique_suffix = "0a1b2c"};

std::string error_for(join_options settings, const joining_process& process = shop_process) {
  const auto plan = plan_join(std::move(settings), process);
  return plan ? std::string{} : plan.error().message;
}

TEST(join_plan, defaults_to_a_new_cluster_on_the_loopback_address) {
  const auto plan = plan_join({}, shop_process);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->transport_options.listen, "tcp -h 127.0.0.1");
  EXPECT_EQ(plan->node.cluster, "shop");
  EXPECT_EQ(plan->node.name, "web-7-0a1b2c");
  EXPECT_TRUE(plan->node.seeds.empty());
  EXPECT_TRUE(validate(plan->node)) << validate(plan->node).error().message;
}

TEST(join_plan, takes_one_service_as_a_seed_and_a_host_of_that_name_as_before) {
  const auto plan = plan_join({.seeds = {"service:shop", "service:4070", "service:shop"}}, shop_process);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->seed_service, "shop");
  EXPECT_EQ(plan->node.seeds, (std::vector<std::string>{"service:shop", "tcp -h service -p 4070"}));
  EXPECT_EQ(error_for({.seeds = {"service:"}}), "the seed 'service:': a service needs a name");
  EXPECT_EQ(error_for({.seeds = {"service:a", "service:b"}}),
            "the seeds name the services 'a' and 'b'; give all nodes the same one");
}

TEST(join_plan, refuses_a_majority_of_a_services_instances_without_an_arbiter) {
  join_options settings{.seeds = {"service:shop"}, .keep_majority = true};
  EXPECT_TRUE(error_for(settings).starts_with("cluster.keep-majority needs a known number of nodes"));
  settings.arbiter.kind = "etcd";
  EXPECT_EQ(error_for(settings), "");
}

TEST(join_plan, a_seed_without_a_port_says_so) {
  for (const char* host : {"shop-1", "10.0.0.1", "[::1]"}) {
    EXPECT_EQ(error_for({.seeds = {host}}), fmt::format("the seed '{0}' has no port; write it as {0}:PORT", host));
  }
}

TEST(join_plan, an_option_overrides_a_property_which_overrides_the_default) {
  join_options settings;
  settings.properties = {{"cluster.node-name", "from-property"},
                         {"cluster.name", "bazaar"},
                         {"cluster.listen", "tcp -h 127.0.0.1 -p 4070"},
                         {"cluster.probe-interval", "700ms"},
                         {"cluster.removal-timeout", "5 minutes"},
                         {"cluster.keep-majority", "true"},
                         {"cluster.frame-bytes-max", "65536"},
                         {"cluster.silence-timeout", "1500ms"},
                         {"cluster.receptionist.gossip-interval", "2s"},
                         {"cluster.published", ""},
                         {"Something.Else", "x"}};
  settings.removal_timeout = 90s;
  // `more` holds all other node settings. Unlike the options, they are overridden by properties.
  settings.more.membership.probe_interval = 1s;
  settings.more.membership.probe_timeout = 2s;
  const auto plan = plan_join(settings, shop_process);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->node.name, "from-property");
  EXPECT_EQ(plan->node.cluster, "bazaar");
  EXPECT_EQ(plan->transport_options.listen, "tcp -h 127.0.0.1 -p 4070");
  EXPECT_EQ(plan->node.membership.probe_interval, 700ms);
  EXPECT_EQ(plan->node.membership.probe_timeout, 2s);
  EXPECT_EQ(plan->node.membership.removal_timeout, 90s);
  EXPECT_TRUE(plan->node.membership.keep_majority);
  EXPECT_EQ(plan->node.frame_bytes_max, 65536U);
  EXPECT_EQ(plan->transport_options.silence_timeout, 2s);

  settings.name = "from-option";
  settings.cluster = "market";
  settings.keep_majority = false;
  const auto overridden = plan_join(settings, shop_process);
  EXPECT_EQ(overridden->node.name, "from-option");
  EXPECT_EQ(overridden->node.cluster, "market");
  EXPECT_FALSE(overridden->node.membership.keep_majority);
}

TEST(join_plan, only_from_origin_defaults_to_true_with_tls_and_can_be_set_either_way) {
  using gossip::update_source;
  // `property` and `option` are the two ways to set only-from-origin; "" and {} leave them unset.
  const auto source_for = [](const std::string& listen, const std::string& property, std::optional<bool> option,
                             update_source initial_source = update_source::any_member) {
    join_options settings{.name = "a", .listen = listen, .properties = {{"cluster.only-from-origin", property}}};
    settings.only_from_origin = option;
    settings.more.gossip.taken_from = initial_source;
    return plan_join(settings, shop_process)->node.gossip.taken_from;
  };
  const std::string plain = "tcp -h 127.0.0.1";
  const std::string encrypted = "ssl -h 127.0.0.1";
  EXPECT_EQ(source_for(plain, "", {}), update_source::any_member);
  EXPECT_EQ(source_for(encrypted, "", {}), update_source::origin_only);
  EXPECT_EQ(source_for(encrypted, "false", {}), update_source::any_member);
  EXPECT_EQ(source_for(encrypted, "false", true), update_source::origin_only);
  EXPECT_EQ(source_for(plain, "true", {}), update_source::origin_only);
  EXPECT_EQ(source_for(plain, "true", false), update_source::any_member);
  EXPECT_EQ(source_for(plain, "", {}, update_source::origin_only), update_source::origin_only);
  EXPECT_EQ(error_for({.properties = {{"cluster.only-from-origin", "perhaps"}}}),
            "cluster.only-from-origin is 'perhaps'; expected true or false");
}

TEST(join_plan, uses_the_node_name_of_the_actor_system) {
  auto process = shop_process;
  process.node = "till-4";
  EXPECT_EQ(plan_join({}, process)->node.name, "till-4");
}

TEST(join_plan, splits_seeds_into_endpoints_and_lists_the_host_names_to_resolve) {
  join_options settings;
  settings.seeds = {"tcp -p 4070 -h 10.0.0.1", "tcp -h Seeds.Example -p 4070:tcp -h 10.0.0.1 -p 4070",
                    "tcp -h \"::1\" -p 4071"};
  const auto plan = plan_join(settings, shop_process);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->node.seeds, (std::vector<std::string>{"tcp -h 10.0.0.1 -p 4070", "tcp -h seeds.example -p 4070",
                                                        "tcp -h \"::1\" -p 4071"}));
  EXPECT_EQ(plan->seed_names,
            (std::vector<seed_name>{{"tcp -h seeds.example -p 4070", "tcp", "seeds.example", "4070"}}));
}

TEST(join_plan, raises_the_limits_of_the_transport_to_fit_the_largest_frame) {
  join_options settings;
  settings.more.frame_bytes_max = std::size_t{64} * 1024 * 1024;
  const auto plan = plan_join(settings, shop_process);
  EXPECT_GT(plan->transport_options.frame_bytes_max, settings.more.frame_bytes_max);
  EXPECT_GE(plan->transport_options.in_flight_bytes_max, 2 * plan->transport_options.frame_bytes_max);
}

TEST(join_plan, raises_dependent_limits_when_a_property_raises_the_frame_size) {
  const auto plan = plan_join({.properties = {{"cluster.frame-bytes-max", "268435456"}}}, shop_process);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_TRUE(validate(plan->node)) << validate(plan->node).error().message;
  EXPECT_GE(plan->transport_options.in_flight_bytes_max, 2 * plan->transport_options.frame_bytes_max);
}

TEST(join_plan, names_both_properties_when_two_settings_conflict) {
  EXPECT_EQ(error_for({.properties = {{"cluster.join-retry-max", "100ms"}}}),
            "cluster.join-retry-max is 100ms; it must be at least cluster.join-retry-min, which is 500ms");
  EXPECT_EQ(error_for({.properties = {{"cluster.keep-majority", "yes"}, {"cluster.majority-delay", "1m"}}}),
            "cluster.majority-delay is 1m; with cluster.keep-majority it must be less than cluster.removal-timeout, "
            "which is 1m, because the majority is counted among the members from before a partition");
  EXPECT_EQ(error_for({.properties = {{"cluster.in-flight-bytes-max", "2000000"}}}),
            "cluster.in-flight-bytes-max is '2000000'; expected a number of bytes of at least 2097452, enough for two "
            "frames (cluster.frame-bytes-max)");
}

TEST(join_plan, limits_the_length_of_names_and_the_number_of_seeds) {
  EXPECT_EQ(error_for({.properties = {{"cluster.node-name", std::string(128, 'x')}}}), "");
  const std::string error_suffix = "' must be 1 to 128 letters, digits or any of _-.:@";
  EXPECT_EQ(error_for({.properties = {{"cluster.node-name", std::string(129, 'x')}}}),
            "the node's name (cluster.node-name) '" + std::string(128, 'x') + error_suffix);
  options node_options;
  node_options.name = "a b";
  EXPECT_EQ(validate(node_options).error().message, "the name of a node 'a b" + error_suffix);
  EXPECT_EQ(error_for({.properties = {{"cluster.name", std::string(65, 'x')}}}),
            "cluster.name is '" + std::string(65, 'x') + "', which has 65 bytes; it must have 1 to 64");
  join_options too_many_seeds;
  for (int i = 1; i <= 65; ++i) too_many_seeds.seeds.push_back(fmt::format("tcp -h 10.0.0.1 -p {}", i));
  EXPECT_EQ(error_for(too_many_seeds), "cluster.seeds and cluster.seeds-file give 65 addresses; the limit is 64");
}

TEST(join_plan, takes_roles_from_the_option_or_else_the_property) {
  join_options settings{.properties = {{"cluster.roles", "web, worker"}}};
  EXPECT_EQ(plan_join(settings, shop_process)->node.roles, (std::vector<std::string>{"web", "worker"}));
  settings.roles = {"store"};
  EXPECT_EQ(plan_join(settings, shop_process)->node.roles, settings.roles);
}

TEST(join_plan, names_the_invalid_setting) {
  EXPECT_EQ(error_for({.properties = {{"cluster.probe-interval", "soon"}}}),
            "cluster.probe-interval is 'soon'; expected a duration from 1ms to 24h, such as 500ms or 3s");
  EXPECT_EQ(error_for({.properties = {{"cluster.keep-majority", "maybe"}}}),
            "cluster.keep-majority is 'maybe'; expected true or false");
  EXPECT_EQ(error_for({.properties = {{"cluster.frame-bytes-max", "1M"}}}),
            "cluster.frame-bytes-max is '1M'; expected a number of bytes from 4096 to 268435456");
  EXPECT_NE(error_for({.properties = {{"cluster.lisen", "tcp"}}})
                .find("cluster.lisen is 'tcp'; expected a known property name; "
                      "the names after 'cluster.' are receptionist.* and"),
            std::string::npos);
  EXPECT_EQ(error_for({.listen = "carrier-pigeon"}),
            "cluster.listen: carrier-pigeon is not a transport; use tcp, ssl, ws or wss");
  EXPECT_EQ(error_for({.seeds = {"udp -h 10.0.0.1 -p 1"}}),
            "the seed 'udp -h 10.0.0.1 -p 1' is not a valid address: udp cannot be used here; use tcp, ssl, ws or wss");
  EXPECT_NE(error_for({.seeds = {"tcp -h 10.0.0.1"}}).find("the seed 'tcp -h 10.0.0.1' names no port"),
            std::string::npos);
  EXPECT_NE(error_for({.seeds = {"ssl -h 10.0.0.1 -p 1"}}).find("which listens without TLS; use tcp or ws"),
            std::string::npos);
  EXPECT_NE(error_for({.listen = "ssl -p 4070"}).find("cluster.node-name is not set"), std::string::npos);
  const auto missing = plan_join({.seeds_file = "/nowhere/seeds"}, shop_process);
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, errc::not_found);
  EXPECT_NE(missing.error().message.find("/nowhere/seeds"), std::string::npos);
}

}  // namespace
}  // namespace muster::cluster
