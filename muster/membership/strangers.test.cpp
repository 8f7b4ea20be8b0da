// Which messages a member of a cluster accepts from which senders. A *stranger* is a sender that is not in the
// receiver's member table.
#include <gtest/gtest.h>

#include "muster/membership/message_codec.hpp"
#include "muster/membership/test_network.hpp"

namespace muster::membership::testing {
namespace {

class strangers : public ::testing::Test {
 protected:
  strangers() {
    net.start_all({"a", "b", "c"});
    net.run(seconds{5});
  }

  bytes from_stranger(body content, incarnation to = incarnation{0}) {
    return encode({.from = {.name = "stranger", .incarnation = incarnation{77}, .to = to},
                   .body = std::move(content),
                   .updates = {}});
  }
  incarnation incarnation_of(const std::string& name) { return net.at(name).last_incarnation; }
  counters counters_of_a() { return net.at("a").participant->status().counters; }
  sender_info stranger_introduction(std::string_view cluster = "shop") {
    return {.cluster = cluster, .versions = supported_versions, .address = "at-stranger", .meta = {}, .counter = 0};
  }

  network net;
};

TEST_F(strangers, may_not_ping_gossip_or_ask_for_probes) {
  const auto sent_before = counters_of_a().messages_sent;
  const auto before = net.view("a");
  net.inject("a", from_stranger(ping{1}, incarnation_of("a")));
  net.inject("a", from_stranger(ack{1}, incarnation_of("a")));
  net.inject("a", from_stranger(ping_request{1, "b", incarnation_of("b")}, incarnation_of("a")));
  net.inject("a", from_stranger(nack{1, /*refused=*/true}, incarnation_of("a")));
  net.inject(
      "a",
      encode(
          {.from = {.name = "stranger", .incarnation = incarnation{77}, .to = incarnation_of("a")},
           .body = gossip{},
           .updates = {{.state = claim_state::removed, .name = "b", .incarnation = incarnation_of("b"), .ttl_s = 100}}}));
  EXPECT_EQ(counters_of_a().from_non_members, 5U);
  EXPECT_EQ(counters_of_a().messages_sent, sent_before) << "nothing is answered";
  EXPECT_EQ(net.view("a"), before) << "no claim is merged";
}

TEST_F(strangers, may_not_send_an_unrequested_table_or_digest) {
  const auto before = net.view("a");
  records part{.sequence = 1, .sender = stranger_introduction(), .table = {}};
  part.table.push_back({.state = claim_state::removed, .name = "b", .incarnation = incarnation_of("b"), .ttl_s = 100});
  net.inject("a", from_stranger(part, incarnation_of("a")));
  net.inject("a", from_stranger(digest{1, stranger_introduction(), {1}}, incarnation_of("a")));
  EXPECT_EQ(counters_of_a().from_non_members, 2U);
  EXPECT_EQ(net.view("a"), before);
}

TEST_F(strangers, become_members_only_through_a_hello_with_the_right_cluster_name) {
  net.inject("a", from_stranger(hello{hello_purpose::introduce, 1, stranger_introduction("bank"), 0}));
  EXPECT_FALSE(net.at("a").participant->find("stranger"));
  EXPECT_EQ(counters_of_a().other_cluster, 1U);
  net.inject("a", from_stranger(hello{hello_purpose::introduce, 1, stranger_introduction(), 0}));
  EXPECT_TRUE(net.at("a").participant->find("stranger"));
}

TEST_F(strangers, that_speak_only_version_1_are_admitted_and_get_no_other_version) {
  std::vector<outgoing> sent;
  net.on_send = [&](const auto&, const outgoing& message) { sent.push_back(message); };
  sender_info previous_release = stranger_introduction();
  previous_release.versions = {.min = 1, .max = 1};
  net.inject("a", from_stranger(hello{hello_purpose::join, 5, previous_release, 0}));
  EXPECT_TRUE(net.at("a").participant->find("stranger"));
  ASSERT_FALSE(sent.empty());
  for (const outgoing& message : sent) EXPECT_EQ(message.content.front(), 1);
}

TEST_F(strangers, that_probe_with_version_255_get_no_answer) {
  std::vector<outgoing> sent;
  net.on_send = [&](const auto&, const outgoing& message) { sent.push_back(message); };
  sender_info probe = stranger_introduction();
  probe.versions = {.min = 255, .max = 255};
  net.inject("a", from_stranger(hello{hello_purpose::join, 0, probe, 0}));
  EXPECT_TRUE(sent.empty());
  EXPECT_FALSE(net.at("a").participant->find("stranger"));
}

TEST_F(strangers, without_a_common_version_are_refused) {
  std::vector<outgoing> sent;
  net.on_send = [&](const auto&, const outgoing& message) { sent.push_back(message); };
  sender_info newer_build = stranger_introduction();
  newer_build.versions = {.min = 3, .max = 4};
  net.inject("a", from_stranger(hello{hello_purpose::join, 5, newer_build, 0}));
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].destination(), "at-stranger");
  const auto answer = decode(sent[0].content);
  ASSERT_TRUE(answer);
  ASSERT_TRUE(std::holds_alternative<refused>(answer->body));
  EXPECT_EQ(std::get<refused>(answer->body).reason, refusal::no_common_version);
  EXPECT_FALSE(net.at("a").participant->find("stranger"));
}

