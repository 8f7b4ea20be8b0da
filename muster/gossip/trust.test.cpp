// With `news_source::origin_only`, a node accepts registrations only from their *origin*, the node that made them.
// These tests check that no member can forge another's registrations, and that all changes still reach all nodes.

#include <gtest/gtest.h>

#include "muster/gossip/stable_hash.hpp"
#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class trust : public ::testing::Test {
 protected:
  trust() {
    net_.settings.taken_from = update_source::origin_only;
    net_.on_send = [this](const origin_id& from, const origin_id&, const message& content) {
      count_message(from, content);
    };
  }

  void count_message(const origin_id& from, const message& content) {
    if (const auto* const sent_update = std::get_if<update>(&content)) {
      for (const origin_update& part : sent_update->parts) {
        relay_count_ += part.origin != from && !part.operations.empty() ? 1U : 0U;
      }
    } else if (const auto* const sent_chunk = std::get_if<chunk>(&content)) {
      ++chunk_count_;
      relay_count_ += sent_chunk->origin != from ? 1U : 0U;
    }
  }
  /// Adds registrations on the node `name`, and drops the messages that announce them. Peers have to fetch the
  /// registrations by anti-entropy.
  void add_silently(const std::string& name, int count) {
    for (int i = 0; i < count; ++i) {
      ASSERT_TRUE(net_.gossip(name).add(fmt::format("key-{}", i), some_entry(fmt::format("/user/{}", i))));
    }
    net_.link_faults.lost_percent = 100;
    net_.pump(net_.at(name));
    net_.link_faults.lost_percent = 0;
  }
  [[nodiscard]] std::size_t registrations_on(const std::string& name) { return net_.gossip(name).registration_count(); }

  network net_;
  std::size_t relay_count_{0};  ///< how often a node sent another node's registrations
  std::size_t chunk_count_{0};
};

TEST_F(trust, forged_registrations_are_not_shown) {
  net_.start_all(3);
  net_.add("A", "genuine");
  net_.settle();
  const auto before = net_.view("B");
  const origin_id a = net_.at("A").id;
  const origin_id c = net_.at("C").id;
  const registration forged{shared_text{"forged"}, some_entry("/user/forged")};
  const registration genuine{shared_text{"genuine"}, network::entry_for("genuine", 1)};
  const std::uint64_t forged_hash = hash_of("forged", forged.entry);
  const std::uint64_t genuine_hash = hash_of("genuine", genuine.entry);

  // C forges an addition, a removal, a snapshot, a chunk and a digest about A. The fields of an `update` are
  // {hops, {{origin, is_snapshot, base, {{registration, removes}}, {version, count, checksum}, remaining}}}.
  net_.inject("B", c,
              update{3, {{a, false, version{1}, {{forged, false}}, {version{2}, 2, genuine_hash + forged_hash}, 0}}});
  net_.inject("B", c, update{0, {{a, false, version{1}, {{genuine, true}}, {version{2}, 0, 0}, 0}}});
  net_.inject("B", c, update{0, {{a, true, version{0}, {{forged, false}}, {version{9}, 1, forged_hash}, 0}}});
  net_.inject("B", c, chunk{a, {version{9}, 1, forged_hash}, /*index=*/0, /*count=*/1, {forged}});
  net_.inject("B", c, digest{node_hash{0}, node_hash{~std::uint64_t{0}}, {{a, version{9}, /*is_forgotten=*/false}}});
  EXPECT_EQ(net_.view("B"), before);
  net_.run(seconds{5});
  EXPECT_EQ(net_.view("B"), before);
  EXPECT_EQ(net_.gossip("B").status_of(a.node)->version, version{1});
  // The origin's own changes are still accepted.
  net_.add("A", "next");
  net_.settle();
  EXPECT_TRUE(net_.has_key("B", "next"));
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(trust, forged_registrations_are_accepted_if_the_news_source_is_any_member) {
  net_.settings.taken_from = update_source::any_member;
  net_.start_all(3);
  const registration forged{shared_text{"forged"}, some_entry("/user/forged")};
  net_.inject("B", net_.at("C").id,
              update{0,
                     {{net_.at("A").id,
                       /*is_snapshot=*/false,
                       version{0},
                       {{forged, /*removes=*/false}},
                       {version{1}, 1, hash_of("forged", forged.entry)},
                       0}}});
  EXPECT_TRUE(net_.has_key("B", "forged"));
}

TEST_F(trust, a_lost_change_is_fetched_only_from_its_origin) {
  net_.start_all(4);
  net_.cut("A", "D");
  net_.add("A", "api");
  net_.settle();
  ASSERT_FALSE(net_.has_key("D", "api"));
  // B and C must not relay the change. D gets it once it can reach A.
  net_.run(seconds{10});
  EXPECT_FALSE(net_.has_key("D", "api"));
  net_.heal_all();
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("D", "api"); }, seconds{4}));
  EXPECT_EQ(relay_count_, 0U);
}

