#include "muster/receptionist/cluster_store.hpp"

#include <set>

#include "muster/receptionist/group_router.hpp"
#include "muster/receptionist/test_receptionists.hpp"

namespace muster::receptionist::testing {
namespace {

class receptionists_of : public ::testing::TestWithParam<std::size_t> {};
INSTANTIATE_TEST_SUITE_P(nodes, receptionists_of, ::testing::Values(2, 3));

TEST_P(receptionists_of, show_a_registration_to_a_remote_subscriber_within_one_hop) {
  receptionists nodes;
  nodes.start_all(GetParam());
  (void)nodes.take_listings("B");
  nodes.add("A", "one");
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.cluster.run(milliseconds{1});
  const auto listings = nodes.take_listings("B");
  ASSERT_EQ(listings.size(), 1U);
  EXPECT_EQ(paths_of(listings[0].refs), paths{"A/user/one"});
  EXPECT_EQ(listings[0].refs[0].address().node, nodes.cluster.at("A").handle->self());
}

TEST_P(receptionists_of, answer_find_with_the_registrations_of_other_nodes) {
  receptionists nodes;
  nodes.start_all(GetParam());
  nodes.add("A", "one");
  nodes.add("B", "two");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(2); }, nodes.hop_time()));
  probe<listing<text_message>> asker{nodes.cluster.system("B")};
  nodes.at("B").tell(find{texts_key, asker.ref()});
  nodes.cluster.run(milliseconds{1});
  ASSERT_EQ(asker.messages().size(), 1U);
  EXPECT_EQ(paths_of(asker.messages()[0].refs), (paths{"A/user/one", "/user/two"}));
}

TEST_P(receptionists_of, take_a_deregistered_actor_out_of_every_listing) {
  receptionists nodes;
  nodes.start_all(GetParam());
  const auto service = nodes.add("A", "one").ref();
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  probe<deregistered> answers{nodes.cluster.system("A")};
  nodes.at("A").tell(deregister{texts_key, service, answers.ref()});
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(0); }, nodes.hop_time()));
  EXPECT_EQ(answers.messages().size(), 1U);
  EXPECT_FALSE(service.is_stopped());
}

TEST_P(receptionists_of, list_an_actor_registered_while_alive_until_it_stops) {
  receptionists nodes;
  nodes.start_all(GetParam());
  const auto service = nodes.actor("A", "one").ref();
  nodes.at("A").tell(register_{texts_key, service}.while_alive());
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.cluster.system("A").stop(service);
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(0); }, nodes.hop_time()));
}

TEST_P(receptionists_of, send_one_listing_for_registrations_that_are_made_together) {
  receptionists nodes;
  nodes.start_all(GetParam());
  (void)nodes.take_listings("B");
  for (const std::string name : {"one", "two", "three"}) nodes.add("A", name);
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(3); }, nodes.hop_time()));
  nodes.cluster.run(seconds{3});
  EXPECT_EQ(nodes.take_listings("B").size(), 1U) << "later gossip rounds cause no further listing";
}

TEST(a_registration, reaches_all_subscribers_in_one_hop) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("A", "one");
  nodes.cluster.run(nodes.hop_time());
  for (const char* name : {"A", "B", "C"}) {
    const auto listings = nodes.take_listings(name);
    ASSERT_EQ(listings.size(), 3U) << name;
    EXPECT_FALSE(listings[0].is_complete()) << name;
    EXPECT_TRUE(listings[1].is_complete() && listings[1].refs.empty()) << name;
    EXPECT_EQ(listings[2].refs.size(), 1U) << name;
  }
}

TEST(a_registration, whose_push_is_lost_arrives_within_two_rounds) {
  receptionists nodes;
  nodes.start_all(2);
  nodes.cluster.network.cut("at-A", "at-B");
  nodes.add("A", "one");
  nodes.cluster.run(nodes.hop_time());
  EXPECT_EQ(nodes.refs("A"), paths{"/user/one"});
  EXPECT_TRUE(nodes.refs("B").empty());
  nodes.cluster.network.heal_all();
  EXPECT_TRUE(nodes.run_until_refs("B", {"A/user/one"}, 2 * nodes.at("B").settings().gossip_interval));
}

