#include "muster/grid/locator/resolver.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "muster/grid/locator/test_views.hpp"

namespace muster::grid::locator {
namespace {

using status = locate_result::status_code;
using testing::application;
using testing::direct;
using testing::dummy;  // a proxy with one endpoint for each given port
using testing::identity_of;
using testing::policy;  // its argument is `n-replicas`: how many members an answer has, or "0" for all
using testing::ports_of;
using testing::view_builder;

bytes copy(byte_view content) { return {content.begin(), content.end()}; }

/// Calls a resolver, and supplies the buffer and the random generator that it needs.
class resolver_client {
 public:
  explicit resolver_client(const view& registry) : view_{registry} {}

  locate_result adapter(std::string_view id, encoding requested = encoding::v1_1) {
    return resolver_.find_adapter(view_, id, requested, random_, buffer_);
  }
  std::vector<int> ports(std::string_view id, encoding requested = encoding::v1_1) {
    const locate_result answer = adapter(id, requested);
    EXPECT_EQ(answer.status, status::found) << id;
    return answer.is_found() ? ports_of(answer.proxy) : std::vector<int>{};
  }

 private:
  const view& view_;
  resolver resolver_;
  prng random_{1};
  bytes buffer_;
};

TEST(find_object, gives_the_registered_proxy_byte_for_byte) {
  const auto by_adapter = catalog::encoded_proxy::indirect({"hello", "demo"}, "HelloAdapter");
  const auto by_endpoint = direct({"world", ""}, {1, 2}, encoding::v1_0);
  view_builder registry;
  registry.object(by_adapter, "::Demo::Hello").object(by_endpoint, "::Demo::World");
  EXPECT_EQ(copy(resolver::find_object(registry, {"hello", "demo"}).proxy), copy(by_adapter.content()));
  EXPECT_EQ(copy(resolver::find_object(registry, {"world", ""}).proxy), copy(by_endpoint.content()));
}

TEST(find_object, answers_unknown_for_another_category_or_an_empty_identity) {
  view_builder registry;
  registry.object(direct({"hello", "demo"}, {1}), "t");
  EXPECT_EQ(resolver::find_object(registry, {"hello", ""}).status, status::unknown);
  EXPECT_EQ(resolver::find_object(registry, {"demo", "hello"}).status, status::unknown);
  EXPECT_EQ(resolver::find_object(registry, {"", ""}).status, status::unknown);
}

TEST(find_object, finds_names_that_are_very_long_or_have_special_characters) {
  const std::string long_name(70'000, 'x');
  for (const std::string& name : {std::string{"a b"}, std::string{"\"'\\"}, std::string{"a/b@c"},
                                  std::string{"\xc3\xa4\xe2\x82\xac"}, std::string{"nul\0l", 5}, long_name}) {
    view_builder registry;
    registry.object(direct({name, name}, {1}), name);
    EXPECT_EQ(resolver::find_object(registry, {name, name}).status, status::found);
  }
}

TEST(find_object, finds_the_registrys_own_object_even_if_the_catalog_has_the_same_identity) {
  active_replica master;
  master.name = "Master";
  master.is_master = true;
  master.client = dummy({9});
  view_builder registry;
  registry.object(direct({"Query", "T"}, {1}), "::Evil").builtins(well_known::make("T", "Master", std::vector{master}));
  EXPECT_EQ(ports_of(resolver::find_object(registry, {"Query", "T"}).proxy), std::vector{9});
  EXPECT_EQ(ports_of(resolver::find_object(registry, {"Locator", "T"}).proxy), std::vector{9});
}

TEST(find_adapter, answers_unknown_for_an_id_that_was_never_registered) {
  view_builder registry;
  registry.adapter("A", "", dummy({1}));
  resolver_client client{registry};
  EXPECT_EQ(client.adapter("B").status, status::unknown);
  EXPECT_EQ(client.adapter("").status, status::unknown);
  EXPECT_TRUE(client.adapter("B").proxy.empty());
}

TEST(find_adapter, gives_a_dynamic_adapter_as_its_server_registered_it) {
  const auto proxy_of_1_0_server = direct({"some", "thing"}, {1}, encoding::v1_0);
  const auto without_endpoints = dummy({});
  view_builder registry;
  registry.adapter("A", "", proxy_of_1_0_server).adapter("E", "", without_endpoints);
  resolver_client client{registry};
  EXPECT_EQ(copy(client.adapter("A").proxy), copy(proxy_of_1_0_server.content()))
      << "even if it does not support the request's encoding";
  EXPECT_EQ(client.adapter("E").status, status::found) << "the proxy is not checked for endpoints";
  EXPECT_EQ(copy(client.adapter("E").proxy), copy(without_endpoints.content()));
}

TEST(find_adapter, merges_the_endpoints_of_all_members_of_a_dynamic_group_shorter_ids_first) {
  view_builder registry;
  registry.adapter("m10", "G", dummy({10, 11})).adapter("m2", "G", dummy({2})).adapter("m1", "G", dummy({1}));
  resolver_client client{registry};
  for (int i = 0; i < 3; ++i) EXPECT_EQ(client.ports("G"), (std::vector{1, 2, 10, 11})) << "always the same";
  const auto view = catalog::parse(client.adapter("G").proxy).value();
  EXPECT_EQ(identity_of(client.adapter("G").proxy), "dummy");
  EXPECT_EQ(view.mode, catalog::proxy_mode::twoway);
  EXPECT_EQ(view.encoding, (catalog::descriptor::version{1, 1}));
}

TEST(find_adapter, merges_more_endpoints_than_a_size_of_one_byte_can_count) {
  view_builder registry;
  for (int i = 0; i < 300; ++i) registry.adapter("m" + std::to_string(1000 + i), "G", dummy({i}));
  EXPECT_EQ(resolver_client{registry}.ports("G").size(), 300U);
}

TEST(find_adapter, leaves_out_members_that_do_not_speak_the_encoding_of_the_request) {
  view_builder registry;
  registry.adapter("old", "G", dummy({1}, encoding::v1_0)).adapter("newer", "G", dummy({2}));
  resolver_client client{registry};
  EXPECT_EQ(client.ports("G"), std::vector{2});
  EXPECT_EQ(client.ports("G", encoding::v1_0), (std::vector{1, 2})) << "a 1.1 server also supports 1.0";
}

TEST(find_adapter, answers_unavailable_for_a_dynamic_group_without_endpoints_for_the_requested_encoding) {
  view_builder registry;
  registry.adapter("old", "G", dummy({1}, encoding::v1_0)).adapter("bare", "B", dummy({}));
  resolver_client client{registry};
  EXPECT_EQ(client.adapter("G").status, status::unavailable);
  EXPECT_EQ(client.adapter("B").status, status::unavailable);
  EXPECT_EQ(copy(client.adapter("B").proxy), (bytes{0, 0})) << "the null proxy";
}

TEST(find_adapter, forgets_a_dynamic_group_with_its_last_member) {
  view_builder registry;
  registry.adapter("m", "G", dummy({1})).apply(catalog::unset_adapter{"m"});
  resolver_client client{registry};
  EXPECT_EQ(client.adapter("G").status, status::unknown);
  EXPECT_EQ(client.adapter("m").status, status::unknown);
}

TEST(find_adapter, answers_unavailable_for_an_adapter_of_an_application_whose_server_does_not_run) {
  view_builder registry;
  registry.application(application("app", "", nullptr, {{.adapter = "A"}}));
  resolver_client client{registry};
  EXPECT_EQ(client.adapter("A").status, status::unavailable);
}

TEST(find_adapter, gives_an_active_adapter_of_an_application_as_a_proxy_with_the_identity_dummy) {
  view_builder registry;
  registry.application(application("app", "", nullptr, {{.adapter = "A"}, {.adapter = "Old"}}))
      .active("A", direct({"its", "own"}, {7}))
      .active("Old", dummy({8}, encoding::v1_0));
  resolver_client client{registry};
  EXPECT_EQ(identity_of(client.adapter("A").proxy), "dummy");
  EXPECT_EQ(client.ports("A"), std::vector{7});
  EXPECT_EQ(client.adapter("Old").status, status::unavailable) << "the server does not support 1.1";
  EXPECT_EQ(client.ports("Old", encoding::v1_0), std::vector{8});
}

/// An application whose replica group "G" has the members m1, m2 and m3, with the priorities 8, 7 and 6. They are on
/// node "n". `active` lists the members that run: 2 means that m2 runs and listens on port 2.
view_builder three_members(std::shared_ptr<IceGrid::LoadBalancingPolicy> balancing,
                           const std::vector<int>& active = {1, 2, 3}) {
  view_builder registry;
  registry.application(application("app", "G", std::move(balancing),
                                   {{.adapter = "m1", .group = "G", .priority = "8"},
                                    {.adapter = "m2", .group = "G", .priority = "7"},
                                    {.adapter = "m3", .group = "G", .priority = "6"}}));
  for (const int port : active) registry.active("m" + std::to_string(port), dummy({port}));
  return registry;
}

TEST(find_adapter, answers_unavailable_for_a_deployed_group_without_active_members) {
  view_builder empty;
  empty.application(application("app", "G", policy<IceGrid::RandomLoadBalancingPolicy>("1"), {}));
  EXPECT_EQ(resolver_client{empty}.adapter("G").status, status::unavailable);
  const auto all_inactive = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("0"), {});
  EXPECT_EQ(resolver_client{all_inactive}.adapter("G").status, status::unavailable);
}

TEST(find_adapter, takes_turns_round_robin) {
  const auto one_replica = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"));
  resolver_client client{one_replica};
  std::vector<int> ports;
  for (int i = 0; i < 6; ++i) ports.push_back(client.ports("G").at(0));
  EXPECT_EQ(ports, (std::vector{1, 2, 3, 1, 2, 3}));
  EXPECT_EQ(identity_of(client.adapter("G").proxy), "dummy");

  const auto two_replicas = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("2"));
  resolver_client client_of_two{two_replicas};
  EXPECT_EQ(client_of_two.ports("G"), (std::vector{1, 2}));
  EXPECT_EQ(client_of_two.ports("G"), (std::vector{2, 3}));
  EXPECT_EQ(client_of_two.ports("G"), (std::vector{3, 1}));

