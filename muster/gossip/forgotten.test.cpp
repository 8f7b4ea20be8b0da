// Tests how gossip treats removed and restarted nodes. An *origin* is one incarnation of a node. To *forget* an origin
// is to drop its registrations and to refuse its messages until `options::forgotten_horizon` has passed. A
// *refusal* is the message `forgotten`, which tells a forgotten origin to take a higher incarnation.

#include <gtest/gtest.h>

#include "muster/gossip/stable_hash.hpp"
#include "muster/gossip/test_network.hpp"

namespace muster::gossip::testing {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

class incarnations : public ::testing::Test {
 protected:
  /// An update that takes `origin` from version 0 to 1 by adding a registration under `key`.
  [[nodiscard]] update update_adding(const origin_id& origin, std::string_view key) {
    const registration registration{shared_text{key}, some_entry("/user/x")};
    return {/*hops=*/0,
            {{origin,
              /*is_snapshot=*/false,
              version{0},
              {{registration, /*removes=*/false}},
              {version{1}, /*count=*/1, hash_of(key, registration.entry)},
              /*remaining=*/0}}};
  }
  network net_;
};

TEST_F(incarnations, the_registrations_of_a_removed_member_are_dropped_and_the_others_stay) {
  net_.start_all(3);
  net_.add("A", "stays");
  net_.add("C", "goes");
  net_.settle();
  const origin_id removed = net_.at("C").id;
  net_.crash("C");
  net_.forget_everywhere(removed);
  EXPECT_FALSE(net_.has_key("A", "goes"));
  EXPECT_FALSE(net_.has_key("B", "goes"));
  EXPECT_TRUE(net_.has_key("B", "stays"));
  EXPECT_EQ(net_.event_count("A", event_kind::origin_forgotten), 1U);
  EXPECT_FALSE(net_.gossip("A").status_of(removed.node));
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(incarnations, a_late_message_about_a_forgotten_incarnation_changes_nothing) {
  net_.start_all(3);
  const origin_id removed = net_.at("C").id;
  net_.gossip("A").forget(removed, net_.now());
  net_.inject("A", net_.at("B").id, update_adding(removed, "late"));
  net_.inject("A", net_.at("B").id,
              chunk{removed,
                    {version{1}, /*count=*/1, /*checksum=*/0},
                    /*index=*/0,
                    /*count=*/1,
                    {{shared_text{"late"}, some_entry("/x")}}});
  net_.inject("A", removed, update_adding(removed, "late"));
  EXPECT_FALSE(net_.has_key("A", "late"));
  EXPECT_EQ(net_.gossip("A").counters().origins_refused, 2U);  // the third message counts in `messages_dropped`
}

TEST_F(incarnations, a_peer_that_missed_the_removal_does_not_resend_the_entries) {
  net_.start_all(3);
  net_.add("C", "goes");
  net_.settle();
  const origin_id removed = net_.at("C").id;
  net_.crash("C");
  net_.gossip("A").forget(removed, net_.now());
  std::size_t parts_about_removed = 0;
  net_.on_send = [&](const origin_id&, const origin_id&, const message& content) {
    if (const auto* const item = std::get_if<update>(&content)) {
      parts_about_removed += static_cast<std::size_t>(std::ranges::count(item->parts, removed, &origin_update::origin));
    }
  };
  net_.run(seconds{30});
  EXPECT_FALSE(net_.has_key("A", "goes"));
  EXPECT_TRUE(net_.has_key("B", "goes")) << "B has not been told to forget the origin";
  EXPECT_EQ(parts_about_removed, 0U);
  net_.gossip("B").forget(removed, net_.now());
  net_.run(seconds{1});
  EXPECT_TRUE(net_.all_see_same_registrations());
}

TEST_F(incarnations, a_forgotten_origin_that_still_runs_is_notified_and_returns_with_all_its_registrations) {
  net_.start_all(3);
  net_.add("C", "one");
  net_.add("C", "two");
  net_.settle();
  const origin_id old_origin = net_.at("C").id;
  net_.gossip("A").forget(old_origin, net_.now());
  net_.gossip("B").forget(old_origin, net_.now());
  ASSERT_TRUE(net_.run_until([&] { return net_.at("C").forgotten_self.has_value(); }, seconds{5}));
  EXPECT_EQ(net_.at("C").forgotten_self->reason, forgotten_reason::forgotten);
  EXPECT_EQ(net_.at("C").forgotten_self->above, incarnation{1});
  EXPECT_FALSE(net_.gossip("C").reincarnate(incarnation{1}));

  ASSERT_TRUE(net_.gossip("C").reincarnate(incarnation{2}));
  net_.at("C").id = make_origin("C", 2);
  for (const char* const name : {"A", "B"}) {
    net_.introduce(name, "C");
  }
  net_.pump(net_.at("C"));
  net_.settle();
  for (const char* const name : {"A", "B", "C"}) {
    EXPECT_EQ(net_.gossip(name).entry_count("one"), 1U) << name;
    net_.gossip(name).for_each_entry(
        "two", [&](const origin_id& origin, const entry&) { EXPECT_EQ(origin, make_origin("C", 2)) << name; });
  }
  EXPECT_TRUE(net_.all_see_same_registrations());
  EXPECT_FALSE(net_.inconsistent);
}

TEST_F(incarnations, being_forgotten_is_reported_once) {
  net_.start_all(3);
  for (int i = 0; i < 5; ++i) {
    net_.inject("C", net_.at("A").id, forgotten{net_.at("C").id});
    net_.inject("C", net_.at("B").id, forgotten{net_.at("C").id});
  }
  EXPECT_EQ(net_.event_count("C", event_kind::forgotten_self), 1U);
  net_.inject("C", net_.at("B").id, forgotten{make_origin("C", 9)});
  EXPECT_EQ(net_.event_count("C", event_kind::forgotten_self), 2U)
      << "a refusal of a higher incarnation is reported again";
  EXPECT_FALSE(net_.gossip("C").reincarnate(incarnation{9}));
  EXPECT_TRUE(net_.gossip("C").reincarnate(incarnation{10}));
}

TEST_F(incarnations, a_member_that_returns_with_a_forgotten_incarnation_is_refused_and_notified) {
  net_.start_all(2);
  const origin_id removed = net_.at("B").id;
  net_.gossip("A").forget(removed, net_.now());
  net_.introduce("A", "B");
  net_.settle();
  EXPECT_TRUE(net_.at("B").forgotten_self);
  EXPECT_EQ(net_.event_count("A", event_kind::forgotten_came_back), 1U);
  net_.add("B", "refused");
  net_.run(seconds{3});
  EXPECT_FALSE(net_.has_key("A", "refused"));
}

TEST_F(incarnations, a_node_whose_clock_was_set_back_learns_which_incarnation_to_exceed) {
  net_.start_all(2);
  // Incarnations come from the wall clock. B ran as incarnation 1000 before its clock was set back, and now runs as 1.
  net_.gossip("A").forget(make_origin("B", 1000), net_.now());
  net_.introduce("A", "B");
  net_.settle();
  ASSERT_TRUE(net_.at("B").forgotten_self);
  EXPECT_EQ(net_.at("B").forgotten_self->above, incarnation{1000}) << "A refuses every incarnation up to 1000";
}

TEST_F(incarnations, two_nodes_that_forgot_each_other_both_learn_it_though_messages_are_lost) {
  net_.start_all(2);
  const origin_id a = net_.at("A").id;
  const origin_id b = net_.at("B").id;
  net_.gossip("A").forget(b, net_.now());
  net_.gossip("B").forget(a, net_.now());
  net_.cut("A", "B");
  net_.introduce("A", "B");
  net_.introduce("B", "A");
  net_.run(seconds{3});
  EXPECT_FALSE(net_.at("A").forgotten_self || net_.at("B").forgotten_self);
  net_.heal_all();
  EXPECT_TRUE(net_.run_until([&] { return net_.at("A").forgotten_self && net_.at("B").forgotten_self; }, seconds{3}));
  const auto sent_before = net_.at("A").messages_sent;
  net_.run(seconds{10});
  // A repeats its own refusal once per second, so it sends about ten messages.
  EXPECT_LE(net_.at("A").messages_sent - sent_before, 12U) << "a refusal is not answered by a refusal";
}

TEST_F(incarnations, a_returning_node_accepts_the_nodes_that_it_had_forgotten) {
  net_.start_all(3);
  net_.add("B", "of-b");
  net_.add("C", "of-c");
  const origin_id a = net_.at("A").id;
  for (const auto* const other : {"B", "C"}) {
    net_.gossip("A").forget(net_.at(other).id, net_.now());
    net_.gossip(other).forget(a, net_.now());
  }
  ASSERT_TRUE(net_.gossip("A").reincarnate(incarnation{2}));
  net_.at("A").id = make_origin("A", 2);
  for (const auto* const other : {"B", "C"}) {
    net_.introduce("A", other);
    net_.introduce(other, "A");
  }
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("A", "of-b") && net_.has_key("A", "of-c"); }, seconds{10}));
  EXPECT_FALSE(net_.at("B").forgotten_self || net_.at("C").forgotten_self);
}