TEST(a_find, gets_one_listing_from_the_view_of_its_node) {
  receptionists nodes;
  nodes.start_all(2);
  nodes.add("A", "known");
  ASSERT_TRUE(nodes.run_until_refs("B", {"A/user/known"}, nodes.hop_time()));
  nodes.cluster.network.cut("at-A", "at-B");
  nodes.add("A", "unknown");
  probe<listing<text_message>> asker{nodes.cluster.system("B")};
  nodes.at("B").tell(find{texts_key, asker.ref()});
  nodes.cluster.run(milliseconds{1});
  ASSERT_EQ(asker.messages().size(), 1U);
  EXPECT_EQ(paths_of(asker.messages()[0].refs), paths{"A/user/known"});
  nodes.cluster.network.heal_all();
  nodes.cluster.run(seconds{5});
  EXPECT_TRUE(nodes.all_nodes_list(2));
  EXPECT_EQ(asker.messages().size(), 1U);
}

// --- refs of a listing ---

TEST(refs_of_a_remote_listing, can_be_sent_to_and_watched) {
  receptionists nodes;
  nodes.start_all(2);
  probe<text_message>& service = nodes.add("A", "one");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  const auto remote = nodes.at("B").lookup(texts_key).refs[0];
  std::vector<std::string> received;
  const auto watcher = nodes.cluster.system("B").spawn<text_message>(
      "watcher", [&](actor_context<text_message>& self, const text_message& sent) {
        received.push_back(sent.text);
        if (sent.text == "go") self.watch(remote, text_message{"ended"});
      });
  watcher.tell(text_message{"go"});
  remote.tell(text_message{"hello"});
  ASSERT_TRUE(nodes.cluster.run_until([&] { return !service.messages().empty(); }, nodes.hop_time()));
  EXPECT_EQ(service.messages()[0].text, "hello");
  nodes.cluster.run(seconds{1});
  nodes.cluster.system("A").stop(service.ref());
  const std::vector<std::string> expected{"go", "ended"};
  EXPECT_TRUE(nodes.cluster.run_until([&] { return received == expected; }, seconds{1}));
  nodes.cluster.run(seconds{3});
  EXPECT_EQ(received, expected) << "the end is reported once";
  EXPECT_EQ(nodes.refs("B"), paths{"A/user/one"}) << "without while_alive(), a stopped actor stays registered";
}

TEST(refs_of_a_remote_listing, equal_those_that_arrive_in_a_message) {
  receptionists nodes;
  nodes.start_all(2);
  probe<text_message>& service = nodes.add("A", "one");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  // Build the ref as if it had arrived at B in a message.
  const auto decoded =
      muster::message::remote_ref_of<text_message>(nodes.cluster.system("B").kernel(), service.ref().address());
  EXPECT_EQ(any_ref{nodes.at("B").lookup(texts_key).refs[0]}, any_ref{decoded});
}

// --- nodes that leave and join ---

TEST(a_node_that_is_removed, leaves_a_smaller_listing) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("A", "stays");
  nodes.add("C", "goes");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(2); }, nodes.hop_time()));
  nodes.kill("C");
  EXPECT_TRUE(nodes.run_until_refs("B", {"A/user/stays"}, milliseconds{100}))
      << "the killed node is unreachable immediately";
  EXPECT_EQ(nodes.all_refs("B").size(), 2U);
  nodes.cluster.run(milliseconds{1});
  (void)nodes.take_listings("B");
  EXPECT_TRUE(
      nodes.cluster.run_until([&] { return nodes.all_refs("B").size() == 1 && nodes.all_refs("A").size() == 1; },
                              nodes.cluster.settings.membership.removal_timeout + seconds{5}));
  nodes.cluster.run(milliseconds{1});
  const auto listings = nodes.take_listings("B");
  ASSERT_EQ(listings.size(), 1U);
  EXPECT_EQ(paths_of(listings[0].all_refs), paths{"A/user/stays"});
}

TEST(a_node_that_leaves, has_its_registrations_removed_immediately) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("C", "goes");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.cluster.leave("C");
  EXPECT_TRUE(
      nodes.cluster.run_until([&] { return nodes.all_refs("A").empty() && nodes.all_refs("B").empty(); }, seconds{1}));
  EXPECT_EQ(nodes.refs("C"), paths{"/user/goes"}) << "the node still lists its own actor";
}