  const auto all_replicas = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("0"));
  resolver_client client_of_all{all_replicas};
  EXPECT_EQ(client_of_all.ports("G"), (std::vector{1, 2, 3}));
  EXPECT_EQ(client_of_all.ports("G"), (std::vector{2, 3, 1}));
}

TEST(find_adapter, takes_turns_among_the_active_members_only) {
  const auto registry = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"), {1, 3});
  resolver_client client{registry};
  std::map<int, int> counts;
  for (int i = 0; i < 100; ++i) ++counts[client.ports("G").at(0)];
  EXPECT_EQ(counts, (std::map<int, int>{{1, 50}, {3, 50}})) << "the turns of the inactive m2 must not all go to m3";
}

/// Locates the group "G" once in each view, with one resolver. Returns the first port of each answer.
std::vector<int> turns_in(const std::vector<view_builder>& views) {
  resolver shared;
  prng random{1};
  bytes buffer;
  std::vector<int> ports;
  ports.reserve(views.size());
  for (const view& current : views) {
    ports.push_back(ports_of(shared.find_adapter(current, "G", encoding::v1_1, random, buffer).proxy).at(0));
  }
  return ports;
}

view_builder in_turn(const std::vector<int>& active) {
  return three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"), active);
}

TEST(find_adapter, round_robin_skips_no_member_when_the_one_before_it_leaves) {
  const auto all = in_turn({1, 2, 3});
  EXPECT_EQ(turns_in({all, in_turn({2, 3}), in_turn({2, 3})}), (std::vector{1, 2, 3}));
  EXPECT_EQ(turns_in({all, all, in_turn({1, 3}), in_turn({1, 3})}), (std::vector{1, 2, 3, 1}));
  EXPECT_EQ(turns_in({all, all, in_turn({2, 3}), in_turn({2, 3})}), (std::vector{1, 2, 3, 2}));
  EXPECT_EQ(turns_in({all, all, all, in_turn({1, 2})}), (std::vector{1, 2, 3, 1}));
}

