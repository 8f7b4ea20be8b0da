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
                   .news = {}});
  }
  incarnation incarnation_of(const std::string& name) { return net.at(name).last_incarnation; }
  counters counters_of_a() { return net.at("a").participant->status().counters; }
  introduction stranger_introduction(std::string_view cluster = "shop") {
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
           .news = {{.state = claim_state::removed, .name = "b", .incarnation = incarnation_of("b"), .ttl_s = 100}}}));
  EXPECT_EQ(counters_of_a().from_strangers, 5U);
  EXPECT_EQ(counters_of_a().messages_sent, sent_before) << "nothing is answered";
  EXPECT_EQ(net.view("a"), before) << "no claim is merged";
}

TEST_F(strangers, may_not_send_an_unrequested_table_or_digest) {
  const auto before = net.view("a");
  records part{.sequence = 1, .sender = stranger_introduction(), .table = {}};
  part.table.push_back({.state = claim_state::removed, .name = "b", .incarnation = incarnation_of("b"), .ttl_s = 100});
  net.inject("a", from_stranger(part, incarnation_of("a")));
  net.inject("a", from_stranger(digest{1, stranger_introduction(), {1}}, incarnation_of("a")));
  EXPECT_EQ(counters_of_a().from_strangers, 2U);
  EXPECT_EQ(net.view("a"), before);
}

TEST_F(strangers, become_members_only_through_a_hello_with_the_right_cluster_name) {
  net.inject("a", from_stranger(hello{hello_purpose::introduce, 1, stranger_introduction("bank"), 0}));
  EXPECT_FALSE(net.at("a").participant->find("stranger"));
  EXPECT_EQ(counters_of_a().other_cluster, 1U);
  net.inject("a", from_stranger(hello{hello_purpose::introduce, 1, stranger_introduction(), 0}));
  EXPECT_TRUE(net.at("a").participant->find("stranger"));
}

TEST_F(strangers, without_a_common_version_are_refused) {
  std::vector<outgoing> sent;
  net.on_send = [&](const auto&, const outgoing& message) { sent.push_back(message); };
  introduction newer_build = stranger_introduction();
  newer_build.versions = {.min = 2, .max = 3};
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
       .news = {{.state = claim_state::removed, .name = "c", .incarnation = incarnation_of("c"), .ttl_s = 100}}});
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
                          .news = {}}));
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
       .news = {{.state = claim_state::removed, .name = "c", .incarnation = incarnation_of("c"), .ttl_s = 100}}});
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
           .news = {{.state = claim_state::removed, .name = "a", .incarnation = incarnation_of("a"), .ttl_s = 100}}}));
  EXPECT_FALSE(net.at("a").participant);
  EXPECT_EQ(net.at("a").rejoins, 1U);
}

/// Sends `a` a message in which `b` suspects `a`.
void accuse(network& net, body content, std::uint32_t counter) {
  const incarnation accused = net.at("a").last_incarnation;
  const incarnation accuser = net.at("b").last_incarnation;
  net.inject("a", encode({.from = {.name = "b", .incarnation = accuser, .to = accused},
                          .body = std::move(content),
                          .news = {{.state = claim_state::suspect,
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
      for (const auto& claim : decoded->news) {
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
    for (const auto& claim : decoded->news) {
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
              .news = {{.state = claim_state::suspect,
                        .name = "a",
                        .incarnation = net.at("a").last_incarnation,
                        .counter = 0xffffffffU,
                        .accuser = incarnation{1}}}}));
  EXPECT_EQ(net.at("a").rejoins, 1U);
}

}  // namespace
}  // namespace muster::membership::testing