TEST(a_node_that_cannot_be_reached, is_listed_only_in_all_refs_until_it_is_reachable_again) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("C", "far");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  (void)nodes.take_listings("A");
  nodes.cluster.split({"C"});
  ASSERT_TRUE(nodes.run_until_refs("A", {}, seconds{3}));
  EXPECT_EQ(nodes.all_refs("A"), paths{"C/user/far"});
  nodes.cluster.network.heal_all();
  EXPECT_TRUE(nodes.run_until_refs("A", {"C/user/far"}, seconds{8}));
  nodes.cluster.run(seconds{3});
  const auto listings = nodes.take_listings("A");
  ASSERT_EQ(listings.size(), 2U) << "one listing for each real change";
  EXPECT_TRUE(listings[0].refs.empty());
  EXPECT_EQ(listings[0].all_refs.size(), 1U);
  EXPECT_EQ(paths_of(listings[1].refs), paths{"C/user/far"});
}

TEST(a_link_that_flaps, causes_no_flood_of_listings) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("C", "far");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  (void)nodes.take_listings("A");
  for (int i = 0; i < 50; ++i) {
    nodes.cluster.network.break_connection("at-A", "at-C");
    nodes.cluster.network.cut("at-A", "at-C");
    nodes.cluster.run(milliseconds{50});
    nodes.cluster.network.heal_all();
    nodes.cluster.run(milliseconds{50});
  }
  nodes.cluster.run(seconds{5});
  EXPECT_TRUE(nodes.take_listings("A").empty());
  EXPECT_EQ(nodes.refs("A"), paths{"C/user/far"});
}

TEST(a_registration_before_joining, is_listed_everywhere_after_the_join) {
  receptionists nodes;
  nodes.start("A");
  nodes.add("A", "one");
  nodes.start("B", {"A"});
  nodes.add("B", "two");
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(2); }, seconds{5}));
}

TEST(a_registration_at_the_instant_of_joining, notifies_subscribers) {
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    receptionists nodes{seed};
    nodes.start("A");
    nodes.cluster.run(seconds{1});
    nodes.start("B", {"A"});
    nodes.cluster.run(duration{static_cast<duration::rep>(nodes.cluster.random().below(5'000'000))});
    nodes.add("A", "here");
    nodes.add("B", "there");
    EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(2); }, seconds{2})) << "seed " << seed;
    nodes.cluster.run(milliseconds{1});
    EXPECT_EQ(nodes.take_listings("A").back().refs.size(), 2U);
    EXPECT_EQ(nodes.take_listings("B").back().refs.size(), 2U);
  }
}

TEST(an_actor_stopped_and_respawned_under_its_name, is_registered_with_its_new_address) {
  receptionists nodes;
  nodes.start_all(2);
  const auto before = nodes.actor("A", "one").ref();
  nodes.at("A").tell(register_{texts_key, before}.while_alive());
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.cluster.system("A").stop(before);
  ASSERT_TRUE(nodes.cluster.run_until([&] { return before.is_stopped(); }, seconds{1}));
  const auto after = nodes.actor("A", "one").ref();
  nodes.at("A").tell(register_{texts_key, after}.while_alive());
  nodes.cluster.run(seconds{1});
  const auto refs = nodes.at("B").lookup(texts_key).refs;
  ASSERT_EQ(refs.size(), 1U);
  EXPECT_EQ(refs[0].address(), after.address());
  EXPECT_NE(refs[0].address(), before.address());
}

TEST(a_node_restarted_at_the_same_address, leaves_nothing_stale) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("C", "old");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.kill("C", /*quietly=*/true);
  nodes.start("C", {"A"});
  nodes.add("C", "new");
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_refs("A") == paths{"C/user/new"}; }, seconds{1}));
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_refs("B") == paths{"C/user/new"}; }, seconds{1}));
  EXPECT_EQ(nodes.at("A").lookup(texts_key).refs[0].address().node, nodes.cluster.at("C").handle->self());
}

