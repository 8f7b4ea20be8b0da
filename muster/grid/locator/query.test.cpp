#include "muster/grid/locator/query.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "muster/grid/locator/listing.hpp"
#include "muster/grid/locator/test_views.hpp"

namespace muster::grid::locator {
namespace {

using testing::application;  // takes a name, a replica group's id and policy, and the servers
using testing::direct;       // a proxy with the given identity and ports
using testing::dummy;        // a proxy with one endpoint for each given port
using testing::identity_of;
using testing::policy;  // its argument is the group's n-replicas
using testing::view_builder;

bytes copy(byte_view content) { return {content.begin(), content.end()}; }

std::shared_ptr<const well_known> master_builtins() {
  active_replica master;
  master.name = "Master";
  master.is_master = true;
  master.client = dummy({9});
  master.server = dummy({9});
  return well_known::make(/*instance_name=*/"T", "Master", std::vector{master});
}

IceGrid::ObjectDescriptor object_descriptor(std::string name, std::string category, std::string type) {
  IceGrid::ObjectDescriptor object;
  object.id = {std::move(name), std::move(category)};
  object.type = std::move(type);
  return object;
}

std::vector<std::string> identities(const std::vector<byte_view>& proxies) {
  std::vector<std::string> out;
  for (const byte_view proxy : proxies) out.push_back(identity_of(proxy));
  return out;
}

std::vector<std::string> identities(const std::vector<object_entry>& entries) {
  std::vector<std::string> out;
  for (const auto& entry : entries) out.push_back(identity_of(entry.proxy));
  return out;
}

TEST(query, by_type_gives_null_or_nothing_for_a_type_without_objects) {
  view_builder registry;
  prng random{1};
  // Two zero bytes encode the null proxy.
  EXPECT_EQ(copy(find_object_of_type(registry, "::No", random)), (bytes{0, 0}));
  EXPECT_EQ(copy(find_object_of_type_on_least_loaded_node(registry, {"::No", {}}, random)), (bytes{0, 0}));
  EXPECT_TRUE(find_all_objects_of_type(registry, "::No").empty());
  EXPECT_TRUE(find_all_objects_of_type(registry, "").empty());
}

TEST(query, by_type_picks_each_object_with_the_same_probability) {
  view_builder registry;
  for (int i = 0; i < 10; ++i) registry.object(direct({"o" + std::to_string(i), ""}, {i}), "::T");
  registry.object(direct({"other", ""}, {1}), "::Other");
  prng random{1};
  std::map<std::string, int> counts;
  for (int i = 0; i < 10'000; ++i) ++counts[identity_of(find_object_of_type(registry, "::T", random))];
  EXPECT_EQ(counts.size(), 10U);
  for (const auto& [id, count] : counts) EXPECT_NEAR(count, 1000, 200) << id;
}

TEST(query, by_type_includes_the_registrys_own_objects) {
  view_builder registry;
  registry.builtins(master_builtins());
  prng random{1};
  EXPECT_EQ(identity_of(find_object_of_type(registry, "::IceGrid::Registry", random)), "T/Registry");
  EXPECT_EQ(identities(find_all_objects_of_type(registry, "::Ice::Locator")), std::vector<std::string>{"T/Locator"});
  registry.object(direct({"mine", ""}, {1}), "::Ice::Locator");
  EXPECT_EQ(find_all_objects_of_type(registry, "::Ice::Locator").size(), 2U);
  std::map<std::string, int> counts;
  for (int i = 0; i < 1000; ++i) ++counts[identity_of(find_object_of_type(registry, "::Ice::Locator", random))];
  EXPECT_EQ(counts.size(), 2U);
}

TEST(query, on_the_least_loaded_node_prefers_objects_that_need_no_node_while_all_nodes_are_down) {
  view_builder registry;
  registry.application(application("app", "", nullptr,
                                   {{.adapter = "Deployed", .objects = {object_descriptor("deployed", "", "::T")}}}));
  prng random{1};
  EXPECT_EQ(identity_of(find_object_of_type_on_least_loaded_node(registry, {"::T", {}}, random)), "deployed")
      << "an object that needs a node is better than none";
  registry.object(direct({"a", ""}, {1}), "::T").object(catalog::encoded_proxy::indirect({"b", ""}, "Dynamic"), "::T");
  std::map<std::string, int> counts;
  for (int i = 0; i < 1000; ++i) {
    ++counts[identity_of(find_object_of_type_on_least_loaded_node(registry, {"::T", {}}, random))];
  }
  EXPECT_EQ(counts.size(), 2U);
  EXPECT_EQ(counts.count("deployed"), 0U);
  EXPECT_NEAR(counts["a"], 500, 100);
}

/// Two objects of type "::T": "a" in adapter "A" on node "n", and "b" in adapter "B" on node "m". Each node has three
/// load averages, for 1, 5 and 15 minutes. Each node has reported that it can start its adapter's server.
view_builder objects_on_two_nodes() {
  view_builder registry;
  registry.application(application("app", "", nullptr,
                                   {{.adapter = "A", .objects = {object_descriptor("a", "", "::T")}},
                                    {.adapter = "B", .objects = {object_descriptor("b", "", "::T")}, .node = "m"}}));
  registry.node("n", node_presence::responsive, {1, 0, 3}).reported("A", startability::startable);
  registry.node("m", node_presence::responsive, {2, 0, 2}).reported("B", startability::startable);
  return registry;
}

TEST(query, on_the_least_loaded_node_compares_the_load_average_of_the_requested_period) {
  const auto registry = objects_on_two_nodes();
  prng random{1};
  const auto pick = [&](load_sample sample) {
    return identity_of(find_object_of_type_on_least_loaded_node(registry, {"::T", sample}, random));
  };
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(pick(load_sample::one_minute), "a");
    EXPECT_EQ(pick(load_sample::fifteen_minutes), "b");
  }
}

TEST(query, by_type_leaves_out_the_objects_of_disabled_servers) {
  auto registry = objects_on_two_nodes();
  registry.disabled("A");  // disables the server of adapter "A"
  prng random{1};
  for (int i = 0; i < 10; ++i) EXPECT_EQ(identity_of(find_object_of_type(registry, "::T", random)), "b");
  EXPECT_EQ(identity_of(find_object_of_type_on_least_loaded_node(registry, {"::T", {}}, random)), "b");
  EXPECT_EQ(identities(find_all_objects_of_type(registry, "::T")), std::vector<std::string>{"b"});
  registry.disabled("B");
  EXPECT_EQ(copy(find_object_of_type(registry, "::T", random)), (bytes{0, 0}));
}

TEST(query, all_of_a_type_come_in_the_order_of_ice_3_7) {
  view_builder registry;
  registry.application(
      application("app", "", nullptr,
                  {{.adapter = "A",
                    .objects = {object_descriptor("zz", "", "::T"), object_descriptor("y", "cat", "::T"),
                                object_descriptor("long name", "", "::T")}}}));
  for (const auto& id :
       std::vector<catalog::identity_view>{{"b", ""}, {"a", "cat"}, {"a", ""}, {"B", ""}, {"aaa", ""}, {"ab", ""}}) {
    registry.object(direct(id, {1}), "::T");
  }
  // The application's objects come first, by category and then name. The others follow by name and then category, and
  // among them shorter names come first.
  EXPECT_EQ(identities(find_all_objects_of_type(registry, "::T")),
            (std::vector<std::string>{"long name", "zz", "cat/y", "B", "a", "cat/a", "b", "ab", "aaa"}));
}

TEST(query, for_all_objects_of_a_type_returns_all_even_if_they_are_too_many_to_sort) {
  view_builder registry;
  registry.builtins(master_builtins());
  for (std::size_t i = 0; i <= ordered_objects_max; ++i) {
    registry.object(direct({std::to_string(i), ""}, {1}), "::IceGrid::Query");
  }
  auto ids = identities(find_all_objects_of_type(registry, "::IceGrid::Query"));
  EXPECT_EQ(ids.size(), ordered_objects_max + 2) << "the list includes the registry's own Query object";
  std::sort(ids.begin(), ids.end());
  EXPECT_EQ(std::adjacent_find(ids.begin(), ids.end()), ids.end());
}

TEST(query, all_replicas_differ_from_the_given_proxy_only_in_the_adapter_id) {
  view_builder registry;
  registry.adapter("dy10", "G", dummy({1})).adapter("dy2", "G", dummy({})).adapter("alone", "", dummy({3}));
  catalog::descriptor::proxy_options options;
  options.facet = "f";
  options.mode = catalog::proxy_mode::oneway;
  const auto proxy = catalog::encoded_proxy::indirect({"obj", "c"}, "G", options);
  const auto replicas = find_all_replicas(registry, proxy.view());
  ASSERT_EQ(replicas.size(), 2U);
  EXPECT_EQ(replicas[0], copy(catalog::encoded_proxy::indirect({"obj", "c"}, "dy2", options).content()));
  EXPECT_EQ(replicas[1], copy(catalog::encoded_proxy::indirect({"obj", "c"}, "dy10", options).content()));
}

TEST(query, all_replicas_of_a_well_known_object_come_from_its_registered_proxy) {
  view_builder registry;
  registry.adapter("dy", "G", dummy({1}))
      .object(catalog::encoded_proxy::indirect({"obj", ""}, "G"), "::T")
      .object(direct({"direct", ""}, {1}), "::T");
  EXPECT_EQ(find_all_replicas(registry, direct({"obj", ""}, {5}).view()),
            std::vector<bytes>{copy(catalog::encoded_proxy::indirect({"obj", ""}, "dy").content())})
      << "the endpoints of the given proxy do not count";
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy::indirect({"direct", ""}, "").view()).empty());
}