TEST(find_adapter, round_robin_repeats_no_member_when_another_returns) {
  const auto all = in_turn({1, 2, 3});
  EXPECT_EQ(turns_in({in_turn({2, 3}), all, all}), (std::vector{2, 3, 1}));
  EXPECT_EQ(turns_in({in_turn({2}), all, all}), (std::vector{2, 3, 1}));
}

TEST(find_adapter, round_robin_skips_no_member_when_an_update_removes_the_one_before_it) {
  view_builder without_m2;
  without_m2.application(application("app", "G", policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"),
                                     {{.adapter = "m1", .group = "G"}, {.adapter = "m3", .group = "G"}}));
  without_m2.active("m1", dummy({1})).active("m3", dummy({3}));
  const auto all = in_turn({1, 2, 3});
  EXPECT_EQ(turns_in({all, all, without_m2, without_m2}), (std::vector{1, 2, 3, 1}));
}

TEST(find_adapter, round_robin_begins_with_the_first_member_when_all_have_been_replaced) {
  view_builder others;
  others.application(application("app", "G", policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"),
                                 {{.adapter = "n1", .group = "G"}, {.adapter = "n2", .group = "G"}}));
  others.active("n1", dummy({11})).active("n2", dummy({12}));
  const auto all = in_turn({1, 2, 3});
  EXPECT_EQ(turns_in({all, all, others, others}), (std::vector{1, 2, 11, 12}));
}