TEST(a_registration_after_a_deregistration, lists_the_same_actor_again_on_all_nodes) {
  receptionists nodes;
  nodes.start_all(2);
  const auto service = nodes.add("A", "one").ref();
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  for (int i = 0; i < 10; ++i) {
    nodes.at("A").tell(deregister{texts_key, service});
    if (i % 2 == 0) nodes.cluster.run(milliseconds{i});
    nodes.at("A").tell(register_{texts_key, service});
    EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  }
  nodes.at("A").tell(deregister{texts_key, service});
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(0); }, nodes.hop_time()));
}

TEST(a_node_that_comes_back_under_a_new_incarnation, changes_nothing_for_its_own_subscribers) {
  receptionists nodes;
  nodes.start_all(3);
  nodes.add("C", "one");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  const auto before = nodes.cluster.at("C").handle->self();
  nodes.cluster.split({"C"});
  nodes.cluster.run(nodes.cluster.settings.membership.removal_timeout + seconds{8});
  ASSERT_TRUE(nodes.all_refs("A").empty());
  (void)nodes.take_listings("C");
  nodes.cluster.network.heal_all();
  ASSERT_TRUE(
      nodes.cluster.run_until([&] { return nodes.all_nodes_list(1) && nodes.cluster.all_joined(); }, minutes{1}));
  nodes.cluster.run(seconds{2});
  const auto after = nodes.cluster.at("C").handle->self();
  EXPECT_GT(after.incarnation, before.incarnation);
  EXPECT_EQ(nodes.at("A").lookup(texts_key).refs[0].address().node, after);
  EXPECT_TRUE(nodes.take_listings("C").empty());
  EXPECT_EQ(nodes.at("C").lookup(texts_key).refs[0].address().node, after) << "a local ref has the new incarnation";
}

// --- random sequences of changes ---

/// Registers and deregisters on all nodes, while the network loses, duplicates and reorders frames. No subscriber may
/// see a removed entry come back, and in the end all subscribers must see the same entries.
TEST(a_subscriber, never_sees_an_entry_come_back_that_was_removed) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    receptionists nodes{seed};
    nodes.start_all(3);
    nodes.cluster.network.link_faults = {
        .lost_percent = 10, .duplicated_percent = 10, .delay_max = milliseconds{30}, .in_order = false};
    std::map<std::string, std::set<std::string>> listed_by_node;
    std::map<std::string, std::set<std::string>> removed_by_node;
    const auto check_listings = [&] {
      for (const std::string node : {"A", "B", "C"}) {
        for (const auto& update : nodes.take_listings(node)) {
          std::set<std::string> addresses;
          for (const auto& ref : update.all_refs) addresses.insert(fmt::format("{}", ref.address()));
          for (const auto& address : listed_by_node[node]) {
            if (!addresses.contains(address)) removed_by_node[node].insert(address);
          }
          for (const auto& address : addresses) {
            EXPECT_FALSE(removed_by_node[node].contains(address))
                << address << " came back at " << node << ", seed " << seed;
          }
          listed_by_node[node] = std::move(addresses);
        }
      }
    };
    std::vector<std::pair<std::string, actor_ref<text_message>>> registrations;
    for (int step = 0; step < 150; ++step) {
      const std::string node = test_cluster::name_of(static_cast<std::size_t>(nodes.cluster.random().below(3)));
      if (registrations.empty() || nodes.cluster.random().chance(3, 5)) {
        registrations.emplace_back(node, nodes.add(node, "actor" + std::to_string(step)).ref());
      } else {
        const auto it =
            registrations.begin() + static_cast<std::ptrdiff_t>(nodes.cluster.random().below(registrations.size()));
        nodes.at(it->first).tell(deregister{texts_key, it->second});
        registrations.erase(it);
      }
      nodes.cluster.run(duration{static_cast<duration::rep>(nodes.cluster.random().below(60'000'000))});
      check_listings();
    }
    nodes.cluster.network.link_faults = {};
    std::set<std::string> expected;
    for (const auto& [node, ref] : registrations) expected.insert(fmt::format("{}", ref.address()));
    EXPECT_TRUE(nodes.cluster.run_until(
        [&] {
          check_listings();
          return listed_by_node["A"] == expected && listed_by_node["B"] == expected && listed_by_node["C"] == expected;
        },
        seconds{30}))
        << "seed " << seed;
  }
}

// --- starting ---

