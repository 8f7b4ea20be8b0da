// When a node adds or removes a registration, it sees the change immediately and pushes it to its peers.

#include <gtest/gtest.h>

#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class push : public ::testing::Test {
 protected:
  network net_;
};

TEST_F(push, a_change_is_visible_locally_before_it_is_sent) {
  net_.start("A");
  ASSERT_TRUE(*net_.gossip("A").add("api", some_entry("/user/a")));
  EXPECT_EQ(net_.gossip("A").entry_count("api"), 1U);
  EXPECT_EQ(net_.gossip("A").status_of(node_id{"A"})->version, version{1});
  ASSERT_TRUE(net_.gossip("A").remove("api", some_entry("/user/a")));
  EXPECT_EQ(net_.gossip("A").entry_count("api"), 0U);
  EXPECT_EQ(net_.gossip("A").key_count(), 0U);
}

TEST_F(push, a_change_goes_to_every_peer_as_one_message_and_needs_no_timer) {
  net_.start_all(4);
  ASSERT_TRUE(net_.gossip("A").add("api", some_entry("/user/a")));
  const ready effects = net_.gossip("A").poll_ready();
  ASSERT_EQ(effects.messages.size(), 1U);
  EXPECT_EQ(effects.messages[0].to.size(), 3U);
  ASSERT_EQ(effects.changes.size(), 1U);
  EXPECT_FALSE(effects.changes[0].vanished);
  EXPECT_EQ(effects.changes[0].key.view(), "api");

  net_.add("B", "db");
  net_.settle();
  for (const char* const name : {"A", "B", "C", "D"}) {
    EXPECT_TRUE(net_.has_key(name, "db")) << name;
  }
  net_.remove("B", "db");
  net_.settle();
  for (const char* const name : {"A", "B", "C", "D"}) {
    EXPECT_FALSE(net_.has_key(name, "db")) << name;
  }
}

TEST_F(push, changes_made_between_two_polls_travel_in_one_message) {
  net_.start_all(2);
  for (const char* const key : {"a", "b", "c"}) {
    ASSERT_TRUE(net_.gossip("A").add(key, some_entry("/user/a")));
  }
  const ready effects = net_.gossip("A").poll_ready();
  ASSERT_EQ(effects.messages.size(), 1U);
  const auto& parts = std::get<update>(effects.messages[0].message).parts;
  ASSERT_EQ(parts.size(), 1U);
  EXPECT_EQ(parts[0].operations.size(), 3U);
  EXPECT_EQ(parts[0].after.version, version{3});
}

TEST_F(push, a_redundant_add_or_remove_changes_nothing) {
  net_.start_all(2);
  net_.add("A", "api");
  const auto before = net_.at("A").messages_sent;
  EXPECT_FALSE(*net_.gossip("A").add("api", network::entry_for("api", /*incarnation_number=*/1)));
  EXPECT_FALSE(net_.gossip("A").remove("api", network::entry_for("api", 2))) << "another incarnation of the actor";
  EXPECT_FALSE(net_.gossip("A").remove("none", network::entry_for("api", 1)));
  net_.pump(net_.at("A"));
  EXPECT_EQ(net_.at("A").messages_sent, before);
  EXPECT_EQ(net_.at("A").changes, 1U);
}

TEST_F(push, an_add_and_its_remove_between_two_polls_cancel_but_raise_the_version) {
  net_.start_all(2);
  ASSERT_TRUE(net_.gossip("A").add("api", some_entry("/user/a")));
  ASSERT_TRUE(net_.gossip("A").remove("api", some_entry("/user/a")));
  net_.pump(net_.at("A"));
  net_.settle();
  EXPECT_EQ(net_.at("A").changes, 0U);
  EXPECT_EQ(net_.at("B").changes, 0U);
  EXPECT_EQ(net_.gossip("B").status_of(node_id{"A"})->version, version{2});
}