TEST_F(incarnations, drop_member_unlike_forget_lets_the_same_incarnation_return) {
  net_.start_all(2);
  net_.add("B", "of-b");
  net_.run(seconds{1});
  net_.gossip("A").drop_member(net_.at("B").id);
  net_.pump(net_.at("A"));
  EXPECT_FALSE(net_.has_key("A", "of-b"));
  net_.introduce("A", "B");
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("A", "of-b"); }, seconds{10}));
  EXPECT_FALSE(net_.at("B").forgotten_self);
}

TEST_F(incarnations, a_refusal_is_not_resent_once_the_refused_member_is_unreachable) {
  net_.start_all(2);
  const origin_id removed = net_.at("B").id;
  net_.gossip("A").forget(removed, net_.now());
  net_.introduce("A", "B");
  net_.gossip("A").handle_member_unreachable(removed);
  net_.crash("B");
  const auto sent_before = net_.at("A").messages_sent;
  net_.run(seconds{10});
  EXPECT_EQ(net_.at("A").messages_sent, sent_before);
}

TEST_F(incarnations, a_member_that_was_refused_is_accepted_when_the_horizon_has_passed) {
  net_.settings.forgotten_horizon = minutes{1};
  net_.start_all(2);
  const origin_id removed = net_.at("B").id;
  net_.add("B", "again");
  net_.run(seconds{1});
  net_.gossip("A").forget(removed, net_.now());
  net_.introduce("A", "B");
  EXPECT_FALSE(net_.has_key("A", "again"));
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("A", "again"); }, minutes{2}));
}

