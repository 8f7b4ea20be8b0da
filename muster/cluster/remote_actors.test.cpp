#include "muster/cluster/core/remote_actors.hpp"

#include "muster/cluster/test_cluster.hpp"

namespace muster::cluster::testing {
namespace {

using muster::testing::probe;
using kind = member_event_kind;

/// Commands for `watcher`, which records each `terminated`.
struct watch_command {
  any_ref target;
};
struct unwatch_command {
  any_ref target;
};
using watcher_message = std::variant<watch_command, unwatch_command, terminated>;

class watcher {
 public:
  explicit watcher(actor_system& system)
      : ref_{system.spawn<watcher_message>(
            spawn_options{},
            [terminations = terminations_](actor_context<watcher_message>& self, const watcher_message& message) {
              if (const auto* command = std::get_if<watch_command>(&message)) self.watch(command->target);
              if (const auto* command = std::get_if<unwatch_command>(&message)) self.unwatch(command->target);
              if (const auto* notice = std::get_if<terminated>(&message)) terminations->push_back(notice->ref);
            })} {}

  void watch(const any_ref& target) const { ref_.tell(watch_command{target}); }
  void unwatch(const any_ref& target) const { ref_.tell(unwatch_command{target}); }
  [[nodiscard]] const std::vector<any_ref>& terminations() const { return *terminations_; }

 private:
  std::shared_ptr<std::vector<any_ref>> terminations_{std::make_shared<std::vector<any_ref>>()};
  actor_ref<watcher_message> ref_;
};

std::size_t dead_letters(test_cluster& cluster, const std::string& name, dead_letter_reason reason) {
  return cluster.system(name).dead_letters().count(reason);
}

TEST(remote_tell, arrives_in_order_and_once_though_the_network_reorders_and_duplicates) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.network.link_faults = {
      .lost_percent = 0, .duplicated_percent = 30, .delay_max = milliseconds{20}, .in_order = false};
  constexpr std::size_t count = 1000;
  for (std::size_t i = 0; i < count; ++i) {
    remote.tell({std::to_string(i)});
    cluster.run(std::chrono::microseconds{200});
  }
  EXPECT_TRUE(cluster.run_until([&] { return receiver.messages().size() == count; }, seconds{1}));
  cluster.run(seconds{1});
  ASSERT_EQ(receiver.messages().size(), count);
  for (std::size_t i = 0; i < count; ++i) {
    ASSERT_EQ(receiver.messages()[i].text, std::to_string(i));
  }
}

actor_ref<test_message> worker_of_b(test_cluster& cluster) {
  return *remote_ref<test_message, test_message_codec>(cluster.system("A"),
                                                       {cluster.system("B").node(), "/user/worker", any_incarnation});
}

TEST(any_incarnation, reaches_the_actor_that_lives_at_the_path_on_arrival) {
  test_cluster cluster;
  cluster.start_all(2);
  for (std::size_t round = 1; round <= 2; ++round) {
    worker_of_b(cluster).tell({"too early"});
    cluster.run(seconds{1});
    EXPECT_EQ(dead_letters(cluster, "A", dead_letter_reason::stopped), round);
    const probe<test_message> worker{cluster.system("B"), {.name = "worker"}};
    worker_of_b(cluster).tell({"in time"});
    cluster.run(seconds{1});
    EXPECT_EQ(worker.messages().size(), 1U);
    cluster.system("B").stop(worker.ref());
  }
}

TEST(any_incarnation, watch_ends_when_the_actor_stops_or_immediately_if_the_path_is_vacant) {
  test_cluster cluster;
  cluster.start_all(2);
  const watcher observer{cluster.system("A")};
  observer.watch(worker_of_b(cluster));
  cluster.run(seconds{1});
  EXPECT_EQ(observer.terminations().size(), 1U);

  const probe<test_message> worker{cluster.system("B"), {.name = "worker"}};
  observer.watch(worker_of_b(cluster));
  observer.watch(cluster.remote_ref_to("A", worker.ref()));
  cluster.run(seconds{1});
  EXPECT_EQ(observer.terminations().size(), 1U);
  cluster.system("B").stop(worker.ref());
  cluster.run(seconds{1});
  EXPECT_EQ(observer.terminations().size(), 3U);
}

TEST(remote_tell, arrives_in_order_and_once_though_frames_are_lost) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.network.link_faults = {
      .lost_percent = 10, .duplicated_percent = 10, .delay_max = milliseconds{5}, .in_order = false};
  for (std::size_t i = 0; i < 500; ++i) {
    remote.tell({std::to_string(i)});
    cluster.run(milliseconds{1});
  }
  cluster.run(seconds{10});
  ASSERT_EQ(receiver.messages().size(), 500U);
  for (std::size_t i = 0; i < 500; ++i) {
    ASSERT_EQ(receiver.messages()[i].text, std::to_string(i));
  }
}