TEST_F(strangers, that_impersonate_a_member_are_counted_and_dropped) {
  const bytes forged = encode(
      {.from = {.name = "b", .incarnation = incarnation_of("b"), .to = incarnation_of("a")},
       .body = gossip{},
       .updates = {{.state = claim_state::removed, .name = "c", .incarnation = incarnation_of("c"), .ttl_s = 100}}});
  net.inject("a", forged, /*authenticated_name=*/"mallory");
  EXPECT_EQ(counters_of_a().impersonated, 1U);
  EXPECT_TRUE(net.at("a").participant->find("c"));
}

TEST_F(strangers, do_no_harm_with_bytes_that_are_not_a_message) {
  net.inject("a", bytes{});
  net.inject("a", bytes{1});
  net.inject("a", bytes(300, 0xff));
  EXPECT_EQ(counters_of_a().malformed, 3U);
  EXPECT_TRUE(net.agree());
}

TEST_F(strangers, a_message_for_an_earlier_process_at_this_address_is_not_answered) {
  const auto sent_before = counters_of_a().messages_sent;
  net.inject("a", encode({.from = {.name = "b", .incarnation = incarnation_of("b"), .to = incarnation{5}},
                          .body = ping{1},
                          .updates = {}}));
  EXPECT_EQ(counters_of_a().misdirected, 1U);
  EXPECT_EQ(counters_of_a().messages_sent, sent_before);
}

TEST_F(strangers, a_removed_incarnation_gets_a_notice_and_its_news_is_ignored) {
  net.pause("b");
  net.run(seconds{70});
  ASSERT_TRUE(net.at("a").participant->is_removed("b", incarnation_of("b")));
  std::vector<outgoing> sent;
  net.on_send = [&](const auto&, const outgoing& message) { sent.push_back(message); };
  const bytes stale_ping = encode(
      {.from = {.name = "b", .incarnation = incarnation_of("b"), .to = incarnation_of("a")},
       .body = ping{1},
       .updates = {{.state = claim_state::removed, .name = "c", .incarnation = incarnation_of("c"), .ttl_s = 100}}});
  net.inject("a", stale_ping);
  EXPECT_TRUE(net.at("a").participant->find("c"));
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].destination(), "at-b");
  EXPECT_TRUE(std::holds_alternative<removed_notice>(decode(sent[0].content)->body));
  net.inject("a", stale_ping);
  EXPECT_EQ(sent.size(), 1U) << "a second message gets no second notice";
}

TEST_F(strangers, a_member_that_learns_of_its_removal_asks_to_rejoin) {
  net.auto_rejoin = false;
  net.inject(
      "a",
      encode(
          {.from = {.name = "b", .incarnation = incarnation_of("b"), .to = incarnation_of("a")},
           .body = gossip{},
           .updates = {{.state = claim_state::removed, .name = "a", .incarnation = incarnation_of("a"), .ttl_s = 100}}}));
  EXPECT_FALSE(net.at("a").participant);
  EXPECT_EQ(net.at("a").rejoins, 1U);
}