TEST(find_adapter, round_robin_takes_turns_among_the_members_of_a_silent_node) {
  auto silent = in_turn({1, 2, 3});
  silent.node("n", node_presence::silent);
  EXPECT_EQ(turns_in({silent, silent, silent, silent}), (std::vector{1, 2, 3, 1}));
}

TEST(find_adapter, round_robin_never_gives_the_same_turn_to_two_threads) {
  const auto registry = in_turn({1, 2, 3});
  resolver shared;
  std::array<std::atomic<int>, 3> counts{};
  std::vector<std::jthread> threads(4);
  for (auto& thread : threads) {
    thread = std::jthread{[&] {
      prng random{1};
      bytes buffer;
      for (int i = 0; i < 9000; ++i) {
        const auto answer = shared.find_adapter(registry, "G", encoding::v1_1, random, buffer);
        ++counts.at(static_cast<std::size_t>(ports_of(answer.proxy).at(0) - 1));
      }
    }};
  }
  threads.clear();
  for (const auto& count : counts) EXPECT_EQ(count.load(), 12'000);
}

TEST(find_adapter, orders_by_ascending_priority_and_skips_inactive_members) {
  const auto all_replicas = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("0"));
  EXPECT_EQ(resolver_client{all_replicas}.ports("G"), (std::vector{3, 2, 1}));
  const auto two_replicas = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("2"));
  EXPECT_EQ(resolver_client{two_replicas}.ports("G"), (std::vector{3, 2}));
  const auto without_m3 = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("2"), {1, 2});
  EXPECT_EQ(resolver_client{without_m3}.ports("G"), (std::vector{2, 1}));
  const auto seven_replicas = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("7"));
  EXPECT_EQ(resolver_client{seven_replicas}.ports("G").size(), 3U);
}

TEST(find_adapter, picks_each_subset_with_the_same_probability) {
  for (const auto& balancing :
       {policy<IceGrid::RandomLoadBalancingPolicy>("2"), policy<IceGrid::AdaptiveLoadBalancingPolicy>("2")}) {
    const auto registry = three_members(balancing);
    resolver_client client{registry};
    std::map<std::vector<int>, int> counts;
    for (int i = 0; i < 6000; ++i) ++counts[client.ports("G")];
    EXPECT_EQ(counts.size(), 6U) << "three pairs, each in two orders";
    for (const auto& [ports, count] : counts) EXPECT_NEAR(count, 1000, 200);
  }
}