TEST_F(trust, many_registrations_of_one_node_come_in_chunks_and_only_from_that_node) {
  net_.settings.message_bytes_max = 8192;
  net_.settings.log_operations_max = 10;
  net_.start_all(3);
  add_silently("A", 3000);
  ASSERT_TRUE(
      net_.run_until([&] { return registrations_on("B") == 3000 && registrations_on("C") == 3000; }, seconds{10}));
  EXPECT_GT(chunk_count_, 10U);
  EXPECT_EQ(relay_count_, 0U);
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(trust, a_change_goes_to_every_peer_directly_however_many_there_are) {
  net_.settings.push_peers_max = 4;
  net_.start_all(20);
  const std::size_t before = net_.at("A").messages_sent;
  net_.add("A", "api");
  EXPECT_EQ(net_.at("A").messages_sent - before, 19U);
  net_.settle();
  for (const auto& [name, peer] : net_.nodes()) {
    EXPECT_TRUE(net_.has_key(name, "api")) << name;
  }
}

TEST_F(trust, a_newcomer_to_a_large_cluster_soon_gets_all_registrations_from_their_origins) {
  // The newcomer exchanges greetings with only its first 64 peers (`push_peers_max`). It learns which other origins to
  // ask by comparing its state with a peer's (anti-entropy).
  net_.settings.push_peers_max = 64;
  net_.start_all(80);
  for (auto& [name, peer] : net_.nodes()) {
    net_.add(name, "key-of-" + name);
  }
  net_.settle();
  ASSERT_TRUE(net_.all_see_same_registrations());
  net_.start("late");
  for (auto& [name, peer] : net_.nodes()) {
    if (name != "late") net_.introduce(name, "late");
  }
  for (auto& [name, peer] : net_.nodes()) {
    if (name != "late") net_.introduce("late", name);
  }
  EXPECT_TRUE(net_.run_until([&] { return registrations_on("late") == 80; }, seconds{3}));
  EXPECT_EQ(relay_count_, 0U);
}

TEST_F(trust, nodes_with_different_trust_settings_converge) {
  for (std::size_t i = 0; i < 8; ++i) {
    net_.settings.taken_from = i % 2 == 0 ? update_source::origin_only : update_source::any_member;
    net_.settings.push_peers_max = i < 4 ? 64 : 2;
    net_.start(network::name_of(i));
  }
  net_.join_all();
  net_.link_faults = {.lost_percent = 40, .duplicated_percent = 20, .delay_max = milliseconds{80}, .in_order = false};
  for (int i = 0; i < 60; ++i) {
    const std::string name = network::name_of(static_cast<std::size_t>(i) % 8);
    net_.add(name, fmt::format("key-{}", i % 7), static_cast<std::uint64_t>(1 + i % 3));
    net_.run(milliseconds{50});
  }
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{60}));
  EXPECT_FALSE(net_.inconsistent) << "a node reported adding an entry that it had, or removing one that it lacked";
}

TEST_F(trust, repeated_false_claims_that_an_origin_has_a_newer_version_cause_at_most_one_request) {
  net_.start_all(3);
  net_.add("A", "genuine");
  net_.settle();
  const std::size_t before = net_.at("B").messages_sent;
  for (int i = 0; i < 1000; ++i) {
    net_.inject("B", net_.at("C").id, update{0, {{net_.at("A").id, false, version{7}, {}, {version{7}, 1, 1}, 0}}});
  }
  EXPECT_LE(net_.at("B").messages_sent - before, 1U);
  net_.settle();
  EXPECT_EQ(net_.gossip("B").status_of(node_id{"A"})->version, version{1});
}

TEST_F(trust, a_node_needs_a_new_incarnation_if_a_later_one_of_its_name_is_up) {
  auto& own = net_.start("A", 5);
  for (const std::uint64_t number : {4U, 5U, 6U}) {
    own.gossip->handle_member_up(make_origin("A", number), net_.now());
    net_.pump(own);
    ASSERT_EQ(own.forgotten_self.has_value(), number == 6);
  }
  EXPECT_EQ(own.forgotten_self->reason, forgotten_reason::superseded);
  EXPECT_EQ(own.forgotten_self->above, incarnation{6});
  EXPECT_EQ(own.messages_sent, 0U);
}

TEST_F(trust, a_node_that_is_removed_needs_a_new_incarnation_and_keeps_its_registrations) {
  auto& own = net_.start("A", 5);
  net_.add("A", "kept");
  for (const std::uint64_t number : {4U, 5U}) {
    own.gossip->forget(make_origin("A", number), net_.now());
    net_.pump(own);
    ASSERT_EQ(own.forgotten_self.has_value(), number == 5);
  }
  EXPECT_EQ(own.forgotten_self->reason, forgotten_reason::forgotten);
  EXPECT_EQ(own.forgotten_self->above, incarnation{5});
  EXPECT_TRUE(net_.has_key("A", "kept"));
}

TEST_F(trust, events_about_a_thousand_other_nodes_do_not_end_the_quiet_minute_of_a_node) {
  auto& own = net_.start("A");
  const auto events_of_visit = [&](const origin_id& visitor, instant when) {
    own.gossip->handle_member_up(visitor, when);
    own.gossip->forget(visitor, when);
    return own.gossip->poll_ready().events.size();
  };
  for (std::size_t i = 1; i <= 1030; ++i)
    ASSERT_EQ(events_of_visit(make_origin(network::name_of(i), 1), net_.now()), 1U);
  EXPECT_EQ(events_of_visit(make_origin("B", 2), net_.now() + seconds{59}), 0U);
  EXPECT_EQ(events_of_visit(make_origin("B", 3), net_.now() + seconds{60}), 1U);
}

TEST_F(trust, a_message_with_an_oversized_text_is_not_decoded) {
  for (const std::size_t size : {wire_text_bytes_max, wire_text_bytes_max + 1}) {
    const origin_id origin = make_origin(std::string(size, 'n'), 1);
    const bytes content = encode(digest{node_hash{0}, node_hash{~std::uint64_t{0}}, {{origin, version{1}, false}}});
    EXPECT_EQ(decode(content).has_value(), size == wire_text_bytes_max);
  }
}

}  // namespace
}  // namespace muster::gossip::testing
