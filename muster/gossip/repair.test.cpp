// Nodes periodically compare their registrations, to find lost changes and send them again. An *origin* is a node
// incarnation together with the registrations that it has made. An *operation* adds or removes one of them.

#include <gtest/gtest.h>

#include "muster/gossip/stable_hash.hpp"
#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class repair : public ::testing::Test {
 protected:
  /// Registers the keys numbered `first` to `end` - 1 on the node `name`, and drops the messages that announce them.
  /// Peers learn of the registrations at the next comparison.
  void add_silently(const std::string& name, int first, int end) {
    for (int i = first; i < end; ++i) {
      ASSERT_TRUE(net_.gossip(name).add(fmt::format("key-{}", i), some_entry(fmt::format("/user/{}", i))));
    }
    const auto percent = std::exchange(net_.link_faults.lost_percent, 100);
    net_.pump(net_.at(name));  // sends the node's pending messages
    net_.link_faults.lost_percent = percent;
  }
  template <typename Kind>
  void count_sent(std::size_t& counter) {
    net_.on_send = [&counter](const origin_id&, const origin_id&, const message& content) {
      counter += std::holds_alternative<Kind>(content) ? 1U : 0U;
    };
  }
  [[nodiscard]] std::size_t registrations_on(const std::string& name) { return net_.gossip(name).registration_count(); }

  network net_;
};

TEST_F(repair, equal_states_cost_the_same_few_bytes_for_any_number_of_registrations) {
  std::set<std::size_t> bytes_per_round;
  for (const auto& [nodes, registrations] : {std::pair{2, 10}, {2, 3000}, {8, 10}, {8, 3000}}) {
    network net;
    net.start_all(static_cast<std::size_t>(nodes));
    for (int i = 0; i < registrations; ++i) {
      net.add("A", fmt::format("key-{}", i));
    }
    net.run(seconds{3});
    ASSERT_TRUE(net.all_see_same_registrations());
    const std::size_t bytes_before = net.at("B").bytes_sent;
    const std::size_t messages_before = net.at("B").messages_sent;
    net.run(seconds{20});
    const std::size_t rounds = net.at("B").messages_sent - messages_before;
    EXPECT_NEAR(static_cast<double>(rounds), 20.0, 3.0);
    bytes_per_round.insert((net.at("B").bytes_sent - bytes_before) / rounds);
  }
  EXPECT_EQ(bytes_per_round, std::set<std::size_t>{10});
}

TEST_F(repair, a_lost_change_is_found_by_the_next_comparisons) {
  net_.start_all(3);
  add_silently("A", 0, 1);
  EXPECT_FALSE(net_.has_key("B", "key-0"));
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("B", "key-0") && net_.has_key("C", "key-0"); }, seconds{8}));
}

TEST_F(repair, a_gap_is_filled_immediately_by_the_sender) {
  net_.start_all(2);
  net_.add("A", "before");
  net_.settle();
  add_silently("A", 0, 1);
  net_.add("A", "next");
  net_.settle();
  EXPECT_TRUE(net_.has_key("B", "key-0"));
  EXPECT_TRUE(net_.has_key("B", "next"));
  EXPECT_EQ(net_.gossip("B").counters().full_copies_installed, 0U);
}