TEST(find_adapter, picks_all_in_random_order_where_n_replicas_is_zero) {
  const auto registry = three_members(policy<IceGrid::RandomLoadBalancingPolicy>("0"));
  resolver_client client{registry};
  std::set<std::vector<int>> orders;
  for (int i = 0; i < 200; ++i) {
    auto ports = client.ports("G");
    orders.insert(ports);
    std::sort(ports.begin(), ports.end());
    EXPECT_EQ(ports, (std::vector{1, 2, 3}));
  }
  EXPECT_EQ(orders.size(), 6U);
}

/// A group "G" with the members m1 to m1000, of which the even ones are active. A higher number has precedence.
view_builder large_group(std::shared_ptr<IceGrid::LoadBalancingPolicy> balancing) {
  view_builder registry;
  std::vector<testing::server> servers;
  for (int port = 1; port <= 1000; ++port) {
    servers.push_back({.adapter = "m" + std::to_string(port), .group = "G", .priority = std::to_string(1000 - port)});
    if (port % 2 == 0) registry.active(servers.back().adapter, dummy({port}));
  }
  registry.application(application("app", "G", std::move(balancing), servers));
  return registry;
}

TEST(find_adapter, does_not_examine_all_members_of_a_large_group_for_each_request) {
  for (const auto& balancing :
       {policy<IceGrid::RoundRobinLoadBalancingPolicy>("2"), policy<IceGrid::RandomLoadBalancingPolicy>("2"),
        policy<IceGrid::OrderedLoadBalancingPolicy>("2")}) {
    const view current = large_group(balancing);
    round_robin_counters counters;
    prng random{1};
    for (int i = 0; i < 600; ++i) {
      const auto selected = select_members(*current.state.find_replica_group("G"), current.activity, encoding::v1_1,
                                           &counters, random, /*preference=*/{});
      ASSERT_EQ(selected.proxies.size(), 2U);
      ASSERT_LT(selected.examined_count, 40U);
    }
  }
}

TEST(find_adapter, keeps_the_order_of_a_large_group) {
  const auto round_robin = large_group(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"));
  resolver_client client{round_robin};
  for (int i = 0; i < 1200; ++i) ASSERT_EQ(client.ports("G"), std::vector{((i % 500) + 1) * 2});
  const auto ordered = large_group(policy<IceGrid::OrderedLoadBalancingPolicy>("2"));
  EXPECT_EQ(resolver_client{ordered}.ports("G"), (std::vector{1000, 998}));
}

using ids = std::vector<std::string>;

TEST(find_adapter, waits_only_for_an_adapter_that_may_become_active) {
  auto registry = three_members(policy<IceGrid::RandomLoadBalancingPolicy>("1"), {});
  resolver_client client{registry};
  EXPECT_FALSE(client.adapter("m1").should_wait());
  registry.node("n", node_presence::awaited);  // the node is expected to connect soon
  EXPECT_TRUE(client.adapter("m1").should_wait());
  // The node connects, and reports that the server of m1 can be started and that the server of m2 is disabled.
  registry.node("n", node_presence::responsive).reported("m1", startability::startable).disabled("m2");
  EXPECT_EQ(client.adapter("m1").to_activate.adapters, ids{"m1"});
  EXPECT_FALSE(client.adapter("m2").should_wait());
}

TEST(find_adapter, waits_for_the_inactive_member_that_round_robin_chose_although_another_is_active) {
  auto registry = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"), {1});
  registry.node("n", node_presence::responsive)
      .reported("m2", startability::startable)
      .reported("m3", startability::starting);
  resolver_client client{registry};
  for (const auto& activated : {ids{}, ids{"m2"}, ids{"m3"}}) {  // round robin chooses m1, then m2, then m3
    const auto answer = client.adapter("G");
    EXPECT_EQ(ports_of(answer.proxy), std::vector{1});
    EXPECT_EQ(answer.to_activate.chosen(), activated);
  }
}

TEST(find_adapter, tries_a_failing_member_last_and_not_at_all_while_another_is_active) {
  auto registry = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("1"), {});
  // A server is a `last_resort` if, for example, it has just failed to start.
  registry.node("n", node_presence::responsive).reported("m3", startability::last_resort);
  registry.reported("m1", startability::startable).reported("m2", startability::startable);
  EXPECT_EQ(resolver_client{registry}.adapter("G").to_activate.adapters, (ids{"m2", "m1", "m3"}));
  registry.active("m2", dummy({2}));
  EXPECT_EQ(resolver_client{registry}.adapter("G").to_activate.adapters, ids{});
}