/// Sends `a` a message in which `b` suspects `a`.
void accuse(network& net, body content, std::uint32_t counter) {
  const incarnation accused = net.at("a").last_incarnation;
  const incarnation accuser = net.at("b").last_incarnation;
  net.inject("a", encode({.from = {.name = "b", .incarnation = accuser, .to = accused},
                          .body = std::move(content),
                          .updates = {{.state = claim_state::suspect,
                                    .name = "a",
                                    .incarnation = accused,
                                    .counter = counter,
                                    .accuser = accuser}}}));
}

TEST(refutation, answers_every_suspicion_with_a_higher_counter) {
  network net;
  net.start_all({"a", "b"});
  net.run(seconds{5});
  std::vector<std::uint32_t> counters_sent;
  net.on_send = [&](const auto& from, const outgoing& message) {
    if (from.name == "a") {
      const auto decoded = decode(message.content);
      for (const auto& claim : decoded->updates) {
        if (claim.name == "a" && std::holds_alternative<ack>(decoded->body)) counters_sent.push_back(claim.counter);
      }
    }
  };
  accuse(net, ping{1}, /*counter=*/0);
  ASSERT_FALSE(counters_sent.empty());
  EXPECT_EQ(counters_sent.back(), 1U);
  accuse(net, ping{1}, /*counter=*/1);
  EXPECT_EQ(counters_sent.back(), 2U);
  accuse(net, ping{1}, /*counter=*/0);
  EXPECT_EQ(counters_sent.back(), 2U) << "an old suspicion is answered again, with the current counter";
  EXPECT_EQ(net.at("a").participant->status().counters.refutations, 2U);
  EXPECT_GT(net.at("a").participant->status().awareness, 0U);
}

// `b` acts as if it had missed the refutation. Unless `a` sends the refutation again, `b` will declare `a` unreachable.
TEST(refutation, is_sent_to_a_member_that_passes_on_an_old_suspicion) {
  network net;
  net.start_all({"a", "b", "c"});
  net.run(seconds{5});
  std::size_t refutations_sent = 0;
  net.on_send = [&](const auto& from, const outgoing& message) {
    if (from.name != "a" || message.to == nullptr || message.to->name != "b") return;
    const auto decoded = decode(message.content);
    for (const auto& claim : decoded->updates) {
      refutations_sent += claim.name == "a" && claim.state == claim_state::alive ? 1U : 0U;
    }
  };
  accuse(net, gossip{}, /*counter=*/0);
  net.run(seconds{5});
  refutations_sent = 0;
  accuse(net, gossip{}, /*counter=*/0);
  EXPECT_EQ(refutations_sent, 1U);
  EXPECT_EQ(net.at("a").participant->status().counters.refutations, 1U) << "the first refutation is reused";
}

TEST(refutation, is_replaced_by_a_rejoin_if_the_counter_is_at_its_maximum) {
  network net;
  net.auto_rejoin = false;
  net.start_all({"a", "b"});
  net.run(seconds{5});
  net.inject(
      "a",
      encode({.from = {.name = "b", .incarnation = net.at("b").last_incarnation, .to = net.at("a").last_incarnation},
              .body = gossip{},
              .updates = {{.state = claim_state::suspect,
                        .name = "a",
                        .incarnation = net.at("a").last_incarnation,
                        .counter = 0xffffffffU,
                        .accuser = incarnation{1}}}}));
  EXPECT_EQ(net.at("a").rejoins, 1U);
}

TEST_F(strangers, of_another_cluster_cannot_make_a_member_rejoin) {
  removed_notice notice;
  notice.sender = stranger_introduction("bank");
  notice.side_size = 100;
  notice.side_lowest = "at-stranger";
  notice.successor = incarnation{incarnation_of("a").value() + 1};
  notice.successor_name = "a";
  notice.successor_address = "at-a";
  net.inject("a", from_stranger(notice, incarnation_of("a")));
  EXPECT_EQ(net.at("a").rejoins, 0U);
  EXPECT_EQ(counters_of_a().other_cluster, 1U);
}