TEST_F(repair, operations_that_arrive_a_second_time_are_applied_once) {
  net_.start_all(2);
  std::vector<operation> operations;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const item = std::get_if<update>(&content)) {
      operations.insert(operations.end(), item->parts[0].operations.begin(), item->parts[0].operations.end());
    }
  };
  net_.add("A", "a");
  net_.remove("A", "a");
  net_.add("A", "b");
  net_.settle();
  // A's fourth operation is lost. Then all four arrive in one update.
  net_.link_faults.lost_percent = 100;
  net_.add("A", "c");
  net_.link_faults.lost_percent = 0;
  ASSERT_EQ(operations.size(), 4U);
  const std::size_t changes_before = net_.at("B").changes;
  update late_update{/*hops=*/0,
                     {{net_.at("A").id,
                       /*is_snapshot=*/false,
                       /*base=*/version{0},
                       operations,
                       {version{4}, /*count=*/2, /*checksum=*/0},
                       /*remaining=*/0}}};
  for (const operation& operation : {operations[2], operations[3]}) {  // only "b" and "c" stay registered
    late_update.parts[0].after.checksum += hash_of(operation.registration.key.view(), operation.registration.entry);
  }
  net_.inject("B", net_.at("A").id, late_update);
  EXPECT_EQ(net_.at("B").changes, changes_before + 1) << "B must report only the addition of c";
  EXPECT_EQ(net_.event_count("B", event_kind::diverged), 0U);
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(repair, reordered_changes_are_applied_in_order) {
  net_.start_all(2);
  net_.link_faults.in_order = false;
  net_.link_faults.delay_max = milliseconds{50};
  for (int i = 0; i < 30; ++i) {
    net_.add("A", "flips");
    net_.remove("A", "flips");
  }
  net_.add("A", "flips");
  net_.settle();
  net_.run(seconds{3});
  EXPECT_TRUE(net_.has_key("B", "flips"));
  EXPECT_EQ(net_.gossip("B").status_of(node_id{"A"})->version, version{61});
  EXPECT_FALSE(net_.inconsistent);
}

TEST_F(repair, a_gap_longer_than_the_log_is_filled_by_sending_all_registrations_of_the_origin) {
  net_.settings.log_operations_max = 10;
  net_.start_all(2);
  add_silently("A", 0, 50);
  ASSERT_TRUE(net_.run_until([&] { return registrations_on("B") == 50; }, seconds{4}));
  EXPECT_EQ(net_.gossip("B").counters().full_copies_installed, 1U);
}

TEST_F(repair, a_short_gap_is_filled_from_the_log) {
  net_.start_all(2);
  for (int i = 0; i < 500; ++i) {
    net_.add("A", fmt::format("old-{}", i));
  }
  net_.settle();
  add_silently("A", 0, 5);
  std::size_t bytes_sent = net_.at("A").bytes_sent;
  ASSERT_TRUE(net_.run_until([&] { return registrations_on("B") == 505; }, seconds{4}));
  bytes_sent = net_.at("A").bytes_sent - bytes_sent;
  EXPECT_LT(bytes_sent, 600U);
  EXPECT_EQ(net_.gossip("B").counters().full_copies_installed, 0U);
}

TEST_F(repair, a_transfer_of_all_registrations_applies_removals_that_the_log_has_dropped) {
  net_.settings.log_operations_max = 4;
  net_.start_all(2);
  for (int i = 0; i < 20; ++i) {
    net_.add("A", fmt::format("k{}", i));
  }
  net_.settle();
  net_.link_faults.lost_percent = 100;
  for (int i = 0; i < 20; i += 2) {
    net_.remove("A", fmt::format("k{}", i));
  }
  net_.link_faults.lost_percent = 0;
  ASSERT_TRUE(net_.run_until([&] { return registrations_on("B") == 10; }, seconds{4}));
  EXPECT_EQ(net_.at("B").changes, 30U) << "20 appeared, 10 vanished; the others were not reported again";
}

class in_chunks : public repair {
 protected:
  in_chunks() {
    net_.settings.message_bytes_max = 8192;
    net_.settings.log_operations_max = 50;
  }
};

