#include "muster/locator/resolver.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "muster/locator/test_views.hpp"

namespace muster::locator {
namespace {

using status = locate_result::status;
using testing::application;
using testing::direct;
using testing::dummy;
using testing::identity_of;
using testing::policy;
using testing::ports_of;
using testing::view_builder;

bytes copy(byte_view content) { return {content.begin(), content.end()}; }

/// A resolver with a buffer and a random generator, as each dispatch thread has them.
class resolver_client {
 public:
  explicit resolver_client(const view& from) : from_{from} {}

  locate_result adapter(std::string_view id, encoding requested = encoding::v1_1) {
    return resolver_.find_adapter(from_, id, requested, random_, merged_);
  }
  std::vector<int> ports(std::string_view id, encoding requested = encoding::v1_1) {
    const locate_result answer = adapter(id, requested);
    EXPECT_EQ(answer.answer, status::found) << id;
    return answer.is_found() ? ports_of(answer.proxy) : std::vector<int>{};
  }

 private:
  const view& from_;
  resolver resolver_;
  prng random_{1};
  bytes merged_;
};

TEST(find_object, gives_the_registered_proxy_byte_for_byte) {
  const auto by_adapter = catalog::encoded_proxy::indirect({"hello", "demo"}, "HelloAdapter");
  const auto by_endpoint = direct({"world", ""}, {1, 2}, encoding::v1_0);
  view_builder from;
  from.object(by_adapter, "::Demo::Hello").object(by_endpoint, "::Demo::World");
  EXPECT_EQ(copy(resolver::find_object(from, {"hello", "demo"}).proxy), copy(by_adapter.content()));
  EXPECT_EQ(copy(resolver::find_object(from, {"world", ""}).proxy), copy(by_endpoint.content()));
}

TEST(find_object, answers_unknown_for_another_category_or_an_empty_identity) {
  view_builder from;
  from.object(direct({"hello", "demo"}, {1}), "t");
  EXPECT_EQ(resolver::find_object(from, {"hello", ""}).answer, status::unknown);
  EXPECT_EQ(resolver::find_object(from, {"demo", "hello"}).answer, status::unknown);
  EXPECT_EQ(resolver::find_object(from, {"", ""}).answer, status::unknown);
}

TEST(find_object, finds_names_that_are_very_long_or_have_special_characters) {
  const std::string long_name(70'000, 'x');
  for (const std::string& name : {std::string{"a b"}, std::string{"\"'\\"}, std::string{"a/b@c"},
                                  std::string{"\xc3\xa4\xe2\x82\xac"}, std::string{"nul\0l", 5}, long_name}) {
    view_builder from;
    from.object(direct({name, name}, {1}), name);
    EXPECT_EQ(resolver::find_object(from, {name, name}).answer, status::found);
  }
}

TEST(find_object, finds_the_registrys_own_object_even_if_the_catalog_has_the_same_identity) {
  active_replica master;
  master.name = "Master";
  master.is_master = true;
  master.client = dummy({9});
  view_builder from;
  from.object(direct({"Query", "T"}, {1}), "::Evil").builtins(well_known::make("T", "Master", std::vector{master}));
  EXPECT_EQ(ports_of(resolver::find_object(from, {"Query", "T"}).proxy), std::vector{9});
  EXPECT_EQ(ports_of(resolver::find_object(from, {"Locator", "T"}).proxy), std::vector{9});
}

TEST(find_adapter, answers_unknown_for_an_id_that_was_never_registered) {
  view_builder from;
  from.adapter("A", "", dummy({1}));
  resolver_client ask{from};
  EXPECT_EQ(ask.adapter("B").answer, status::unknown);
  EXPECT_EQ(ask.adapter("").answer, status::unknown);
  EXPECT_TRUE(ask.adapter("B").proxy.empty());
}

TEST(find_adapter, gives_a_dynamic_adapter_as_its_server_registered_it) {
  const auto odd = direct({"some", "thing"}, {1}, encoding::v1_0);
  const auto without_endpoints = dummy({});
  view_builder from;
  from.adapter("A", "", odd).adapter("E", "", without_endpoints);
  resolver_client ask{from};
  EXPECT_EQ(copy(ask.adapter("A").proxy), copy(odd.content())) << "even if it does not support the request's encoding";
  EXPECT_EQ(ask.adapter("E").answer, status::found) << "the proxy is not checked for endpoints";
  EXPECT_EQ(copy(ask.adapter("E").proxy), copy(without_endpoints.content()));
}

TEST(find_adapter, merges_the_endpoints_of_all_members_of_a_dynamic_group_shorter_ids_first) {
  view_builder from;
  from.adapter("m10", "G", dummy({10, 11})).adapter("m2", "G", dummy({2})).adapter("m1", "G", dummy({1}));
  resolver_client ask{from};
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ask.ports("G"), (std::vector{1, 2, 10, 11})) << "always the same";
  const auto view = catalog::parse(ask.adapter("G").proxy).value();
  EXPECT_EQ(identity_of(ask.adapter("G").proxy), "dummy");
  EXPECT_EQ(view.mode, catalog::proxy_mode::twoway);
  EXPECT_EQ(view.encoding, (descriptor::version{1, 1}));
}

TEST(find_adapter, merges_more_endpoints_than_a_size_of_one_byte_can_count) {
  view_builder from;
  for (int i = 0; i < 300; ++i) from.adapter("m" + std::to_string(1000 + i), "G", dummy({i}));
  EXPECT_EQ(resolver_client{from}.ports("G").size(), 300U);
}

TEST(find_adapter, leaves_out_members_that_do_not_speak_the_encoding_of_the_request) {
  view_builder from;
  from.adapter("old", "G", dummy({1}, encoding::v1_0)).adapter("newer", "G", dummy({2}));
  resolver_client ask{from};
  EXPECT_EQ(ask.ports("G"), std::vector{2});
  EXPECT_EQ(ask.ports("G", encoding::v1_0), (std::vector{1, 2})) << "a 1.1 server also supports 1.0";
}

TEST(find_adapter, answers_null_for_a_dynamic_group_whose_members_have_no_endpoints) {
  view_builder from;
  from.adapter("old", "G", dummy({1}, encoding::v1_0)).adapter("bare", "B", dummy({}));
  resolver_client ask{from};
  EXPECT_EQ(ask.adapter("G").answer, status::unavailable);
  EXPECT_EQ(ask.adapter("B").answer, status::unavailable);
  EXPECT_EQ(copy(ask.adapter("B").proxy), (bytes{0, 0}));
}

TEST(find_adapter, forgets_a_dynamic_group_with_its_last_member) {
  view_builder from;
  from.adapter("m", "G", dummy({1})).apply(catalog::unset_adapter{"m"});
  resolver_client ask{from};
  EXPECT_EQ(ask.adapter("G").answer, status::unknown);
  EXPECT_EQ(ask.adapter("m").answer, status::unknown);
}

TEST(find_adapter, answers_null_for_an_adapter_of_an_application_whose_server_does_not_run) {
  view_builder from;
  from.application(application("app", "", nullptr, {{.adapter = "A"}}));
  resolver_client ask{from};
  EXPECT_EQ(ask.adapter("A").answer, status::unavailable);
}

TEST(find_adapter, gives_an_active_adapter_of_an_application_as_a_proxy_with_the_identity_dummy) {
  view_builder from;
  from.application(application("app", "", nullptr, {{.adapter = "A"}, {.adapter = "Old"}}))
      .active("A", direct({"its", "own"}, {7}))
      .active("Old", dummy({8}, encoding::v1_0));
  resolver_client ask{from};
  EXPECT_EQ(identity_of(ask.adapter("A").proxy), "dummy");
  EXPECT_EQ(ask.ports("A"), std::vector{7});
  EXPECT_EQ(ask.adapter("Old").answer, status::unavailable) << "the server does not support 1.1";
  EXPECT_EQ(ask.ports("Old", encoding::v1_0), std::vector{8});
}

/// An application whose replica group "G" has the members m1, m2 and m3, with the priorities 8, 7 and 6. The members
/// whose numbers are in `active` run, and each uses its number as its port.
view_builder three_members(std::shared_ptr<IceGrid::LoadBalancingPolicy> balancing,
                           const std::vector<int>& active = {1, 2, 3}) {
  view_builder from;
  from.application(application("app", "G", std::move(balancing),
                               {{.adapter = "m1", .group = "G", .priority = "8"},
                                {.adapter = "m2", .group = "G", .priority = "7"},
                                {.adapter = "m3", .group = "G", .priority = "6"}}));
  for (const int port : active) from.active("m" + std::to_string(port), dummy({port}));
  return from;
}

TEST(find_adapter, answers_null_for_a_deployed_group_without_active_members) {
  view_builder empty;
  empty.application(application("app", "G", policy<IceGrid::RandomLoadBalancingPolicy>("1"), {}));
  EXPECT_EQ(resolver_client{empty}.adapter("G").answer, status::unavailable);
  const auto none_runs = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("0"), {});
  EXPECT_EQ(resolver_client{none_runs}.adapter("G").answer, status::unavailable);
}

TEST(find_adapter, takes_turns_round_robin) {
  const auto group = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"));
  resolver_client ask{group};
  std::vector<int> taken;
  for (int i = 0; i < 6; ++i) taken.push_back(ask.ports("G").at(0));
  EXPECT_EQ(taken, (std::vector{1, 2, 3, 1, 2, 3}));
  EXPECT_EQ(identity_of(ask.adapter("G").proxy), "dummy");

  const auto two = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("2"));
  resolver_client ask_two{two};
  EXPECT_EQ(ask_two.ports("G"), (std::vector{1, 2}));
  EXPECT_EQ(ask_two.ports("G"), (std::vector{2, 3}));
  EXPECT_EQ(ask_two.ports("G"), (std::vector{3, 1}));