TEST(find_adapter, orders_by_load_times_load_factor_and_avoids_nodes_that_do_not_answer_pings) {
  view_builder registry;
  registry.application(application("app", "G", std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("0", "5"),
                                   {{.adapter = "m1", .group = "G"}, {.adapter = "m2", .group = "G", .node = "m"}}));
  // The policy returns all members ("0") and compares the 5-minute loads ("5"), which are 4 on node "n" and 2 on "m".
  // Both members are active already, so they need not be startable.
  registry.node("n", node_presence::responsive, {0, 4, 0}).reported("m1", startability::none).active("m1", dummy({1}));
  registry.node("m", node_presence::responsive, {9, 2, 9}).reported("m2", startability::none).active("m2", dummy({2}));
  resolver_client client{registry};
  for (int i = 0; i < 10; ++i) EXPECT_EQ(client.ports("G"), (std::vector{2, 1}));
  registry.reported("m1", startability::none, /*load_factor=*/0.25F);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(client.ports("G"), (std::vector{1, 2}));
  registry.node("n", node_presence::silent);
  EXPECT_EQ(client.ports("G"), std::vector{2});
  registry.node("m", node_presence::silent);
  EXPECT_EQ(client.ports("G").size(), 2U) << "the servers of silent nodes may still run";
}

TEST(find_adapter, returns_a_shared_endpoint_only_once) {
  auto registry = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("0"));
  registry.active("m2", dummy({3, 2}));
  resolver_client client{registry};
  EXPECT_EQ(copy(client.adapter("G").proxy), copy(dummy({3, 2, 1}).content()));
}

// Whatever adapters are registered, a group's proxy is well formed and has exactly the endpoints of the members that
// support encoding 1.1. If there are no such endpoints, the status is `unavailable`, never `unknown`.
RC_GTEST_PROP(find_adapter, answers_with_a_proxy_made_of_members, ()) {
  view_builder registry;
  std::map<std::string, std::set<int>> groups;
  const auto adapter_count = *rc::gen::inRange(1, 12);
  for (int i = 0; i < adapter_count; ++i) {
    const std::string group = *rc::gen::element<std::string>("", "G", "H");
    const auto server_encoding = *rc::gen::element(encoding::v1_0, encoding::v1_1);
    const bool has_no_endpoints = *rc::gen::arbitrary<bool>();
    registry.adapter("a" + std::to_string(i), group,
                     has_no_endpoints ? dummy({}, server_encoding) : dummy({i}, server_encoding));
    if (group.empty()) continue;
    auto& ports = groups[group];
    if (!has_no_endpoints && server_encoding == encoding::v1_1) ports.insert(i);
  }
  resolver_client client{registry};
  for (const auto& [group, expected] : groups) {
    const locate_result answer = client.adapter(group);
    RC_ASSERT(answer.status == (expected.empty() ? status::unavailable : status::found));
    if (!answer.is_found()) continue;
    const auto ports = ports_of(answer.proxy);
    RC_ASSERT(std::set<int>(ports.begin(), ports.end()) == expected);
    RC_ASSERT(ports.size() == expected.size());
  }
}

}  // namespace
}  // namespace muster::grid::locator