TEST_F(in_chunks, a_large_origin_arrives_in_bounded_messages_and_appears_atomically) {
  net_.start("A");
  for (int i = 0; i < 3000; ++i) {
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("key-{}", i), some_entry(fmt::format("/user/{}", i))));
  }
  net_.pump(net_.at("A"));
  net_.start("B");
  std::set<std::size_t> observed_counts;
  net_.after_turn = [&](network::node& node) {
    if (node.id.node.view() == "B") observed_counts.insert(node.gossip->registration_count());
  };
  std::size_t chunks = 0;
  count_sent<chunk>(chunks);
  net_.join_all();
  net_.settle();
  EXPECT_EQ(observed_counts, (std::set<std::size_t>{0, 3000}));
  EXPECT_GT(chunks, 10U);
  EXPECT_LE(net_.at("A").longest_message, 8192U);
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(in_chunks, an_origin_that_changes_during_the_transfer_appears_consistently_and_then_catches_up) {
  net_.start("A");
  for (int i = 0; i < 3000; ++i) {
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("key-{}", i), some_entry("/user/a")));
  }
  net_.pump(net_.at("A"));
  net_.start("B");
  net_.join_all();
  for (int i = 0; i < 40; ++i) {
    net_.run(std::chrono::microseconds{500});
    // Replace one registration, so that every update leaves A with 3000.
    ASSERT_TRUE(net_.gossip("A").remove(fmt::format("key-{}", i), some_entry("/user/a")));
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("late-{}", i), some_entry("/user/a")));
    net_.pump(net_.at("A"));
    const std::size_t visible_count = registrations_on("B");
    EXPECT_TRUE(visible_count == 0 || visible_count == 3000) << visible_count;
  }
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{5}));
}

TEST_F(in_chunks, a_transfer_survives_loss_duplication_and_reordering) {
  net_.start("A");
  add_silently("A", 0, 3000);
  net_.start("B");
  net_.link_faults = {.lost_percent = 20, .duplicated_percent = 20, .delay_max = milliseconds{20}, .in_order = false};
  net_.join_all();
  EXPECT_TRUE(
      net_.run_until([&] { return net_.all_see_same_registrations() && registrations_on("B") == 3000; }, seconds{60}));
}

TEST_F(in_chunks, another_peer_takes_over_a_stalled_transfer) {
  net_.start_all(3);
  add_silently("A", 0, 3000);
  ASSERT_TRUE(
      net_.run_until([&] { return registrations_on("B") == 3000 && registrations_on("C") == 3000; }, seconds{10}));
  net_.start("D");
  net_.introduce("D", "A");
  net_.introduce("A", "D");
  net_.run(milliseconds{3});
  net_.pause("A");
  net_.introduce("D", "B");
  net_.introduce("B", "D");
  EXPECT_EQ(registrations_on("D"), 0U);
  EXPECT_TRUE(net_.run_until([&] { return registrations_on("D") == 3000; }, seconds{30}));
  net_.resume("A");
  net_.run(seconds{5});
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(in_chunks, a_transfer_restarts_after_its_snapshot_expired) {
  net_.settings.frozen_timeout = seconds{2};  // how long A keeps an unused snapshot
  net_.settings.transfer_timeout = seconds{30};
  net_.start("A");
  add_silently("A", 0, 3000);
  net_.start("B");
  net_.join_all();
  net_.run(milliseconds{3});
  net_.pause("B");
  net_.run(seconds{10});
  add_silently("A", 3000, 3100);
  net_.resume("B");
  EXPECT_TRUE(net_.run_until([&] { return registrations_on("B") == 3100; }, seconds{60}));
}

TEST_F(in_chunks, one_snapshot_serves_all_receivers) {
  net_.start("A");
  add_silently("A", 0, 3000);
  std::set<std::uint64_t> versions;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const item = std::get_if<chunk>(&content)) versions.insert(item->summary.version.value());
  };
  for (const char* const name : {"B", "C", "D"}) {
    net_.start(name);
    net_.introduce(name, "A");
    net_.introduce("A", name);
    net_.run(std::chrono::microseconds{700});
    net_.add("A", fmt::format("with-{}", name));
  }
  net_.run(seconds{3});
  for (const char* const name : {"B", "C", "D"}) {
    EXPECT_EQ(registrations_on(name), 3003U);
  }
  EXPECT_EQ(versions.size(), 1U);
}