  const auto all = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("0"));
  resolver_client ask_all{all};
  EXPECT_EQ(ask_all.ports("G"), (std::vector{1, 2, 3}));
  EXPECT_EQ(ask_all.ports("G"), (std::vector{2, 3, 1}));
}

TEST(find_adapter, takes_turns_among_the_active_members_only) {
  const auto from = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"), {1, 3});
  resolver_client ask{from};
  std::map<int, int> count;
  for (int i = 0; i < 100; ++i) ++count[ask.ports("G").at(0)];
  EXPECT_EQ(count, (std::map<int, int>{{1, 50}, {3, 50}})) << "2 does not give its turns to 3";
}

TEST(find_adapter, orders_by_ascending_priority_and_skips_inactive_members) {
  const auto all = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("0"));
  EXPECT_EQ(resolver_client{all}.ports("G"), (std::vector{3, 2, 1}));
  const auto two = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("2"));
  EXPECT_EQ(resolver_client{two}.ports("G"), (std::vector{3, 2}));
  const auto without_3 = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("2"), {1, 2});
  EXPECT_EQ(resolver_client{without_3}.ports("G"), (std::vector{2, 1}));
  const auto more_than_there_are = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("7"));
  EXPECT_EQ(resolver_client{more_than_there_are}.ports("G").size(), 3U);
}