TEST(remote_tell, is_answered_through_the_reply_address_in_the_message) {
  test_cluster cluster;
  cluster.start_all(2);
  auto& b = cluster.system("B");
  const auto server = b.spawn<test_message>("server", [&b](const test_message& request) {
    remote_ref<test_message, test_message_codec>(b, request.reply_to)->tell({request.text + "!"});
  });
  auto answer = cluster.system("A").ask<test_message>(
      cluster.remote_ref_to("A", server),
      [](const actor_ref<test_message>& to) {
        return test_message{"hello", to.address()};
      },
      seconds{5});
  ASSERT_TRUE(cluster.run_until([&] { return answer.wait_for(seconds{0}) == std::future_status::ready; }, seconds{1}));
  EXPECT_EQ(answer.get()->text, "hello!");
}

TEST(remote_tell, to_a_stopped_actor_is_a_dead_letter_at_the_sender) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.system("B").stop(receiver.ref());
  probe<dead_letter> subscriber{cluster.system("A")};
  cluster.system("A").dead_letters().subscribe(subscriber.ref());
  cluster.run(milliseconds{1});
  remote.tell({"too late"});
  cluster.run(milliseconds{10});
  EXPECT_EQ(dead_letters(cluster, "A", dead_letter_reason::stopped), 1U);
  ASSERT_EQ(subscriber.messages().size(), 1U);
  EXPECT_EQ(subscriber.messages()[0].type, "test.word");
  EXPECT_EQ(cluster.inspect("B", [](const node_core& core) { return core.counters().actors.undelivered; }), 1U);
}

struct unknown_message {
  static constexpr std::string_view message_name = "test.unheard_of";
};
struct unknown_codec {
  static std::string_view name(const unknown_message&) { return unknown_message::message_name; }
  static void write(const unknown_message&, byte_writer&) {}
};
/// Writes bytes that `test_message_codec` cannot read.
struct garbled_codec {
  static std::string_view name(const test_message&) { return test_message::message_name; }
  static void write(const test_message&, byte_writer& writer) { writer.size(1'000'000); }
};

TEST(remote_tell, of_an_undecodable_or_unaccepted_message_is_a_dead_letter) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const probe<int> other{cluster.system("B")};
  const auto to = receiver.ref().address();
  remote_ref<unknown_message, unknown_codec>(cluster.system("A"), to)->tell({});
  remote_ref<test_message, garbled_codec>(cluster.system("A"), to)->tell({"x"});
  remote_ref<test_message, test_message_codec>(cluster.system("A"), other.ref().address())->tell({"an int is wanted"});
  cluster.remote_ref_to("A", receiver.ref()).tell({"fine"});
  cluster.run(milliseconds{10});
  ASSERT_EQ(receiver.messages().size(), 1U);
  EXPECT_EQ(receiver.messages()[0].text, "fine");
  EXPECT_EQ(dead_letters(cluster, "A", dead_letter_reason::unhandled), 3U);
}