// B needs a snapshot of A's registrations for the second time. A still stores the first one, but B already has a later
// version. If A sent the stored snapshot again, B would drop it each time and never catch up.
TEST_F(in_chunks, a_receiver_ahead_of_the_old_snapshot_gets_a_new_one) {
  net_.settings.log_operations_max = 10'000;  // A reuses a snapshot only if its log has all later operations
  net_.start("A");
  add_silently("A", 0, 3000);
  net_.start("B");
  net_.join_all();
  ASSERT_TRUE(net_.run_until([&] { return registrations_on("B") == 3000; }, seconds{10}));
  net_.add("A", "beyond");
  net_.settle();
  ASSERT_TRUE(net_.has_key("B", "beyond"));
  net_.link_faults.lost_percent = 100;
  for (int i = 0; i < 3100; ++i) {  // so many operations that A sends a snapshot instead of its log
    net_.remove("A", "beyond");
    net_.add("A", "beyond");
  }
  net_.add("A", "last");
  net_.link_faults.lost_percent = 0;
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{30}));
}

TEST_F(in_chunks, chunks_with_a_wrong_count_or_checksum_are_dropped_and_fetched_again) {
  net_.start("A");
  add_silently("A", 0, 300);
  net_.start("B");
  net_.join_all();
  net_.inject("B", net_.at("A").id,
              chunk{net_.at("A").id,
                    {version{900}, /*count=*/5, /*checksum=*/77},
                    /*index=*/0,
                    /*count=*/1,
                    {{shared_text{"forged"}, some_entry("/x")}}});
  EXPECT_EQ(net_.event_count("B", event_kind::malformed), 1U);
  net_.run(seconds{3});
  EXPECT_FALSE(net_.has_key("B", "forged"));
  EXPECT_EQ(registrations_on("B"), 300U);
}

TEST_F(repair, a_large_answer_is_given_in_bounded_pieces) {
  net_.settings.message_bytes_max = 8192;
  net_.settings.reply_bytes_max = 16'384;
  net_.start_all(2);
  net_.add("A", "first");
  net_.settle();
  add_silently("A", 0, 3000);
  // From this update, B sees that it has missed operations, and requests them.
  net_.add("A", "last");
  std::size_t bytes_in_turn = 0;
  std::size_t bytes_per_turn_max = 0;
  net_.on_send = [&](const origin_id& from, const origin_id&, const message& content) {
    bytes_in_turn += from == net_.at("A").id ? encode(content).size() : 0;
  };
  net_.after_turn = [&](network::node&) {
    bytes_per_turn_max = std::max(bytes_per_turn_max, std::exchange(bytes_in_turn, 0));
  };
  net_.settle();
  EXPECT_EQ(registrations_on("B"), 3002U);
  EXPECT_LE(bytes_per_turn_max, 16'384U);
  EXPECT_EQ(net_.gossip("B").counters().full_copies_installed, 0U);
}

TEST_F(repair, peers_relay_the_changes_of_an_unreachable_origin) {
  net_.start_all(3);
  net_.cut("A", "C");
  net_.add("A", "through-b");
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("C", "through-b"); }, seconds{8}));
}

TEST_F(repair, a_long_partition_heals) {
  net_.start_all(4);
  for (const char* const left : {"A", "B"}) {
    for (const char* const right : {"C", "D"}) {
      net_.cut(left, right);
    }
  }
  for (int i = 0; i < 200; ++i) {
    net_.add(i % 2 == 0 ? "A" : "C", fmt::format("k{}", i));
    net_.run(seconds{10});
  }
  EXPECT_FALSE(net_.all_see_same_registrations());
  net_.heal_all();
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{20}));
  EXPECT_EQ(registrations_on("B"), 200U);
}

