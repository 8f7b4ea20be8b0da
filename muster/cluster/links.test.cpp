// What a sender can rely on between nodes.

#include <future>

#include "muster/actor/room.hpp"
#include "muster/cluster/messaging/peer_link.hpp"
#include "muster/cluster/test_cluster.hpp"
#include "muster/cluster/wire/link_notices.hpp"

namespace muster::cluster::testing {
namespace {

using muster::testing::probe;

class linked_nodes : public ::testing::Test {
 protected:
  void start() {
    cluster_.start_all(2);
    cluster_.run(seconds{1});
  }
  actor_ref<test_message> from_a(const any_ref& target) { return cluster_.remote_ref_to("A", target); }
  std::uint64_t letters_of_a(dead_letter_reason reason) { return cluster_.system("A").dead_letters().count(reason); }
  std::uint64_t letters_of_a() { return cluster_.system("A").dead_letters().count(); }

  static void send_numbers(const actor_ref<test_message>& to, std::size_t first, std::size_t end) {
    for (std::size_t number = first; number < end; ++number) to.tell({std::to_string(number)});
  }
  static void expect_numbers(const probe<test_message>& receiver, std::size_t count) {
    ASSERT_EQ(receiver.messages().size(), count);
    for (std::size_t i = 0; i < count; ++i) ASSERT_EQ(receiver.messages()[i].text, std::to_string(i));
  }

  /// The error of an ask that has a minute, after 5 ms.
  std::optional<errc> failure_of_ask(const actor_ref<test_message>& to) {
    auto answer = cluster_.system("A").ask<test_message>(
        to, [](const auto& reply_to) { return test_message{"?", reply_to.address()}; }, minutes{1});
    cluster_.run(milliseconds{5});
    if (answer.wait_for(seconds{0}) != std::future_status::ready) return std::nullopt;
    return answer.get().error().code;
  }

  /// An actor of B that handles no message for a minute, because it has failed and waits for its restart.
  actor_ref<test_message> spawn_stuck(std::size_t capacity) {
    const auto stuck = cluster_.system("B").spawn<test_message>(
        {.mailbox = {.capacity = capacity},
         .on_failure = {.on_failure = supervision::action::restart, .backoff = minutes{1}}},
        [this](const test_message& message) {
          if (message.text == "fail") throw std::runtime_error{"as requested"};
          ++handled_by_stuck_;
        });
    stuck.tell({"fail"});
    cluster_.run(milliseconds{1});
    return from_a(stuck);
  }

  std::size_t handled_by_stuck_{0};
  test_cluster cluster_;
};

/// The parameter says whether A, the sender, is a guest.
class linked_senders : public linked_nodes, public ::testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    cluster_.start("B");
    cluster_.settings.guest = GetParam();
    cluster_.start("A", {"B"});
    cluster_.run(seconds{1});
  }
};
INSTANTIATE_TEST_SUITE_P(with_a, linked_senders, ::testing::Bool(),
                         [](const auto& run) { return run.param ? "guest" : "member"; });

TEST_P(linked_senders, lose_no_message_when_their_connection_breaks) {
  const probe<test_message> receiver{cluster_.system("B")};
  for (std::size_t round = 0; round < 20; ++round) {
    send_numbers(from_a(receiver.ref()), 10 * round, 10 * round + 10);
    cluster_.run(std::chrono::microseconds{50 * round});
    cluster_.network.break_connection("at-A", "at-B");
    cluster_.run(milliseconds{30});
  }
  cluster_.run(seconds{1});
  expect_numbers(receiver, 200);
  EXPECT_EQ(letters_of_a(), 0U);
}

TEST_P(linked_senders, report_what_may_have_arrived_when_the_receiver_becomes_unreachable_and_go_on_afterwards) {
  const probe<test_message> receiver{cluster_.system("B")};
  cluster_.network.cut_one_way("at-B", "at-A");
  send_numbers(from_a(receiver.ref()), 0, 5);
  ASSERT_TRUE(cluster_.run_until([&] { return letters_of_a() != 0; }, seconds{8}));
  EXPECT_EQ(letters_of_a(dead_letter_reason::may_have_arrived), 5U);
  cluster_.network.heal_all();
  ASSERT_TRUE(
      cluster_.run_until([&] { return cluster_.at("A").count(member_event_kind::reachable, "B") == 1; }, seconds{8}));
  send_numbers(from_a(receiver.ref()), 5, 10);
  cluster_.run(seconds{1});
  expect_numbers(receiver, 10);
  EXPECT_EQ(letters_of_a(), 5U);
}