TEST(query, all_replicas_include_members_that_are_not_available) {
  view_builder registry;
  registry.application(application("app", "G", policy<IceGrid::RandomLoadBalancingPolicy>("1"),
                                   {{.adapter = "m2", .group = "G"}, {.adapter = "m1", .group = "G"}}));
  EXPECT_EQ(find_all_replicas(registry, catalog::encoded_proxy::indirect({"obj", ""}, "G").view()),
            (std::vector<bytes>{copy(catalog::encoded_proxy::indirect({"obj", ""}, "m1").content()),
                                copy(catalog::encoded_proxy::indirect({"obj", ""}, "m2").content())}));
}

TEST(query, all_replicas_are_empty_for_a_proxy_that_is_not_replicated) {
  view_builder registry;
  registry.adapter("alone", "", dummy({3})).builtins(master_builtins());
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy{}.view()).empty());
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy::indirect({"obj", ""}, "alone").view()).empty());
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy::indirect({"obj", ""}, "unknown").view()).empty());
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy::indirect({"obj", ""}, "").view()).empty());
  EXPECT_TRUE(find_all_replicas(registry, catalog::encoded_proxy::indirect({"Query", "T"}, "").view()).empty());
}

TEST(listing, of_an_object_has_its_proxy_type_and_application) {
  view_builder registry;
  registry.builtins(master_builtins())
      .object(direct({"a", ""}, {1}), "::T")
      .application(application("app", "", nullptr, {{.adapter = "A", .objects = {object_descriptor("d", "", "::D")}}}));
  const auto builtin = find_object_entry(registry, {"Query", "T"});
  ASSERT_TRUE(builtin);
  EXPECT_EQ(builtin->type, "::IceGrid::Query");
  const auto deployed = find_object_entry(registry, {"d", ""});
  ASSERT_TRUE(deployed);
  EXPECT_EQ(deployed->application, "app");
  EXPECT_EQ(copy(deployed->proxy), copy(catalog::encoded_proxy::indirect({"d", ""}, "A").content()));
  const auto unknown = find_object_entry(registry, {"x", "c"});
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error(), (error{errc::not_found, "no object 'c/x' is registered"}));
}