TEST(find_adapter, picks_each_subset_with_the_same_probability) {
  for (const auto& balancing :
       {policy<IceGrid::RandomLoadBalancingPolicy>("2"), policy<IceGrid::AdaptiveLoadBalancingPolicy>("2")}) {
    const auto from = three_members(balancing);
    resolver_client ask{from};
    std::map<std::vector<int>, int> count;
    for (int i = 0; i < 6000; ++i) ++count[ask.ports("G")];
    EXPECT_EQ(count.size(), 6U) << "three pairs, each in two orders";
    for (const auto& [ports, times] : count) EXPECT_NEAR(times, 1000, 200);
  }
}

TEST(find_adapter, picks_all_in_random_order_where_n_replicas_is_zero) {
  const auto from = three_members(policy<IceGrid::RandomLoadBalancingPolicy>("0"));
  resolver_client ask{from};
  std::set<std::vector<int>> seen;
  for (int i = 0; i < 200; ++i) {
    auto ports = ask.ports("G");
    seen.insert(ports);
    std::sort(ports.begin(), ports.end());
    EXPECT_EQ(ports, (std::vector{1, 2, 3}));
  }
  EXPECT_EQ(seen.size(), 6U);
}

using ids = std::vector<std::string>;

TEST(find_adapter, waits_only_for_an_adapter_that_may_become_active) {
  auto from = three_members(policy<IceGrid::RandomLoadBalancingPolicy>("1"), {});
  resolver_client ask{from};
  EXPECT_FALSE(ask.adapter("m1").should_wait());
  from.node("n", node_presence::awaited);
  EXPECT_TRUE(ask.adapter("m1").should_wait());
  from.node("n", node_presence::responsive).reported("m1", startability::startable).disabled("m2");
  EXPECT_EQ(ask.adapter("m1").missing.adapters, ids{"m1"});
  EXPECT_FALSE(ask.adapter("m2").should_wait());
}