TEST(remote_tell, to_a_non_member_fails_immediately) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  auto address = receiver.ref().address();
  address.node.incarnation = node_incarnation{address.node.incarnation.value() - 1};
  const auto stale_ref = *remote_ref<test_message, test_message_codec>(cluster.system("A"), address);
  EXPECT_EQ(stale_ref.try_tell({"anybody?"}).error().code, errc::unavailable);
  cluster.leave("A");
  cluster.run(seconds{3});
  EXPECT_EQ(cluster.remote_ref_to("A", receiver.ref()).try_tell({"bye"}).error().code, errc::unavailable);
}

TEST(remote_tell, is_limited_by_the_bytes_queued_for_the_target_node) {
  test_cluster cluster;
  cluster.settings.frame_bytes_max = 64 * 1024;
  cluster.settings.waiting_bytes_max = 256 * 1024;
  cluster.start_all(3);
  const probe<test_message> receiver{cluster.system("B")};
  const probe<test_message> other_receiver{cluster.system("C")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  const auto too_long = remote.try_tell({std::string(100'000, 'x')});
  EXPECT_EQ(too_long.error().code, errc::limit_exceeded);
  EXPECT_NE(too_long.error().message.find("too large to send"), std::string::npos) << "a retry would not help";
  remote.tell({std::string(100'000, 'x')});
  EXPECT_EQ(dead_letters(cluster, "A", dead_letter_reason::unsendable), 1U);
  std::size_t accepted = 0;
  while (accepted < 100 && remote.try_tell({std::string(10'000, 'x')})) ++accepted;
  EXPECT_GE(accepted, 20U);
  EXPECT_LE(accepted, 26U);
  EXPECT_TRUE(cluster.remote_ref_to("A", other_receiver.ref()).try_tell({"another node is not held up"}));
  cluster.run(seconds{1});
  EXPECT_EQ(receiver.messages().size(), accepted);
  EXPECT_TRUE(remote.try_tell({"there is room again"}));
}

TEST(remote_tell, waits_in_its_link_while_the_transport_is_full) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.network.in_flight_bytes_max = 30'000;
  cluster.network.link_faults.delay_min = cluster.network.link_faults.delay_max = milliseconds{50};
  for (int i = 0; i < 10; ++i) remote.tell({std::string(10'000, 'x')});
  cluster.run(seconds{5});
  EXPECT_EQ(receiver.messages().size(), 10U);
  EXPECT_EQ(cluster.system("A").dead_letters().count(), 0U);
}

TEST(remote_stop, stops_only_user_actors) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> receiver{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", receiver.ref());
  cluster.system("A").stop(remote);
  cluster.run(milliseconds{10});
  EXPECT_TRUE(receiver.ref().is_stopped());
  const auto node_of_b = cluster.system("B").find("/system/cluster/node");
  cluster.system("A").stop(cluster.remote_ref_to("A", node_of_b));
  cluster.run(milliseconds{10});
  EXPECT_FALSE(node_of_b.is_stopped());
}

TEST(remote_watch, reports_a_stop_once_and_after_all_messages_from_the_actor) {
  test_cluster cluster;
  cluster.start_all(2);
  std::vector<std::string> received;
  using listener_message = std::variant<test_message, watch_command, terminated>;
  const auto listener = cluster.system("A").spawn<listener_message>(
      "ear", [&](actor_context<listener_message>& self, const listener_message& message) {
        if (const auto* command = std::get_if<watch_command>(&message)) self.watch(command->target);
        if (const auto* reply = std::get_if<test_message>(&message)) received.push_back(reply->text);
        if (std::holds_alternative<terminated>(message)) received.push_back("terminated");
      });
  const auto to_listener = *remote_ref<test_message, test_message_codec>(cluster.system("B"), listener.address());
  const auto speaker = cluster.system("B").spawn<test_message>(
      "speaker", [&](actor_context<test_message>& self, const test_message& incoming) {
        to_listener.tell({incoming.text});
        if (incoming.text == "last") self.stop();
      });
  listener.tell(watch_command{cluster.remote_ref_to("A", speaker)});
  cluster.run(milliseconds{10});
  cluster.network.link_faults = {.delay_max = milliseconds{10}, .in_order = false};
  for (const auto* text : {"one", "two", "last"}) cluster.remote_ref_to("A", speaker).tell({text});
  cluster.run(seconds{5});
  EXPECT_EQ(received, (std::vector<std::string>{"one", "two", "last", "terminated"}));
}

TEST(remote_watch, of_a_stopped_actor_ends_immediately) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> target{cluster.system("B")};
  const auto remote = cluster.remote_ref_to("A", target.ref());
  cluster.system("B").stop(target.ref());
  const watcher observer{cluster.system("A")};
  cluster.run(milliseconds{1});
  observer.watch(remote);
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 1; }, milliseconds{10}));
  observer.watch(remote);
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 2; }, milliseconds{10}))
      << "also for a second watch";
  cluster.run(seconds{5});
  EXPECT_EQ(observer.terminations().size(), 2U);
}

TEST(remote_watch, ends_when_the_crashed_node_is_removed) {
  test_cluster cluster;
  cluster.start_all(3);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  const watcher second_observer{cluster.system("A")};
  const auto remote = cluster.remote_ref_to("A", target.ref());
  observer.watch(remote);
  second_observer.watch(remote);
  cluster.run(seconds{1});
  cluster.kill("B");
  cluster.run(seconds{5});
  EXPECT_TRUE(observer.terminations().empty()) << "an unreachable node may still return";
  cluster.run(cluster.settings.membership.removal_timeout + seconds{5});
  EXPECT_EQ(observer.terminations(), std::vector<any_ref>{remote});
  EXPECT_EQ(second_observer.terminations().size(), 1U);
  observer.watch(remote);
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 2; }, milliseconds{10}))
      << "it is known to be gone";
}

TEST(remote_watch, ends_as_soon_as_a_new_incarnation_of_the_node_joins) {
  test_cluster cluster;
  cluster.start_all(3);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  cluster.run(seconds{1});
  cluster.kill("B", /*quietly=*/true);
  cluster.start("B", {"A"});
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 1; }, seconds{1}));
}