TEST(starting_a_receptionist, twice_with_the_same_node_gives_the_same_one) {
  receptionists nodes;
  nodes.start("A");
  const auto second =
      start(nodes.cluster.system("A"), nodes.cluster.at("A").handle, options{}.max_subscribers_per_key(7));
  EXPECT_EQ(second, nodes.at("A"));
  EXPECT_EQ(second.settings().max_subscribers_per_key, 1000U) << "its options stay as they are";
  const auto local = try_start(nodes.cluster.system("A"), nullptr);
  ASSERT_TRUE(local);
  EXPECT_EQ(*local, second);
}

TEST(starting_a_receptionist, for_a_standalone_node_and_then_with_a_cluster_fails_and_explains_why) {
  test_cluster nodes;
  nodes.start("A");
  (void)start(nodes.system("A"), std::shared_ptr<cluster::node>{});
  const auto second = try_start(nodes.system("A"), nodes.at("A").handle);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, errc::conflict);
  EXPECT_EQ(second.error().message,
            "the receptionist of 'A' was started for this node alone and cannot join a cluster now: start it with the "
            "cluster first");
}

TEST(starting_a_receptionist, with_the_node_of_another_system_is_an_error) {
  receptionists nodes;
  nodes.start_all(2);
  EXPECT_EQ(try_start(nodes.cluster.system("A"), nodes.cluster.at("B").handle).error().code, errc::conflict);
}

// --- stopping ---

TEST(a_receptionist_that_is_stopped, withdraws_its_registrations_immediately_while_its_node_keeps_running) {
  receptionists nodes;
  nodes.start_all(2);
  nodes.add("A", "one");
  nodes.add("A", "two");
  nodes.add("B", "other");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(3); }, nodes.hop_time()));
  (void)nodes.take_listings("B");
  nodes.cluster.system("A").stop(nodes.at("A").ref());
  EXPECT_TRUE(nodes.run_until_refs("B", {"/user/other"}, nodes.hop_time()));
  nodes.cluster.run(seconds{3});
  const auto listings = nodes.take_listings("B");
  ASSERT_EQ(listings.size(), 1U);
  EXPECT_EQ(paths_of(listings[0].all_refs), paths{"/user/other"});
  EXPECT_TRUE(nodes.cluster.all_joined());
}

TEST(a_receptionist_that_is_stopped, can_be_replaced_by_a_new_one_on_its_node) {
  receptionists nodes;
  nodes.start_all(2);
  const auto survivor = nodes.add("A", "kept").ref();
  nodes.add("A", "old");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(2); }, nodes.hop_time()));
  const auto first = nodes.at("A");
  nodes.cluster.system("A").stop(first.ref());
  ASSERT_TRUE(nodes.cluster.run_until([&] { return first.ref().is_stopped(); }, seconds{1}));
  nodes.start_receptionist("A");
  EXPECT_NE(nodes.at("A"), first);
  nodes.at("A").tell(register_{texts_key, survivor});
  EXPECT_TRUE(nodes.run_until_refs("B", {"A/user/kept"}, seconds{1}));
  nodes.cluster.run(seconds{3});
  EXPECT_EQ(nodes.refs("B"), paths{"A/user/kept"});
  EXPECT_EQ(nodes.refs("A"), paths{"/user/kept"});
}

TEST(a_receptionist_that_is_stopped, withdraws_many_registrations_but_not_those_of_its_successor) {
  constexpr std::size_t key_count = 5'000;
  receptionists nodes;
  nodes.start_all(2);
  const auto service = nodes.actor("A", "one").ref();
  for (std::size_t i = 0; i < key_count; ++i) {
    nodes.at("A").tell(register_{service_key<text_message>{fmt::format("k{}", i)}, service});
  }
  const auto count_at = [&](const std::string& name) {
    return nodes.cluster.inspect(
        name, [](const cluster::node_core& core) { return core.registrations().registration_count(); });
  };
  ASSERT_TRUE(nodes.cluster.run_until([&] { return count_at("B") == key_count; }, seconds{5}));
  const auto first = nodes.at("A");
  nodes.cluster.system("A").stop(first.ref());
  ASSERT_TRUE(nodes.cluster.run_until([&] { return first.ref().is_stopped(); }, seconds{1}));
  nodes.start_receptionist("A");
  nodes.at("A").tell(register_{service_key<text_message>{"k17"}, service});
  EXPECT_TRUE(nodes.cluster.run_until([&] { return count_at("A") == 1 && count_at("B") == 1; }, seconds{5}));
  nodes.cluster.run(seconds{3});
  EXPECT_EQ(nodes.at("B").lookup(service_key<text_message>{"k17"}).refs.size(), 1U);
}