TEST(listing, of_objects_has_those_that_match_the_pattern) {
  view_builder registry;
  registry.builtins(master_builtins()).object(direct({"a", "cat"}, {1}), "::T").object(direct({"b", ""}, {1}), "::T");
  EXPECT_EQ(identities(list_objects(registry, pattern{"cat/*"})), std::vector<std::string>{"cat/a"});
  EXPECT_EQ(identities(list_objects(registry, pattern{"b"})), std::vector<std::string>{"b"});
  const std::vector<std::string> expected{"cat/a", "b", "T/Query", "T/Locator", "T/Registry", "T/LocatorRegistry"};
  auto listed = identities(list_objects(registry, pattern{"*"}));
  EXPECT_EQ(listed, identities(list_objects(registry, pattern{""})));
  EXPECT_EQ(listed, expected);
  EXPECT_EQ(identities(list_objects_of_type(registry, "::Ice::LocatorRegistry")),
            std::vector<std::string>{"T/LocatorRegistry"});
}

TEST(listing, of_objects_matches_the_pattern_against_the_escaped_text_of_the_identity) {
  const std::vector<catalog::identity_view> ids{{"a/b", "c"}, {"a b", "c d"},    {"\"q\"", ""}, {"it's", "x"},
                                                {"\\", ""},   {"\xc3\xa4", "u"}, {"tab\t", ""}, {"n", "a/b"}};
  view_builder registry;
  for (const auto& id : ids) registry.object(direct(id, {1}), "::T");
  for (const auto& id : ids) {
    const std::string text = catalog::to_text(id);
    EXPECT_EQ(identities(list_objects(registry, pattern{text})), std::vector<std::string>{text});
  }
}