TEST(remote_watch, ends_when_either_node_leaves) {
  test_cluster cluster;
  cluster.start_all(3);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  const probe<test_message> other{cluster.system("A")};
  const watcher observer_on_b{cluster.system("B")};
  observer_on_b.watch(cluster.remote_ref_to("B", other.ref()));
  cluster.run(seconds{1});
  cluster.leave("B");
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 1; },
                                cluster.settings.membership.leave_timeout + seconds{1}));
  EXPECT_TRUE(cluster.run_until([&] { return observer_on_b.terminations().size() == 1; }, seconds{3}))
      << "a node that leaves ends its own watches";
}

TEST(remote_watch, survives_a_short_partition) {
  test_cluster cluster;
  cluster.start_all(3);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  cluster.run(seconds{1});
  cluster.split({"B"});
  cluster.run(seconds{5});
  cluster.system("B").stop(target.ref());
  cluster.run(milliseconds{100});
  EXPECT_TRUE(observer.terminations().empty());
  cluster.network.heal_all();
  EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == 1; }, seconds{30}))
      << "the stop is reported after the partition";
  cluster.run(seconds{30});
  EXPECT_EQ(observer.terminations().size(), 1U);
}

TEST(remote_watch, that_was_cancelled_reports_nothing_and_leaves_no_state) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  const auto remote = cluster.remote_ref_to("A", target.ref());
  observer.watch(remote);
  cluster.run(seconds{1});
  EXPECT_EQ(cluster.inspect("B", [](const node_core& core) { return core.actors().incoming_watch_count(); }), 1U);
  observer.unwatch(remote);
  cluster.run(seconds{1});
  EXPECT_EQ(cluster.inspect("A", [](const node_core& core) { return core.actors().watch_count(); }), 0U);
  EXPECT_EQ(cluster.inspect("B", [](const node_core& core) { return core.actors().incoming_watch_count(); }), 0U);
  cluster.system("B").stop(target.ref());
  cluster.run(seconds{5});
  EXPECT_TRUE(observer.terminations().empty());
}