TEST_F(push, many_changes_at_once_are_split_into_messages_within_the_size_limit) {
  net_.settings.message_bytes_max = 8192;
  net_.start_all(2);
  for (int i = 0; i < 2000; ++i) {
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("key-{}", i), some_entry("/user/a")));
  }
  net_.pump(net_.at("A"));
  net_.settle();
  EXPECT_EQ(net_.gossip("B").registration_count(), 2000U);
  EXPECT_LE(net_.at("A").longest_message, 8192U);
  EXPECT_EQ(net_.gossip("B").counters().gaps_seen, 0U);
}

TEST_F(push, a_registration_from_before_joining_reaches_the_peers) {
  net_.start("A");
  net_.add("A", "early");
  net_.run(seconds{5});
  net_.start("B");
  net_.join_all();
  net_.settle();
  EXPECT_TRUE(net_.has_key("B", "early"));
}

TEST_F(push, a_registration_made_while_joining_arrives_whichever_node_learns_of_the_other_first) {
  for (const bool is_newcomer_first : {true, false}) {
    network net;
    net.start("A");
    net.start("B");
    net.add("B", "fresh");
    net.introduce(is_newcomer_first ? "B" : "A", is_newcomer_first ? "A" : "B");
    net.settle();  // the node that does not yet know its peer drops the peer's messages
    net.add("B", "more");
    net.introduce(is_newcomer_first ? "A" : "B", is_newcomer_first ? "B" : "A");
    net.settle();
    EXPECT_TRUE(net.has_key("A", "fresh")) << is_newcomer_first;
    EXPECT_TRUE(net.has_key("A", "more")) << is_newcomer_first;
  }
}

TEST_F(push, many_entries_under_one_key_from_many_nodes_are_all_read) {
  net_.start_all(5);
  for (auto& [name, node_entry] : net_.nodes()) {
    for (std::uint64_t incarnation_number = 1; incarnation_number <= 3; ++incarnation_number) {
      net_.add(name, "workers", incarnation_number);
    }
  }
  net_.settle();
  EXPECT_EQ(net_.gossip("C").entry_count("workers"), 15U);
  std::map<origin_id, int> by_origin;
  net_.gossip("C").for_each_entry("workers", [&](const origin_id& origin, const entry&) { ++by_origin[origin]; });
  EXPECT_EQ(by_origin.size(), 5U);
  EXPECT_EQ(by_origin[make_origin("A", 1)], 3);
  std::size_t count_from_b = 0;
  net_.gossip("C").for_each_registration(node_id{"B"}, [&](const shared_text&, const entry&) { ++count_from_b; });
  EXPECT_EQ(count_from_b, 3U);
}

TEST_F(push, an_entry_that_is_removed_and_added_again_reaches_a_peer_without_a_timer) {
  net_.start_all(3);
  for (int i = 0; i < 3; ++i) {
    net_.add("A", "again");
    net_.settle();
    EXPECT_TRUE(net_.has_key("B", "again"));
    net_.remove("A", "again");
    net_.settle();
    EXPECT_FALSE(net_.has_key("B", "again"));
  }
}

TEST_F(push, a_deregistration_is_not_lost_among_changes_of_others_or_while_a_peer_is_away) {
  net_.start_all(3);
  net_.add("A", "goes");
  net_.settle();
  net_.gossip("A").handle_member_unreachable(net_.at("C").id);
  net_.add("B", "concurrent");
  net_.remove("A", "goes");
  net_.add("C", "concurrent");
  net_.run(seconds{5});
  net_.introduce("A", "C");
  net_.run(seconds{5});
  for (const char* const name : {"A", "B", "C"}) {
    EXPECT_FALSE(net_.has_key(name, "goes")) << name;
    EXPECT_EQ(net_.gossip(name).entry_count("concurrent"), 2U) << name;
  }
}

TEST_F(push, an_entry_that_was_removed_never_comes_back_through_late_updates) {
  net_.start_all(3);
  std::vector<update> updates;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const item = std::get_if<update>(&content)) updates.push_back(*item);
  };
  for (int i = 0; i < 10; ++i) {
    net_.add("A", "flips");
    net_.remove("A", "flips");
  }
  net_.settle();
  net_.on_send = nullptr;
  const std::size_t changes = net_.at("B").changes;
  for (int round = 0; round < 2; ++round) {
    for (const update& stale : updates) {
      net_.inject("B", net_.at("C").id, stale);
      EXPECT_FALSE(net_.has_key("B", "flips"));
    }
    std::ranges::reverse(updates);
  }
  EXPECT_EQ(net_.at("B").changes, changes);
}