TEST_F(linked_nodes, give_up_and_say_so_if_only_probes_get_through) {
  start();
  const probe<test_message> receiver{cluster_.system("B")};
  cluster_.network.drops = [](channel kind, const bytes&) { return kind == channel::actors; };
  from_a(receiver.ref()).tell({"stuck"});
  cluster_.run(cluster_.settings.link_timeout - seconds{1});
  EXPECT_EQ(letters_of_a(), 0U);
  cluster_.run(seconds{2});
  EXPECT_EQ(letters_of_a(dead_letter_reason::may_have_arrived), 1U);
  EXPECT_EQ(cluster_.at("A").log.values("link_timed_out", "to"), std::vector<std::string>{"B"});
}

TEST_P(linked_senders, report_each_refusal_although_frames_are_lost) {
  const auto stuck = spawn_stuck(/*capacity=*/10);
  cluster_.network.link_faults.lost_percent = 15;
  for (std::size_t number = 0; number < 100; ++number) {
    stuck.tell({});
    cluster_.run(milliseconds{5});
  }
  cluster_.run(seconds{5});
  EXPECT_EQ(letters_of_a(dead_letter_reason::mailbox_full), 90U);
  EXPECT_EQ(letters_of_a(), 90U);
}

TEST_P(linked_senders, stop_a_sender_that_waits_for_room_and_drop_none_of_its_messages_at_a_full_mailbox) {
  const auto stuck = spawn_stuck(/*capacity=*/10);
  const probe<test_message> other{cluster_.system("B")};
  std::size_t sent = 0;
  for (; sent < 10'000 && wait_for_room(cluster_.system("A"), stuck, seconds{5}); ++sent) stuck.tell({});
  EXPECT_LE(sent, 1024U);
  EXPECT_TRUE(from_a(other.ref()).has_room()) << "another actor of that node has room";
  for (; sent < 2000; ++sent) {
    ASSERT_TRUE(wait_for_room(cluster_.system("A"), stuck, minutes{2}));
    stuck.tell({});
    if (sent > 1024) {
      ASSERT_LE(sent - handled_by_stuck_, 10U) << "the sender now knows the capacity";
    }
  }
  ASSERT_TRUE(
      cluster_.executor->run_until([&] { return handled_by_stuck_ == sent; }, cluster_.executor->now() + seconds{1}));
  EXPECT_EQ(letters_of_a(), 0U);
}

TEST_F(linked_nodes, let_a_sender_wait_for_room_until_their_full_link_has_drained) {
  cluster_.settings.waiting_bytes_max = cluster_.settings.frame_bytes_max;
  start();
  const probe<test_message> receiver{cluster_.system("B")};
  const probe<test_message> idle{cluster_.system("B")};  // gets no message, so only the link can lack room
  cluster_.network.drops = [](channel kind, const bytes&) { return kind == channel::actors; };
  from_a(receiver.ref()).tell({std::string(cluster_.settings.waiting_bytes_max * 3 / 4, 'x')});
  std::vector<bool> outcomes;
  const auto sender = cluster_.system("A").spawn<test_message>("sender", [&](auto& self, const test_message&) {
    when_room(self, from_a(idle.ref()), minutes{1},
              [&](const result<void>& room) { outcomes.push_back(room.has_value()); });
  });
  sender.tell({});
  cluster_.run(seconds{1});
  EXPECT_TRUE(outcomes.empty());
  cluster_.network.drops = [](channel, const bytes&) { return false; };
  ASSERT_TRUE(cluster_.run_until([&] { return !outcomes.empty(); }, seconds{8}));
  EXPECT_EQ(outcomes, std::vector<bool>{true});
  EXPECT_EQ(receiver.messages().size(), 1U);
  EXPECT_EQ(letters_of_a(), 0U);
}

/// Many senders on A wait for an actor of B that handles no message for a minute.
struct waiting_senders : linked_nodes {
  static constexpr std::size_t count = 200;

  void SetUp() override {
    start();
    const auto stuck = spawn_stuck(/*capacity=*/10);
    while (stuck.has_room()) stuck.tell({});
    cluster_.run(seconds{2});
    idle_steps = steps_in(seconds{10});
    const auto wait = [this, stuck](auto& self, const test_message&) {
      when_room(self, stuck, minutes{10}, [this](const result<void>& room) { woken += room ? 1U : 0U; });
    };
    for (std::size_t i = 0; i < count; ++i) cluster_.system("A").spawn<test_message>("", wait).tell({});
    cluster_.run(seconds{1});
  }
  std::size_t steps_in(duration period) {
    std::size_t steps = 0;
    (void)cluster_.run_until([&] { return ++steps == 0; }, period);
    return steps;
  }

  std::size_t idle_steps{0};
  std::size_t woken{0};
};

TEST_F(waiting_senders, do_not_poll_their_link_and_wake_when_credit_arrives) {
  EXPECT_LT(steps_in(seconds{10}), idle_steps + 3 * count);
  EXPECT_EQ(woken, 0U);
  ASSERT_TRUE(cluster_.run_until([&] { return handled_by_stuck_ == 1024; }, minutes{1}));
  cluster_.run(milliseconds{20});
  EXPECT_EQ(woken, count);
}

TEST_F(waiting_senders, wake_at_once_when_the_node_becomes_unreachable) {
  cluster_.split({"B"});
  ASSERT_TRUE(cluster_.run_until([&] { return cluster_.at("A").count(member_event_kind::unreachable, "B") == 1; },
                                 seconds{20}));
  cluster_.run(milliseconds{1});
  EXPECT_EQ(woken, count);
}

/// A link that is never flushed, so it holds all that it accepts.
class a_stalled_link : public linked_nodes {
 protected:
  [[nodiscard]] std::shared_ptr<peer_link> make_link(std::size_t held_bytes_max) {
    return std::make_shared<peer_link>(peer_link::setup{.self = {},
                                                        .peer = {},
                                                        .address = {},
                                                        .held_bytes_max = held_bytes_max,
                                                        .clock = *cluster_.executor,
                                                        .codecs = {},
                                                        .wake = [](const auto&) {}});
  }
  /// Sends notices until one is refused, and returns the number of those that were accepted.
  std::size_t fill(std::size_t held_bytes_max, const bytes& content) {
    const auto link = make_link(held_bytes_max);
    const links::message_header to{.path = {}, .name = link_notice::control};
    EXPECT_FALSE(link->backpressure({}));
    std::size_t count = 0;
    while (count < 500'000 && link->send_notice(to, content) == peer_link::outcome::accepted) ++count;
    EXPECT_EQ(link->send_notice(to, content), peer_link::outcome::full);
    EXPECT_TRUE(link->backpressure({}));
    return count;
  }
};

TEST_F(a_stalled_link, refuses_notices_beyond_twice_its_limit_of_bytes) {
  EXPECT_EQ(fill(/*held_bytes_max=*/5000, bytes(1000)), 10U);
}

TEST_F(a_stalled_link, does_not_drop_the_vote_of_a_host_when_it_is_full) {
  const auto link = make_link(/*held_bytes_max=*/5000);
  const links::message_header to{.path = {}, .name = link_notice::control};
  const bytes flood(5000);
  const bytes vote(100);
  ASSERT_EQ(link->send_notice(to, flood), peer_link::outcome::accepted);
  EXPECT_EQ(link->send({to, vote}, {links::ordering::role::plain}), peer_link::outcome::full);
  EXPECT_EQ(link->send({to, vote}, {links::ordering::role::barrier}), peer_link::outcome::accepted);
}

TEST_F(a_stalled_link, refuses_notices_beyond_twice_its_limit_of_messages) {
  EXPECT_EQ(fill(/*held_bytes_max=*/1'000'000'000, /*content=*/{}), 400'001U);
}

TEST_P(linked_senders, fail_an_ask_at_once_with_the_error_of_a_local_one) {
  const auto full = spawn_stuck(/*capacity=*/1);
  full.tell({});
  EXPECT_EQ(failure_of_ask(full), errc::limit_exceeded);
  const probe<test_message> stopped{cluster_.system("B")};
  cluster_.system("B").stop(stopped.ref());
  EXPECT_EQ(failure_of_ask(from_a(stopped.ref())), errc::unavailable);
  const probe<int> of_another_type{cluster_.system("B")};
  EXPECT_EQ(failure_of_ask(from_a(of_another_type.ref())), errc::incompatible);
  const probe<test_message> silent{cluster_.system("B")};
  EXPECT_EQ(failure_of_ask(from_a(silent.ref())), std::nullopt);
}

TEST_P(linked_senders, let_small_messages_pass_a_large_one_but_not_the_notice_that_its_sender_has_ended) {
  std::vector<std::string> seen;
  using seen_message = std::variant<test_message, any_ref, terminated>;
  const auto see = [&](actor_context<seen_message>& self, const seen_message& message) {
    if (const auto* target = std::get_if<any_ref>(&message)) return self.watch(*target);
    const auto* const word = std::get_if<test_message>(&message);
    seen.push_back(word != nullptr ? word->text.substr(0, 5) : "ended");
  };
  const auto watcher = cluster_.system("B").spawn<seen_message>("watcher", see);
  const auto other = cluster_.system("B").spawn<seen_message>("other", see);
  const auto speaker = cluster_.system("A").spawn<test_message>("speaker", [&](auto& self, const test_message&) {
    from_a(watcher).tell({"large" + std::string(500'000, 'x')});
    from_a(other).tell({"small"});
    self.stop();
  });
  watcher.tell(any_ref{cluster_.remote_ref_to("B", speaker)});
  cluster_.run(seconds{1});
  speaker.tell({});
  cluster_.run(seconds{1});
  EXPECT_EQ(seen, (std::vector<std::string>{"small", "large", "ended"}));
}

TEST_P(linked_senders, deliver_what_an_actor_sends_as_its_system_shuts_down) {
  struct last_words final : actor<int> {
    explicit last_words(actor_ref<test_message> to) : listener{std::move(to)} {}
    void receive(context&, int) override {}
    void on_stop(context&) override { listener.tell({std::string(500'000, 'x')}); }
    actor_ref<test_message> listener;
  };
  const probe<test_message> receiver{cluster_.system("B")};
  cluster_.system("A").spawn<last_words>("", from_a(receiver.ref()));
  EXPECT_TRUE(cluster_.system("A").shutdown(seconds{10}));
  EXPECT_EQ(receiver.messages().size(), 1U);
  EXPECT_EQ(letters_of_a(), 0U);
}

TEST_F(linked_nodes, do_not_accept_a_packet_under_the_certificate_of_another_node) {
  start();
  const probe<test_message> receiver{cluster_.system("B")};
  bytes packet;
  cluster_.network.drops = [&](channel kind, const bytes& frame) {
    if (kind == channel::actors && packet.empty()) packet = frame;
    return kind == channel::actors;
  };
  from_a(receiver.ref()).tell({"0"});
  cluster_.run(milliseconds{1});
  cluster_.network.inject("at-B", packet, /*authenticated_name=*/"C");
  cluster_.run(milliseconds{1});
  EXPECT_TRUE(receiver.messages().empty());
  EXPECT_EQ(cluster_.at("B").log.values("offence_in_cluster", "offence"), std::vector<std::string>{"impersonated"});
  cluster_.network.inject("at-B", packet, /*authenticated_name=*/"A");
  cluster_.run(milliseconds{1});
  expect_numbers(receiver, 1);
}

// In a large cluster the nodes agree on a link only at the first message.
TEST_F(linked_nodes, deliver_the_first_messages_and_a_stop_request_in_order_although_the_first_offer_is_lost) {
  cluster_.settings.eager_links_max = 1;
  cluster_.start("A");
  cluster_.start("C", {"A"});
  cluster_.run(seconds{1});
  cluster_.start("B", {"C"});
  cluster_.run(seconds{5});
  const actor_node b = cluster_.at("B").handle->self();
  ASSERT_FALSE(cluster_.inspect("A", [&](const node_core& core) { return core.actors().has_session(b); }));
  const probe<test_message> receiver{cluster_.system("B")};
  cluster_.network.drops = [is_first = true](channel kind, const bytes&) mutable {
    return kind == channel::actors && std::exchange(is_first, false);
  };
  send_numbers(from_a(receiver.ref()), 0, 3000);
  cluster_.system("A").stop(from_a(receiver.ref()));
  cluster_.run(seconds{2});
  expect_numbers(receiver, 3000);
  EXPECT_TRUE(receiver.ref().is_stopped());
  EXPECT_EQ(letters_of_a() + cluster_.system("B").dead_letters().count(), 0U);
  EXPECT_TRUE(cluster_.at("B").log.values("offence_in_cluster", "offence").empty());
}

}  // namespace
}  // namespace muster::cluster::testing