TEST(listing, of_adapters_has_the_members_of_groups_and_null_for_inactive_adapters) {
  view_builder registry;
  registry.adapter("dyn", "DG", dummy({1}))
      .application(application("app", "G", policy<IceGrid::RandomLoadBalancingPolicy>("1"),
                               {{.adapter = "m1", .group = "G"}, {.adapter = "m2", .group = "G"}}))
      .active("m2", dummy({2}));
  const auto group = find_adapter_entries(registry, "G");
  ASSERT_TRUE(group);
  ASSERT_EQ(group->size(), 2U);
  EXPECT_EQ((*group)[0].id, "m1");
  EXPECT_EQ(copy((*group)[0].proxy), (bytes{0, 0}));
  EXPECT_EQ((*group)[0].replica_group, "G");
  EXPECT_EQ(copy((*group)[1].proxy), copy(dummy({2}).content()));
  EXPECT_EQ(find_adapter_entries(registry, "DG")->at(0).id, "dyn");
  EXPECT_EQ(find_adapter_entries(registry, "dyn")->at(0).replica_group, "DG");
  EXPECT_EQ(find_adapter_entries(registry, "m1")->size(), 1U);
  EXPECT_EQ(find_adapter_entries(registry, "none").error(),
            (error{errc::not_found, "no adapter or replica group 'none' is registered"}));
  EXPECT_EQ(find_adapter_entries(registry, "").error().code, errc::not_found);
  EXPECT_EQ(list_adapter_ids(registry), (std::vector<std::string_view>{"G", "m1", "m2", "dyn", "DG"}));
}

TEST(listing, of_a_deployed_group_without_members_is_empty_and_not_an_error) {
  view_builder registry;
  registry.application(application("app", "G", policy<IceGrid::RandomLoadBalancingPolicy>("1"), {}));
  const auto group = find_adapter_entries(registry, "G");
  ASSERT_TRUE(group);
  EXPECT_TRUE(group->empty());
}

}  // namespace
}  // namespace muster::grid::locator