TEST(find_adapter, answers_with_an_active_member_and_activates_the_inactive_one_that_round_robin_chose) {
  auto from = three_members(policy<IceGrid::RoundRobinLoadBalancingPolicy>("1"), {1});
  from.node("n", node_presence::responsive)
      .reported("m2", startability::startable)
      .reported("m3", startability::starting);
  resolver_client ask{from};
  for (const auto& activated : {ids{}, ids{"m2"}, ids{}}) {
    const auto answer = ask.adapter("G");
    EXPECT_EQ(ports_of(answer.proxy), std::vector{1});
    EXPECT_EQ(answer.missing.adapters, activated);
  }
}

TEST(find_adapter, tries_a_failing_member_last_and_not_at_all_while_another_is_active) {
  auto from = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("1"), {});
  from.node("n", node_presence::responsive).reported("m3", startability::last_resort);
  from.reported("m1", startability::startable).reported("m2", startability::startable);
  EXPECT_EQ(resolver_client{from}.adapter("G").missing.adapters, (ids{"m2", "m1", "m3"}));
  from.active("m2", dummy({2}));
  EXPECT_EQ(resolver_client{from}.adapter("G").missing.adapters, ids{});
}

TEST(find_adapter, orders_by_load_times_load_factor_and_avoids_nodes_that_do_not_answer_pings) {
  view_builder from;
  from.application(application("app", "G", std::make_shared<IceGrid::AdaptiveLoadBalancingPolicy>("0", "5"),
                               {{.adapter = "m1", .group = "G"}, {.adapter = "m2", .group = "G", .node = "m"}}));
  from.node("n", node_presence::responsive, {0, 4, 0}).reported("m1", startability::none).active("m1", dummy({1}));
  from.node("m", node_presence::responsive, {9, 2, 9}).reported("m2", startability::none).active("m2", dummy({2}));
  resolver_client ask{from};
  for (int i = 0; i < 10; ++i) EXPECT_EQ(ask.ports("G"), (std::vector{2, 1}));
  from.reported("m1", startability::none, 0.25F);
  for (int i = 0; i < 10; ++i) EXPECT_EQ(ask.ports("G"), (std::vector{1, 2}));
  from.node("n", node_presence::silent);
  EXPECT_EQ(ask.ports("G"), std::vector{2});
  from.node("m", node_presence::silent);
  EXPECT_EQ(ask.ports("G").size(), 2U) << "the servers of silent nodes may still run";
}

TEST(find_adapter, returns_a_shared_endpoint_only_once) {
  auto from = three_members(policy<IceGrid::OrderedLoadBalancingPolicy>("0"));
  from.active("m2", dummy({3, 2}));
  resolver_client ask{from};
  EXPECT_EQ(copy(ask.adapter("G").proxy), copy(dummy({3, 2, 1}).content()));
}

// For any registrations, the answer is a well-formed proxy with endpoints of members only, and a known group never
// becomes unknown.
RC_GTEST_PROP(find_adapter, answers_with_a_proxy_made_of_members, ()) {
  view_builder from;
  std::map<std::string, std::set<int>> groups;
  const auto count = *rc::gen::inRange(1, 12);
  for (int i = 0; i < count; ++i) {
    const std::string group = *rc::gen::element<std::string>("", "G", "H");
    const auto spoken = *rc::gen::element(encoding::v1_0, encoding::v1_1);
    const bool bare = *rc::gen::arbitrary<bool>();
    from.adapter("a" + std::to_string(i), group, bare ? dummy({}, spoken) : dummy({i}, spoken));
    if (group.empty()) continue;
    auto& ports = groups[group];
    if (!bare && spoken == encoding::v1_1) ports.insert(i);
  }
  resolver_client ask{from};
  for (const auto& [group, expected] : groups) {
    const locate_result answer = ask.adapter(group);
    RC_ASSERT(answer.answer == (expected.empty() ? status::unavailable : status::found));
    if (!answer.is_found()) continue;
    const auto ports = ports_of(answer.proxy);
    RC_ASSERT(std::set<int>(ports.begin(), ports.end()) == expected);
    RC_ASSERT(ports.size() == expected.size());
  }
}

}  // namespace
}  // namespace muster::locator