// A `digest` message has one line for each origin, with the origin's version. With many origins, the nodes first divide
// them into *buckets*, and compare one hash for each bucket.
TEST_F(repair, with_many_origins_a_digest_lists_only_those_in_the_buckets_that_differ) {
  net_.settings.push_peers_max = 200;
  net_.start_all(100);
  for (auto& [name, node_entry] : net_.nodes()) {
    net_.add(name, "everywhere");
  }
  net_.run(seconds{2});
  ASSERT_TRUE(net_.all_see_same_registrations());
  add_silently("A", 0, 1);
  std::size_t lines_max = 0;
  std::size_t bucket_messages = 0;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const item = std::get_if<digest>(&content)) lines_max = std::max(lines_max, item->lines.size());
    bucket_messages += std::holds_alternative<buckets>(content) ? 1U : 0U;
  };
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{30}));
  EXPECT_GT(bucket_messages, 0U);
  EXPECT_LT(lines_max, 8U);
}

TEST_F(repair, digests_of_origins_with_long_names_are_split_and_still_cover_all_origins) {
  net_.settings.message_bytes_max = 8192;
  net_.start("A");
  std::vector<std::string> names;
  for (int i = 0; i < 60; ++i) {
    names.push_back(fmt::format("{:x<250}", i));
    net_.start(names.back());
    net_.introduce("A", names.back());
    net_.introduce(names.back(), "A");
    net_.add(names.back(), "everywhere");
  }
  net_.settle();
  net_.start("B");
  for (const std::string& name : names) {
    net_.gossip("B").handle_member_up(net_.at(name).id, net_.now());
  }
  // B now has a `greeting` message to send to each of the 60 nodes. Drop these messages. If the nodes answered them, B
  // would fetch their registrations without a digest.
  (void)net_.gossip("B").poll_ready();
  net_.introduce("A", "B");
  net_.introduce("B", "A");
  EXPECT_TRUE(net_.run_until([&] { return registrations_on("B") == 60; }, seconds{30}));
  for (auto& [name, node_entry] : net_.nodes()) {
    EXPECT_LE(node_entry.longest_message, 8192U) << name;
  }
}

TEST_F(repair, a_digest_is_answered_with_missing_updates_and_a_request_for_newer_ones) {
  net_.start_all(3);
  net_.link_faults.lost_percent = 100;
  net_.add("A", "of-a");
  net_.add("B", "of-b");
  net_.link_faults.lost_percent = 0;
  std::vector<std::pair<bool, origin_id>> answers;  // true for an `update`, false for a `want`
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const reply = std::get_if<update>(&content)) {
      answers.emplace_back(true, reply->parts.at(0).origin);
    } else if (const auto* const request = std::get_if<want>(&content)) {
      answers.emplace_back(false, request->lines.at(0).origin);
    }
  };
  const node_hash last{~std::uint64_t{0}};
  net_.inject("A", net_.at("B").id,
              digest{node_hash{0}, last, {{net_.at("B").id, version{1}, /*is_forgotten=*/false}}});
  EXPECT_EQ(answers, (std::vector{std::pair{true, net_.at("A").id}, std::pair{false, net_.at("B").id}}));
  answers.clear();
  // Node A answers neither of these digests. The first lists A as forgotten (removed from the cluster). The second
  // covers only nodes whose names hash to 0, which excludes A.
  net_.inject("A", net_.at("B").id, digest{node_hash{0}, last, {{net_.at("A").id, version{}, /*is_forgotten=*/true}}});
  net_.inject("A", net_.at("B").id, digest{node_hash{0}, node_hash{0}, {}});
  EXPECT_TRUE(answers.empty());
}

TEST_F(repair, a_digest_with_an_empty_range_is_dropped_and_reported) {
  net_.start_all(2);
  net_.inject("B", net_.at("A").id, digest{node_hash{5}, node_hash{4}, {}});
  EXPECT_EQ(net_.event_count("B", event_kind::malformed), 1U);
  EXPECT_NE(net_.at("B").events.back().message.find("A#1 sent a digest with an empty range"), std::string::npos);
  EXPECT_EQ(net_.gossip("B").counters().messages_dropped, 1U);
}

}  // namespace
}  // namespace muster::gossip::testing