TEST_F(push, a_silent_unreachable_peer_gets_nothing_and_keeps_its_registrations) {
  net_.start_all(3);
  net_.add("C", "stays");
  net_.settle();
  net_.gossip("A").handle_member_unreachable(net_.at("C").id);
  net_.gossip("C").handle_member_unreachable(net_.at("A").id);  // otherwise C sends messages that A answers
  net_.cut("B", "C");                                           // otherwise C learns A's change from B
  std::size_t messages_to_c = 0;
  net_.on_send = [&](const origin_id& from, const origin_id& to, const message&) {
    messages_to_c += from == net_.at("A").id && to == net_.at("C").id ? 1U : 0U;
  };
  net_.add("A", "new");
  net_.run(seconds{10});
  EXPECT_EQ(messages_to_c, 0U);
  EXPECT_TRUE(net_.has_key("A", "stays"));
  EXPECT_FALSE(net_.has_key("C", "new"));
  net_.introduce("A", "C");
  net_.settle();
  EXPECT_TRUE(net_.has_key("C", "new"));
}

/// With more peers than `push_peers_max`, a node sends a change to only a few of them, which pass it on.
class infection : public ::testing::Test {
 protected:
  static constexpr std::size_t nodes = 120;

  infection() {
    net_.settings.push_peers_max = 10;
    net_.start_all(nodes);
    net_.run(seconds{3});
    net_.on_send = [this](const origin_id& from, const origin_id& to, const message& content) {
      if (std::holds_alternative<update>(content)) {
        ++updates_sent_by_[from];
        updates_to_origin_ += to.node.view() == "A" ? 1U : 0U;
      }
    };
  }
  [[nodiscard]] std::size_t nodes_with(std::string_view key) {
    return static_cast<std::size_t>(
        std::ranges::count_if(net_.nodes(), [&](auto& entry) { return entry.second.gossip->entry_count(key) > 0; }));
  }

  network net_;
  std::map<origin_id, std::size_t> updates_sent_by_;
  std::size_t updates_to_origin_{0};
};

TEST_F(infection, reaches_nearly_all_nodes_without_a_timer_and_then_stops) {
  net_.add("A", "news");
  net_.settle();
  EXPECT_GE(nodes_with("news"), nodes * 9 / 10);
  for (const auto& [origin, update_count] : updates_sent_by_) {
    EXPECT_LE(update_count, origin.node.view() == "A" ? net_.settings.push_fan_out : net_.settings.relay_fan_out)
        << fmt::format("{}", origin);
  }
  EXPECT_EQ(updates_to_origin_, 0U) << "updates are not relayed to their origin";
}

TEST_F(infection, reaches_all_nodes_through_periodic_state_comparisons_when_messages_are_lost) {
  net_.link_faults.lost_percent = 30;
  net_.add("A", "news");
  EXPECT_TRUE(net_.run_until([&] { return nodes_with("news") == nodes; }, seconds{15}));
}

TEST_F(infection, a_hop_count_from_a_peer_is_capped) {
  update excessive{/*hops=*/255,
                   {{make_origin("A", 1),
                     /*is_snapshot=*/false,
                     /*base=*/version{0},
                     {{{shared_text{"k"}, some_entry("/x")}, /*removes=*/false}},
                     /*after=*/{},
                     /*remaining=*/0}}};
  excessive.parts[0].after = {version{1}, /*count=*/1, /*checksum=*/0};
  std::uint8_t hops_max = 0;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const relayed = std::get_if<update>(&content)) hops_max = std::max(hops_max, relayed->hops);
  };
  net_.inject("B", make_origin("A", 1), excessive);
  net_.settle();
  EXPECT_GT(hops_max, 0);
  EXPECT_LT(hops_max, 10);
}

}  // namespace
}  // namespace muster::gossip::testing
