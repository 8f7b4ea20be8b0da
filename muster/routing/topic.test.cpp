#include "muster/routing/topic.hpp"

#include <gtest/gtest.h>

#include <stdexcept>

#include "muster/message/codec.hpp"
#include "muster/routing/test_routing.hpp"

namespace muster::routing::testing {

/// A message that throws when it has been copied too often.
struct fragile {
  static constexpr std::string_view message_name = "test.fragile";

  explicit fragile(int allowed_copies) : copies_left{allowed_copies} {}
  fragile(const fragile& other) : copies_left{other.copies_left - 1} {
    if (copies_left < 0) throw std::runtime_error{"no more copies"};
  }
  fragile(fragile&&) noexcept = default;

  int copies_left;
};

}  // namespace muster::routing::testing

template <>
struct muster::codec<muster::routing::testing::fragile> {
  static void write(const routing::testing::fragile&, message::writer&) {}
  static routing::testing::fragile read(message::reader&) { return routing::testing::fragile{1}; }
};

namespace muster::routing::testing {
namespace {

class publishing : public routing_test {
 protected:
  topic<text_message> topic_on(const std::string& name) { return {nodes.at(name), "news"}; }
  probe<text_message> subscriber_on(const std::string& name, const spawn_options& options = {}) {
    probe<text_message> subscriber{cluster.system(name), options};
    EXPECT_TRUE(topic_on(name).subscribe(subscriber.ref()));
    return subscriber;
  }
  bool wait_for_node_count(const std::string& name, std::size_t count) {
    return cluster.run_until([&] { return topic_on(name).node_count() == count; }, seconds{30});
  }
};

TEST_F(publishing, to_1000_subscribers_on_four_nodes_takes_one_frame_for_each_node) {
  nodes.start_all(6);  // nodes A to F
  const strings subscriber_nodes{"B", "C", "D", "E"};
  std::vector<probe<text_message>> subscribers;
  while (subscribers.size() < 1000) subscribers.push_back(subscriber_on(subscriber_nodes[subscribers.size() % 4]));
  cluster.run(seconds{5});
  EXPECT_EQ(topic_on("A").publish({"hello"}), 4U);
  cluster.run(seconds{1});
  for (const auto& subscriber : subscribers) ASSERT_EQ(texts(subscriber), strings{"hello"});
  for (const std::string& node_name : subscriber_nodes) EXPECT_EQ(frames_to(node_name), 1U);
  EXPECT_EQ(frames_to("A") + frames_to("F"), 0U);
}

TEST_F(publishing, delivers_in_order_and_once_although_the_network_reorders_and_duplicates) {
  nodes.start_all(2);
  const auto remote = subscriber_on("B");
  ASSERT_TRUE(topic_on("B").subscribe(remote.ref()));  // a second time, without effect
  ASSERT_TRUE(wait_for_node_count("A", 1));
  cluster.network.link_faults = {.duplicated_percent = 30, .in_order = false};
  const auto local = subscriber_on("A");
  strings sent;
  while (sent.size() < 200) {
    topic_on("A").publish({sent.emplace_back(std::to_string(sent.size()))});
    cluster.run(std::chrono::microseconds{50});
  }
  cluster.run(seconds{1});
  EXPECT_EQ(texts(local), sent);
  EXPECT_EQ(texts(remote), sent);
}

TEST_F(publishing, reports_only_the_messages_that_arrive) {
  cluster.network.in_flight_bytes_max = std::size_t{4} * 1024 * 1024;
  nodes.start_all(2);
  const auto subscriber = subscriber_on("B");
  ASSERT_TRUE(wait_for_node_count("A", 1));
  std::size_t reported = 0;
  for (int i = 0; i < 500; ++i) reported += topic_on("A").publish({std::string(20'000, 'x')});
  cluster.run(seconds{1});
  EXPECT_LT(reported, 500U);
  EXPECT_EQ(subscriber.messages().size(), reported);
  EXPECT_EQ(dead_letters_of("A"), 500 - reported);
}

TEST_F(publishing, with_try_publish_and_waiting_for_room_loses_and_repeats_nothing) {
  cluster.network.in_flight_bytes_max = std::size_t{4} * 1024 * 1024;
  nodes.start_all(2);
  const auto local = subscriber_on("A");
  const auto remote = subscriber_on("B");
  ASSERT_TRUE(wait_for_node_count("A", 2));
  std::size_t refusals = 0;
  for (int i = 0; i < 500; ++i) {
    while (!topic_on("A").try_publish({std::string(20'000, 'x')})) {
      ++refusals;
      ASSERT_TRUE(wait_for_room(cluster.system("A"), topic_on("A"), seconds{1}));
    }
  }
  cluster.run(seconds{1});
  EXPECT_GT(refusals, 0U);
  EXPECT_EQ(local.messages().size(), 500U);
  EXPECT_EQ(remote.messages().size(), 500U);
  EXPECT_EQ(dead_letters_of("A"), 0U);
}

TEST_F(publishing, stops_waiting_for_a_stalled_node_once_that_has_no_subscribers) {
  nodes.start_all(2);
  const auto remote = subscriber_on("B");
  ASSERT_TRUE(wait_for_node_count("A", 1));
  cluster.network.drops = [](cluster::channel kind, const bytes&) { return kind == cluster::channel::actors; };
  while (topic_on("A").try_publish({"fills the window"})) {
  }
  const instant start = cluster.executor->now();
  topic_on("B").unsubscribe(remote.ref());
  EXPECT_TRUE(wait_for_room(cluster.system("A"), topic_on("A"), seconds{20}));
  EXPECT_EQ(topic_on("A").node_count(), 0U);
  EXPECT_LT(cluster.executor->now() - start, seconds{1}) << "it does not wait until it repeats its request for credit";
}

TEST_F(publishing, reaches_no_subscriber_of_a_topic_with_another_name_or_type) {
  nodes.start_all(2);
  subscriber_on("A");
  subscriber_on("B");
  ASSERT_TRUE(wait_for_node_count("A", 2));
  EXPECT_EQ(topic<text_message>(nodes.at("A"), "sports").publish({}), 0U);
  EXPECT_EQ(topic<fragile>(nodes.at("A"), "news").publish(fragile{2}), 0U);
  EXPECT_EQ(dead_letters_of("A"), 0U);
}

TEST_F(publishing, reaches_a_node_only_while_it_has_subscribers) {
  nodes.start_all(2);
  // B's relay is the actor that passes messages on to B's subscribers. It stops 2 s after the last subscriber has
  // gone, so it survives the pause of 1 s, but not those of 5 s.
  for (const seconds pause : {seconds{1}, seconds{5}, seconds{5}}) {
    const auto stopping = subscriber_on("B");
    const auto unsubscribing = subscriber_on("B");
    ASSERT_TRUE(wait_for_node_count("A", 1));
    topic_on("A").publish({"in time"});
    cluster.run(seconds{5});
    const std::size_t actors_before = cluster.system("B").actor_count();
    cluster.system("B").stop(stopping.ref());
    topic_on("B").unsubscribe(unsubscribing.ref());
    EXPECT_EQ(topic_on("A").publish({"too late"}), 1U);
    cluster.run(pause);
    EXPECT_EQ(topic_on("A").node_count(), 0U);
    EXPECT_EQ(texts(unsubscribing), strings{"in time"});
    // B has lost the actor `stopping`. After a pause of 5 s it has also lost the relay.
    EXPECT_EQ(actors_before - cluster.system("B").actor_count(), pause == seconds{1} ? 1U : 2U);
  }
  EXPECT_EQ(dead_letters_of("A") + dead_letters_of("B"), 0U);
}

TEST_F(publishing, rejects_a_subscriber_beyond_a_bound_and_names_the_bound) {
  nodes.start("A", /*seeds=*/{}, receptionist::options{}.max_subscribers_per_key(1).max_subscribers_total(2));
  const auto first = subscriber_on("A");
  const auto late = nodes.actor("A", "late").ref();
  EXPECT_EQ(topic_on("A").subscribe(late).error().message,
            "/user/late cannot subscribe to the topic 'news': the limit of 1 is reached "
            "(cluster.receptionist.max-subscribers-per-key); raise that property or unsubscribe other actors");
  EXPECT_TRUE(topic<text_message>(nodes.at("A"), "sports").subscribe(first.ref()));
  const topic<text_message> arts_topic{nodes.at("A"), "arts"};
  EXPECT_EQ(arts_topic.subscribe(late).error().code, errc::limit_exceeded);
  EXPECT_TRUE(arts_topic.subscribe(late).error().message.ends_with(
      "2 is reached (cluster.receptionist.max-subscribers-total); raise that property or unsubscribe other actors"));
  EXPECT_TRUE(topic_on("A").subscribe(first.ref()));
  cluster.system("A").stop(first.ref());
  cluster.run(seconds{1});
  EXPECT_TRUE(topic_on("A").subscribe(late));
  EXPECT_TRUE(arts_topic.subscribe(late));
}

TEST_F(publishing, refuses_invalid_names_and_subscribers) {
  nodes.start_all(2);
  EXPECT_THROW(topic<text_message>(nodes.at("A"), ""), refused);
  EXPECT_THROW(topic<text_message>(nodes.at("A"), std::string(257, 'x')), refused);
  const auto foreign = nodes.actor("B", "foreign").ref();
  for (const auto& invalid : {actor_ref<text_message>{}, foreign,
                              message::remote_ref_of<text_message>(cluster.system("A").kernel(), foreign.address())}) {
    EXPECT_EQ(topic_on("A").subscribe(invalid).error().code, errc::invalid_argument);
  }
}

TEST_F(publishing, to_a_full_mailbox_is_a_dead_letter_for_that_subscriber_alone) {
  nodes.start_all(1);
  const auto slow = subscriber_on("A", {.mailbox = {.capacity = 2}});
  const auto quick = subscriber_on("A");
  for (int i = 0; i < 10; ++i) topic_on("A").publish({});
  cluster.run(seconds{1});
  EXPECT_EQ(quick.messages().size(), 10U);
  EXPECT_EQ(slow.messages().size(), 2U);
  EXPECT_EQ(dead_letters_of("A"), 8U);
}

TEST_F(publishing, reaches_an_actor_that_subscribed_while_its_node_was_not_a_member) {
  nodes.start_all(2);
  cluster.leave("B");
  cluster.run(seconds{5});
  subscriber_on("B");
  cluster.run(seconds{10});
  EXPECT_EQ(cluster.at("B").log.values("topic_stays_on_this_node", "topic"), strings{"news"});
  cluster.join_again("B", {"A"});
  EXPECT_TRUE(wait_for_node_count("A", 1));
}

TEST(topic, works_without_a_cluster_and_survives_a_copy_constructor_that_throws) {
  muster::testing::test_system harness;
  const topic<fragile> news_topic{receptionist::start(harness.system, nullptr), "news"};
  const probe<fragile> subscriber{harness.system};
  ASSERT_TRUE(news_topic.subscribe(subscriber.ref()));
  // A delivery takes two copies: `publish` makes the first, and the topic's relay actor makes the second.
  // A `fragile{1}` allows only one copy, so it throws in the relay.
  for (int i = 0; i < 100; ++i) news_topic.publish(fragile{1});
  news_topic.publish(fragile{2});
  harness.run();
  EXPECT_EQ(subscriber.messages().size(), 1U);
}

}  // namespace
}  // namespace muster::routing::testing