TEST_F(incarnations, a_forgotten_incarnation_that_returns_only_after_the_horizon_is_accepted) {
  net_.settings.forgotten_horizon = hours{1};
  net_.start_all(2);
  const origin_id removed = net_.at("B").id;
  net_.gossip("A").forget(removed, net_.now());
  net_.pause("B");
  net_.run(minutes{61});
  net_.introduce("A", "B");
  net_.resume("B");
  net_.add("B", "again");
  net_.run(seconds{3});
  EXPECT_TRUE(net_.has_key("A", "again"));
}

TEST_F(incarnations, a_later_incarnation_replaces_the_earlier_one_immediately) {
  net_.start_all(3);
  net_.add("C", "of-the-first");
  net_.settle();
  net_.start("C", /*incarnation_number=*/2);
  net_.introduce("A", "C");
  EXPECT_FALSE(net_.has_key("A", "of-the-first"));
  EXPECT_EQ(net_.event_count("A", event_kind::origin_superseded), 1U);
  net_.add("C", "of-the-second");
  net_.introduce("C", "A");
  // B still knows only C's first incarnation. Gossip between A and B must not mix the two incarnations.
  net_.run(seconds{5});
  EXPECT_FALSE(net_.has_key("A", "of-the-first"));
  EXPECT_TRUE(net_.has_key("A", "of-the-second"));
  EXPECT_TRUE(net_.has_key("B", "of-the-first"));
  net_.introduce("B", "C");
  EXPECT_FALSE(net_.has_key("B", "of-the-first"));
  EXPECT_TRUE(net_.run_until([&] { return net_.has_key("B", "of-the-second"); }, seconds{5}));
}

TEST_F(incarnations, an_earlier_incarnation_changes_nothing_once_a_later_one_is_known) {
  net_.start_all(2);
  net_.start("C", /*incarnation_number=*/5);
  net_.introduce("A", "C");
  net_.gossip("A").handle_member_up(make_origin("C", 4), net_.now());
  net_.gossip("A").forget(make_origin("C", 4), net_.now());
  net_.inject("A", net_.at("B").id, update_adding(make_origin("C", 4), "stale"));
  net_.inject("A", net_.at("B").id, update_adding(make_origin("C", 5), "right"));
  EXPECT_FALSE(net_.has_key("A", "stale"));
  EXPECT_TRUE(net_.has_key("A", "right"));
}