TEST(remote_watch, over_the_limit_ends_immediately_and_is_logged) {
  test_cluster cluster;
  cluster.settings.watches_per_node_max = 3;
  cluster.start_all(2);
  std::vector<probe<test_message>> targets;
  const watcher observer{cluster.system("A")};
  for (int i = 0; i < 5; ++i) {
    targets.emplace_back(cluster.system("B"));
    observer.watch(cluster.remote_ref_to("A", targets.back().ref()));
  }
  cluster.run(seconds{1});
  EXPECT_EQ(observer.terminations().size(), 2U);
  EXPECT_EQ(cluster.at("A").log.values("offence_in_cluster", "offence"), std::vector<std::string>{"too_many_watches"});
}

TEST(remote_watch, of_an_actor_on_an_unknown_node_times_out) {
  test_cluster cluster;
  cluster.start_all(2);
  const watcher observer{cluster.system("A")};
  observer.watch(*remote_ref<test_message, test_message_codec>(
      cluster.system("A"), {{"Nobody", node_incarnation{5}}, "/user/x", actor_incarnation{1}}));
  cluster.run(cluster.settings.unknown_node_timeout - seconds{1});
  EXPECT_TRUE(observer.terminations().empty()) << "news of the node may be on its way";
  cluster.run(seconds{2});
  EXPECT_EQ(observer.terminations().size(), 1U);
}

TEST(remote_watch, of_an_actor_on_an_unknown_node_ends_when_the_watching_node_leaves) {
  test_cluster cluster;
  cluster.start_all(2);
  const watcher observer{cluster.system("A")};
  observer.watch(*remote_ref<test_message, test_message_codec>(
      cluster.system("A"), {{"Nobody", node_incarnation{5}}, "/user/x", actor_incarnation{1}}));
  cluster.run(seconds{1});
  cluster.leave("A");
  ASSERT_TRUE(cluster.run_until([&] { return cluster.at("A").last_phase == phase::ended; }, seconds{5}));
  cluster.run(milliseconds{10});
  EXPECT_EQ(observer.terminations().size(), 1U) << "after leaving, A cannot learn of the unknown node";
  cluster.run(cluster.settings.unknown_node_timeout * 2);
  EXPECT_EQ(observer.terminations().size(), 1U);
}

TEST(remote_watch, ends_if_the_watching_node_rejoins_and_does_not_find_the_other_node_again) {
  test_cluster cluster;
  cluster.start_all(2);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  cluster.run(seconds{1});
  // Isolate A, and fake a message in which B refuses A's incarnation. A rejoins, but cannot find B again. A then
  // reports B as removed, although the cluster has never removed B.
  cluster.split({"A"});
  cluster.refuse_incarnation(/*target=*/"A", /*sender=*/"B");
  ASSERT_TRUE(
      cluster.run_until([&] { return cluster.at("A").count(kind::removed, "B") == 1; },
                        cluster.settings.reunion_timeout + cluster.settings.membership.removal_timeout + seconds{1}));
  cluster.run(milliseconds{10});
  EXPECT_EQ(observer.terminations().size(), 1U);
  const watcher second_observer{cluster.system("A")};
  second_observer.watch(cluster.remote_ref_to("A", target.ref()));
  cluster.run(cluster.settings.unknown_node_timeout + seconds{1});
  EXPECT_EQ(second_observer.terminations().size(), 1U) << "a watch on a dropped node must time out";
}