/// Delivers messages from `b` to `a`.
class a_peers_message : public strangers {
 protected:
  /// Returns what `a` sends at once. It is valid until the next call.
  std::vector<message> deliver(body content, std::vector<claim> updates = {}) {
    sent_.clear();
    net.on_send = [this](const auto&, const outgoing& item) { sent_.push_back(item.content); };
    net.inject("a", encode({.from = {.name = "b", .incarnation = incarnation_of("b"), .to = incarnation_of("a")},
                            .body = std::move(content),
                            .updates = std::move(updates)}));
    std::vector<message> out;
    out.reserve(sent_.size());
    for (const bytes& item : sent_) out.push_back(decode(item).value());
    return out;
  }
  claim about(const std::string& name, claim_state state, std::uint32_t counter = 0) {
    return {.state = state, .name = net.at(name).name, .incarnation = incarnation_of(name), .counter = counter};
  }
  void restart_with_keep_majority() {
    for (const char* name : {"a", "b", "c"}) net.crash(name);
    for (const char* name : {"a", "b", "c"}) {
      options settings = network::defaults(name, {"a"});
      settings.keep_majority = true;
      net.start(settings);
    }
    net.run(seconds{30});
  }

 private:
  std::vector<bytes> sent_;
};

TEST_F(a_peers_message, with_the_table_of_another_cluster_is_not_merged) {
  records part{.sequence = 1, .sender = stranger_introduction("bank"), .table = {about("c", claim_state::left)}};
  part.sender.address = "at-b";
  deliver(part);
  EXPECT_TRUE(net.agree());
  EXPECT_EQ(counters_of_a().other_cluster, 1U);
  part.sender.cluster = "shop";
  deliver(part);
  EXPECT_FALSE(net.state("a", "c"));
}

TEST_F(a_peers_message, gets_no_notice_of_removal_if_it_names_another_cluster) {
  deliver(gossip{}, {about("b", claim_state::removed)});
  EXPECT_TRUE(deliver(hello{hello_purpose::join, 1, stranger_introduction("bank"), 0}).empty());
  EXPECT_EQ(counters_of_a().other_cluster, 1U);
  const auto answers = deliver(hello{hello_purpose::join, 2, stranger_introduction(), 0});
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_TRUE(std::holds_alternative<removed_notice>(answers[0].body));
}

TEST_F(a_peers_message, that_asks_the_receiver_to_probe_itself_is_acknowledged_directly) {
  const auto answers = deliver(ping_request{42, "a", incarnation_of("a")});
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].body, body{ack{42}});
  EXPECT_EQ(answers[0].from.to, incarnation_of("b"));
}

TEST_F(a_peers_message, with_a_higher_counter_for_the_receiver_makes_it_adopt_that_counter) {
  deliver(gossip{}, {about("a", claim_state::alive, 7)});
  const auto answers = deliver(ping{1}, {about("a", claim_state::suspect, 3)});
  EXPECT_EQ(answers.at(0).updates.at(0).counter, 7U);
  EXPECT_EQ(counters_of_a().refutations, 0U);
}

TEST_F(a_peers_message, about_a_later_incarnation_at_the_receivers_address_makes_it_rejoin_above_that_one) {
  const incarnation later{incarnation_of("a").value() * 2};
  deliver(gossip{}, {{.state = claim_state::alive, .name = "former", .incarnation = later, .address = "at-a"}});
  EXPECT_EQ(net.at("a").rejoins, 1U);
  EXPECT_GT(incarnation_of("a"), later);
  EXPECT_TRUE(net.run_until([&] { return net.agree(); }, seconds{30}));
}

TEST_F(a_peers_message, gets_no_vote_if_the_corrections_of_its_claims_do_not_fit) {
  restart_with_keep_majority();
  deliver(gossip{}, {about("c", claim_state::alive, 7)});
  const claim outdated = about("c", claim_state::unreachable);
  EXPECT_EQ(deliver(ping{1}, {outdated}).at(0).body, body{ack{1}});
  const std::size_t too_many = options{}.message_bytes_max / encoded_bytes(outdated) + 1;
  EXPECT_EQ(deliver(ping{2}, std::vector<claim>(too_many, outdated)).at(0).body, body{gossip{}});
}