TEST_F(incarnations, updates_about_unknown_origins_are_refused) {
  net_.start_all(2);
  net_.inject("A", net_.at("B").id, update_adding(make_origin("stranger", 1), "x"));
  EXPECT_FALSE(net_.has_key("A", "x"));
  net_.inject("A", make_origin("stranger", 1), update_adding(make_origin("stranger", 1), "x"));
  EXPECT_FALSE(net_.has_key("A", "x"));
  net_.inject("A", net_.at("B").id, update_adding(make_origin("B", 2), "x"));
  EXPECT_FALSE(net_.has_key("A", "x")) << "membership has not announced this incarnation";
  EXPECT_EQ(net_.gossip("A").registration_count(), 0U);
}

TEST_F(incarnations, a_node_that_sees_a_later_incarnation_of_itself_must_exceed_it) {
  net_.start_all(2);
  net_.inject("A", net_.at("B").id, update_adding(make_origin("A", 7), "other"));
  ASSERT_TRUE(net_.at("A").forgotten_self);
  EXPECT_EQ(net_.at("A").forgotten_self->reason, forgotten_reason::superseded);
  EXPECT_EQ(net_.at("A").forgotten_self->above, incarnation{7});
  EXPECT_FALSE(net_.has_key("A", "other"));
}

TEST_F(incarnations, a_node_detects_an_impostor_from_changes_that_it_never_made) {
  net_.start_all(2);
  net_.inject("A", net_.at("B").id, update_adding(net_.at("A").id, "forged"));
  ASSERT_TRUE(net_.at("A").forgotten_self);
  EXPECT_EQ(net_.at("A").forgotten_self->reason, forgotten_reason::impostor);
  EXPECT_FALSE(net_.has_key("A", "forged"));
}

TEST_F(incarnations, no_old_registration_remains_after_all_nodes_restart_together) {
  net_.start_all(5);
  for (auto& [name, node_entry] : net_.nodes()) {
    net_.add(name, "before");
  }
  net_.run(seconds{2});
  for (int i = 0; i < 5; ++i) {
    net_.start(network::name_of(static_cast<std::size_t>(i)), /*incarnation_number=*/2);
  }
  net_.join_all();
  for (auto& [name, node_entry] : net_.nodes()) {
    net_.add(name, "after");
  }
  EXPECT_TRUE(net_.run_until([&] { return net_.all_see_same_registrations(); }, seconds{5}));
  EXPECT_EQ(net_.gossip("A").entry_count("before"), 0U);
  EXPECT_EQ(net_.gossip("E").entry_count("after"), 5U);
}

TEST_F(incarnations, a_jump_of_the_clock_loses_nothing) {
  net_.start_all(3);
  net_.add("A", "stays");
  net_.pause("C");
  net_.run(hours{30});
  net_.resume("C");
  net_.add("B", "new");
  net_.run(seconds{5});
  EXPECT_TRUE(net_.all_see_same_registrations());
  EXPECT_EQ(net_.gossip("C").registration_count(), 2U);
}

TEST_F(incarnations, reincarnating_keeps_a_large_state_complete_and_in_order) {
  net_.settings.log_operations_max = 100;
  net_.start_all(2);
  for (int i = 0; i < 5000; ++i) {
    ASSERT_TRUE(net_.gossip("A").add(fmt::format("key-{}", i), some_entry("/user/a")));
  }
  net_.pump(net_.at("A"));
  net_.settle();
  ASSERT_TRUE(net_.gossip("A").reincarnate(incarnation{3}));
  net_.at("A").id = make_origin("A", 3);
  net_.introduce("B", "A");
  EXPECT_EQ(net_.gossip("B").registration_count(), 0U);
  net_.pump(net_.at("A"));
  net_.settle();
  EXPECT_EQ(net_.gossip("B").registration_count(), 5000U);
  EXPECT_TRUE(net_.all_see_same_registrations());
  int next = 0;
  net_.gossip("B").for_each_registration(node_id{"A"}, [&](const shared_text& key, const entry&) {
    EXPECT_EQ(key.view(), fmt::format("key-{}", next++));
  });
}

}  // namespace
}  // namespace muster::gossip::testing