/// Starts A and B, and lets them agree on a link that gives up after a second.
void start_with_impatient_link(test_cluster& cluster) {
  cluster.settings.link_timeout = seconds{1};
  cluster.start_all(2);
  cluster.run(seconds{1});
}
/// Lets A send, but stops before any frame arrives.
void run_briefly(test_cluster& cluster) { cluster.run(std::chrono::microseconds{10}); }
/// Drops A's actor frames until its link has given up what it holds. Then leaves time for A to repeat its requests.
void lose_requests_of_a(test_cluster& cluster) {
  cluster.network.drops = [](channel kind, const bytes& frame) {
    return kind == channel::actors && decode_frame(frame)->header.name == "A";
  };
  cluster.run(seconds{3});
  EXPECT_FALSE(cluster.at("A").log.values("link_timed_out", "to").empty());
  cluster.network.drops = nullptr;
  cluster.run(seconds{10});
}

TEST(remote_watch, is_not_confirmed_by_a_late_answer_to_an_earlier_request) {
  test_cluster cluster;
  start_with_impatient_link(cluster);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  const watcher second_observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  run_briefly(cluster);
  observer.unwatch(cluster.remote_ref_to("A", target.ref()));
  run_briefly(cluster);
  second_observer.watch(cluster.remote_ref_to("A", target.ref()));
  lose_requests_of_a(cluster);
  cluster.system("B").stop(target.ref());
  cluster.run(seconds{2});
  EXPECT_EQ(second_observer.terminations().size(), 1U) << "A must repeat the lost watch request";
  EXPECT_TRUE(observer.terminations().empty());
}

TEST(remote_watch, cancellation_is_not_confirmed_by_a_late_answer_to_an_earlier_request) {
  test_cluster cluster;
  start_with_impatient_link(cluster);
  const probe<test_message> target{cluster.system("B")};
  const watcher observer{cluster.system("A")};
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  cluster.run(seconds{1});
  observer.unwatch(cluster.remote_ref_to("A", target.ref()));
  run_briefly(cluster);
  observer.watch(cluster.remote_ref_to("A", target.ref()));
  run_briefly(cluster);
  observer.unwatch(cluster.remote_ref_to("A", target.ref()));
  lose_requests_of_a(cluster);
  const auto watch_count = [&](const std::string& name) {
    return cluster.inspect(
        name, [](const node_core& core) { return core.actors().watch_count() + core.actors().incoming_watch_count(); });
  };
  EXPECT_EQ(watch_count("A"), 0U);
  EXPECT_EQ(watch_count("B"), 0U) << "A must repeat the lost unwatch request";
}

TEST(remote_watch, yields_exactly_one_terminated_despite_message_loss) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster cluster{seed};
    cluster.start_all(2);
    std::vector<probe<test_message>> targets;
    const watcher observer{cluster.system("A")};
    cluster.network.link_faults = {
        .lost_percent = 20, .duplicated_percent = 20, .delay_max = milliseconds{30}, .in_order = false};
    std::vector<any_ref> expected;
    for (int i = 0; i < 20; ++i) {
      targets.emplace_back(cluster.system("B"));
      const auto remote = cluster.remote_ref_to("A", targets.back().ref());
      observer.watch(remote);
      if (i % 3 == 0) observer.unwatch(remote);
      if (i % 3 != 0) expected.push_back(remote);
      cluster.run(milliseconds{20});
    }
    for (const auto& target : targets) {
      cluster.system("B").stop(target.ref());
      cluster.run(milliseconds{20});
    }
    EXPECT_TRUE(cluster.run_until([&] { return observer.terminations().size() == expected.size(); }, seconds{30}))
        << "seed " << seed;
    cluster.run(seconds{5});
    auto terminations = observer.terminations();
    std::ranges::sort(terminations);
    std::ranges::sort(expected);
    EXPECT_EQ(terminations, expected) << "seed " << seed;
    EXPECT_EQ(cluster.inspect("B", [](const node_core& core) { return core.actors().incoming_watch_count(); }), 0U)
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace muster::cluster::testing