TEST(a_system_that_shuts_down_without_leaving_first, has_its_registrations_removed_immediately) {
  receptionists nodes;
  nodes.start_all(2);
  nodes.add("A", "one");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  nodes.cluster.system("A").begin_shutdown();
  EXPECT_TRUE(nodes.cluster.run_until([&] { return nodes.all_refs("B").empty(); }, seconds{1}));
}

// --- the gossip interval ---

TEST(the_gossip_interval, that_is_given_to_the_receptionist_is_used_by_its_node) {
  receptionists nodes;
  nodes.start("A", {}, options{}.gossip_interval(milliseconds{100}));
  nodes.start("B", {"A"}, options{}.configuration({{"cluster.receptionist.gossip-interval", "100ms"}}));
  nodes.start("C", {"A"});
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.cluster.all_joined(); }, seconds{20}));
  EXPECT_EQ(nodes.cluster.at("B").handle->gossip_interval(), milliseconds{100});
  EXPECT_EQ(nodes.at("C").settings().gossip_interval, seconds{1});
  const auto comparisons = [&](const std::string& name) {
    return nodes.cluster.inspect(
        name, [](const cluster::node_core& core) { return core.registrations().counters().comparisons_begun; });
  };
  const auto a_before = comparisons("A");
  const auto c_before = comparisons("C");
  nodes.cluster.run(seconds{10});
  EXPECT_NEAR(static_cast<double>(comparisons("A") - a_before), 100, 12);
  EXPECT_NEAR(static_cast<double>(comparisons("C") - c_before), 10, 2);
}

TEST(the_gossip_interval, that_differs_from_the_one_given_to_the_node_is_refused) {
  test_cluster nodes;
  nodes.settings.gossip.gossip_interval = milliseconds{250};
  nodes.start("A");
  const auto refused = try_start(nodes.system("A"), nodes.at("A").handle, options{}.gossip_interval(seconds{2}));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::conflict);
  EXPECT_EQ(refused.error().message,
            "a gossip interval of 2000 ms was requested, but the node 'A' was given 250 ms when it joined: set "
            "the interval in only one place");
  const auto defaulted = try_start(nodes.system("A"), nodes.at("A").handle);
  ASSERT_TRUE(defaulted);
  EXPECT_EQ(defaulted->settings().gossip_interval, milliseconds{250}) << "the default is the node's interval";
}

// The *removed horizon* is how long the members remember a removed incarnation of a node. The default is one hour.
TEST(the_gossip_interval, that_is_too_long_for_the_removed_horizon_is_refused) {
  test_cluster nodes;
  nodes.start("A");
  const auto refused = try_start(nodes.system("A"), nodes.at("A").handle, options{}.gossip_interval(minutes{10}));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::invalid_argument);
  EXPECT_EQ(refused.error().message,
            "cluster.receptionist.gossip-interval is 10m; it must be from 1ms to 5m (a twelfth of "
            "cluster.removed-horizon, or 1s if that is longer)");
}

TEST(the_gossip_interval, may_be_up_to_a_twelfth_of_the_removed_horizon_or_one_second_if_that_is_longer) {
  test_cluster nodes;
  const auto accepts_interval = [&](const std::string& name, duration horizon, duration interval) {
    nodes.settings.membership.removed_horizon = horizon;
    nodes.start(name);
    return try_start(nodes.system(name), nodes.at(name).handle, options{}.gossip_interval(interval)).has_value();
  };
  EXPECT_TRUE(accepts_interval("A", minutes{60}, minutes{5}));
  EXPECT_TRUE(accepts_interval("B", minutes{720}, minutes{60}));
  EXPECT_TRUE(accepts_interval("C", seconds{1}, seconds{1}));
  EXPECT_FALSE(accepts_interval("D", seconds{1}, milliseconds{1001}));
  EXPECT_TRUE(accepts_interval("E", seconds{60}, milliseconds{1}));
}

// --- routers ---