TEST_F(a_peers_message, with_a_higher_counter_for_a_silenced_member_revokes_the_takeover) {
  restart_with_keep_majority();
  net.pause("c");
  ASSERT_TRUE(net.run_until([&] { return !net.at("a").silenced.empty(); }, seconds{30}));
  deliver(gossip{}, {about("c", claim_state::unreachable, 7)});
  EXPECT_TRUE(net.at("a").silenced.empty());
  EXPECT_EQ(net.state("a", "c"), member_state::unreachable);
}

TEST_F(a_peers_message, that_removes_a_member_displaces_a_former_address_from_a_full_list) {
  options settings = network::defaults("a", {"b"});
  settings.former_addresses_max = 1;
  net.start(settings);
  net.start("d", {"b"});
  net.run(seconds{10});
  ASSERT_TRUE(net.agree());
  net.pause("c");
  net.pause("d");
  deliver(gossip{}, {about("c", claim_state::removed), about("d", claim_state::removed)});
  net.run(seconds{5});
  std::set<std::string> called;
  net.on_send = [&](const auto& from, const outgoing& item) {
    if (from.name == "a") called.insert(item.destination());
  };
  net.run(minutes{1});
  EXPECT_EQ(called, (std::set<std::string>{"at-b", "at-d"}));
}

TEST_F(strangers, that_refuse_a_join_for_its_version_are_reported_with_both_ranges) {
  std::uint64_t sequence = 0;
  net.on_send = [&](const auto& from, const outgoing& item) {
    if (from.name == "d") sequence = std::get<hello>(decode(item.content)->body).sequence;
  };
  net.start("d", {"stranger"});
  ASSERT_TRUE(net.run_until([&] { return sequence != 0; }, seconds{5}));
  refused answer{sequence, refusal::no_common_version, stranger_introduction()};
  answer.sender.versions = {.min = 3, .max = 4};
  net.inject("d", from_stranger(answer, incarnation_of("d")));
  ASSERT_EQ(net.at("d").refusals.size(), 1U);
  EXPECT_EQ(
      net.at("d").refusals[0].message,
      "the process at at-stranger speaks the membership versions 3 to 4, and this one 1 to 2: upgrade the older one");
}

TEST_F(strangers, with_oversized_metadata_are_not_admitted) {
  for (const std::size_t size : {meta_bytes_max + 1, meta_bytes_max}) {
    const bytes meta(size, 1);
    sender_info sender = stranger_introduction();
    sender.meta = meta;
    net.inject("a", from_stranger(hello{hello_purpose::introduce, 1, sender, 0}));
    EXPECT_EQ(net.at("a").participant->find("stranger") != nullptr, size == meta_bytes_max);
  }
}

TEST_F(strangers, a_digest_is_malformed_unless_its_bucket_count_is_a_small_power_of_two) {
  for (const std::size_t count : {std::size_t{3}, buckets_max, 2 * buckets_max}) {
    const bytes content = from_stranger(digest{1, stranger_introduction(), std::vector<std::uint64_t>(count)});
    EXPECT_EQ(decode(content).has_value(), count == buckets_max) << count;
  }
}

TEST_F(a_peers_message, is_malformed_if_a_claim_has_unknown_flags_or_a_counter_beyond_32_bits) {
  const claim last = about("c", claim_state::alive, 0xffffffffU);
  bytes content = encode({.from = {"b", incarnation_of("b"), incarnation_of("a")}, .body = gossip{}, .updates = {last}});
  ASSERT_TRUE(decode(content));
  for (const std::uint8_t flags : bytes{0x05, 0x10}) {
    bytes changed = content;
    changed.at(changed.size() - encoded_bytes(last)) = flags;
    EXPECT_FALSE(decode(changed));
  }
  ++content.back();
  EXPECT_FALSE(decode(content));
}

}  // namespace
}  // namespace muster::membership::testing