TEST(group_routers_by_hash, choose_the_same_actor_on_all_nodes) {
  receptionists nodes;
  nodes.start_all(3);
  const auto by_text = group_router<text_message>::by_hash([](const text_message& sent) { return sent.text; });
  // The nodes learn of the actors in different orders. D starts after `temporary` is deregistered.
  for (const std::string name : {"C", "A", "B"}) {
    (void)nodes.add(name, "one");
    (void)nodes.add(name, "two");
  }
  const auto temporary = nodes.add("B", "brief").ref();
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(7); }, seconds{1}));
  nodes.at("B").tell(deregister{texts_key, temporary});
  nodes.start("D", {"A"});
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(6); }, seconds{20}));
  std::set<actor_address> used;
  for (int i = 0; i < 300; ++i) {
    const text_message sent{std::to_string(i)};
    const auto chosen = group_router<text_message>{nodes.at("A"), texts_key, by_text}.pick(sent).address();
    used.insert(chosen);
    for (const std::string other : {"B", "C", "D"}) {
      EXPECT_EQ(group_router<text_message>(nodes.at(other), texts_key, by_text).pick(sent).address(), chosen)
          << other << ", " << i;
    }
  }
  EXPECT_EQ(used.size(), 6U);
}

// --- bounds ---

TEST(a_registration_over_a_cluster_wide_limit, is_withdrawn_with_an_error_in_the_log) {
  receptionists nodes;
  nodes.cluster.settings.gossip.keys_max = 2;
  nodes.start_all(2);
  nodes.add("B", "theirs");
  ASSERT_TRUE(nodes.cluster.run_until([&] { return nodes.all_nodes_list(1); }, nodes.hop_time()));
  const auto service = nodes.actor("A", "mine").ref();
  for (const std::string id : {"k1", "k2"}) nodes.at("A").tell(register_{service_key<text_message>{id}, service});
  nodes.cluster.run(seconds{1});
  EXPECT_EQ(nodes.cluster.at("A").log.values("registration_withdrawn", "key"), std::vector<std::string>{"k2"});
  EXPECT_EQ(nodes.at("A").lookup(service_key<text_message>{"k1"}).refs.size(), 1U);
  EXPECT_TRUE(nodes.at("A").lookup(service_key<text_message>{"k2"}).refs.empty());
  nodes.at("A").tell(deregister{service_key<text_message>{"k1"}, service});
  nodes.at("A").tell(register_{service_key<text_message>{"k2"}, service});
  EXPECT_TRUE(nodes.cluster.run_until(
      [&] { return nodes.at("B").lookup(service_key<text_message>{"k2"}).refs.size() == 1; }, seconds{1}))
      << "there is room again";
}

// --- attaching and detaching ---

TEST(a_receptionist_that_starts_late, keeps_its_node_unready_until_it_lists_the_actors_of_the_others) {
  receptionists nodes;
  nodes.start_all(1);
  nodes.add("A", "one");
  nodes.cluster.start("B", {"A"});
  const auto is_ready = [&] { return nodes.cluster.at("B").handle->why_not_ready().empty(); };
  ASSERT_TRUE(nodes.cluster.run_until(is_ready, seconds{20}));
  nodes.start_receptionist("B");
  EXPECT_FALSE(is_ready());
  ASSERT_TRUE(nodes.cluster.run_until(is_ready, seconds{1}));
  EXPECT_EQ(nodes.refs("B"), paths{"A/user/one"});
}

TEST(a_cluster_directory, reports_nothing_after_detach_although_its_node_has_news_under_way) {
  receptionists nodes;
  nodes.start_all(1);
  nodes.add("A", "one");
  nodes.cluster.start("B", {"A"});
  nodes.cluster.run(seconds{5});
  for (const bool detaches_at_once : {false, true}) {
    const auto has_reported = std::make_shared<bool>(false);
    cluster_store observed{nodes.cluster.at("B").handle};
    observed.attach([has_reported](const store_update&) { *has_reported = true; });
    if (!detaches_at_once) nodes.cluster.run(seconds{1});
    observed.detach();
    nodes.cluster.run(seconds{1});
    EXPECT_EQ(*has_reported, !detaches_at_once);
  }
}

}  // namespace
}  // namespace muster::receptionist::testing
