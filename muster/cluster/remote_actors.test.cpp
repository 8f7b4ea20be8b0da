#include "muster/cluster/remote_actors.hpp"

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
  explicit watcher(actor_system& in)
      : ref_{in.spawn<watcher_message>(
            spawn_options{}, [heard = heard_](actor_context<watcher_message>& self, const watcher_message& message) {
              if (const auto* begin = std::get_if<watch_command>(&message)) self.watch(begin->target);
              if (const auto* end = std::get_if<unwatch_command>(&message)) self.unwatch(end->target);
              if (const auto* gone = std::get_if<terminated>(&message)) heard->push_back(gone->ref);
            })} {}

  void watch(const any_ref& target) const { ref_.tell(watch_command{target}); }
  void unwatch(const any_ref& target) const { ref_.tell(unwatch_command{target}); }
  [[nodiscard]] const std::vector<any_ref>& heard() const { return *heard_; }

 private:
  std::shared_ptr<std::vector<any_ref>> heard_{std::make_shared<std::vector<any_ref>>()};
  actor_ref<watcher_message> ref_;
};

std::size_t dead_letters(test_cluster& c, const std::string& on, dead_letter_reason why) {
  return c.system(on).dead_letters().count(why);
}

TEST(remote_tell, arrives_in_order_and_once_though_the_network_reorders_and_duplicates) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.network.link_faults = {
      .lost_percent = 0, .duplicated_percent = 30, .delay_max = milliseconds{20}, .in_order = false};
  constexpr std::size_t count = 1000;
  for (std::size_t i = 0; i < count; ++i) {
    there.tell({std::to_string(i)});
    c.run(std::chrono::microseconds{200});
  }
  EXPECT_TRUE(c.run_until([&] { return receiver.messages().size() == count; }, seconds{1}));
  c.run(seconds{1});
  ASSERT_EQ(receiver.messages().size(), count);
  for (std::size_t i = 0; i < count; ++i) {
    ASSERT_EQ(receiver.messages()[i].text, std::to_string(i));
  }
}

actor_ref<test_message> worker_of_b(test_cluster& c) {
  return *remote_ref<test_message, test_message_codec>(c.system("A"),
                                                       {c.system("B").node(), "/user/worker", any_incarnation});
}

TEST(any_incarnation, reaches_the_actor_that_lives_at_the_path_on_arrival) {
  test_cluster c;
  c.start_all(2);
  for (std::size_t life = 1; life <= 2; ++life) {
    worker_of_b(c).tell({"too early"});
    c.run(seconds{1});
    EXPECT_EQ(dead_letters(c, "A", dead_letter_reason::stopped), life);
    const probe<test_message> worker{c.system("B"), {.name = "worker"}};
    worker_of_b(c).tell({"in time"});
    c.run(seconds{1});
    EXPECT_EQ(worker.messages().size(), 1U);
    c.system("B").stop(worker.ref());
  }
}

TEST(any_incarnation, watch_ends_when_the_actor_stops_or_immediately_if_the_path_is_vacant) {
  test_cluster c;
  c.start_all(2);
  const watcher observer{c.system("A")};
  observer.watch(worker_of_b(c));
  c.run(seconds{1});
  EXPECT_EQ(observer.heard().size(), 1U);

  const probe<test_message> worker{c.system("B"), {.name = "worker"}};
  observer.watch(worker_of_b(c));
  observer.watch(c.remote_ref_to("A", worker.ref()));
  c.run(seconds{1});
  EXPECT_EQ(observer.heard().size(), 1U);
  c.system("B").stop(worker.ref());
  c.run(seconds{1});
  EXPECT_EQ(observer.heard().size(), 3U);
}

TEST(remote_tell, keeps_its_order_when_frames_are_lost) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.network.link_faults = {
      .lost_percent = 10, .duplicated_percent = 10, .delay_max = milliseconds{5}, .in_order = false};
  for (std::size_t i = 0; i < 500; ++i) {
    there.tell({std::to_string(i)});
    c.run(milliseconds{1});
  }
  c.run(seconds{2});
  std::optional<int> last;
  for (const test_message& message : receiver.messages()) {
    const int number = std::stoi(message.text);
    ASSERT_TRUE(!last || number > *last);
    last = number;
  }
  EXPECT_GT(receiver.messages().size(), 400U);
  EXPECT_LT(receiver.messages().size(), 500U);
}

TEST(remote_tell, arrives_though_the_previous_message_was_lost_and_the_sender_is_gone) {
  test_cluster c;
  c.settings.gap_timeout = seconds{10};
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.network.link_faults.lost_percent = 100;
  there.tell({"lost"});
  c.run(milliseconds{1});
  c.network.link_faults.lost_percent = 0;
  there.tell({"last"});
  c.run(milliseconds{100});
  ASSERT_TRUE(receiver.messages().empty()) << "the message waits for the previous one";
  c.kill("A", true);
  c.start("A", {"B"});
  ASSERT_TRUE(c.run_until([&] { return !receiver.messages().empty(); }, seconds{5}));
  EXPECT_EQ(receiver.messages().front().text, "last");
}

TEST(remote_tell, is_answered_through_the_reply_address_in_the_message) {
  test_cluster c;
  c.start_all(2);
  auto& b = c.system("B");
  const auto server = b.spawn<test_message>("server", [&b](const test_message& asked) {
    remote_ref<test_message, test_message_codec>(b, asked.reply_to)->tell({asked.text + "!"});
  });
  auto answer = c.system("A").ask<test_message>(
      c.remote_ref_to("A", server),
      [](const actor_ref<test_message>& to) {
        return test_message{"hello", to.address()};
      },
      seconds{5});
  ASSERT_TRUE(c.run_until([&] { return answer.wait_for(seconds{0}) == std::future_status::ready; }, seconds{1}));
  EXPECT_EQ(answer.get()->text, "hello!");
}

TEST(remote_tell, to_a_stopped_actor_is_a_dead_letter_at_the_sender) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.system("B").stop(receiver.ref());
  probe<dead_letter> letters{c.system("A")};
  c.system("A").dead_letters().subscribe(letters.ref());
  c.run(milliseconds{1});
  there.tell({"too late"});
  c.run(milliseconds{10});
  EXPECT_EQ(dead_letters(c, "A", dead_letter_reason::stopped), 1U);
  ASSERT_EQ(letters.messages().size(), 1U);
  EXPECT_EQ(letters.messages()[0].type, "test.word");
  EXPECT_EQ(c.inspect("B", [](const node_core& n) { return n.counters().actors.undelivered; }), 1U);
}

struct unheard_of {
  static constexpr std::string_view message_name = "test.unheard_of";
};
struct unheard_of_codec {
  static std::string_view name(const unheard_of&) { return unheard_of::message_name; }
  static void write(const unheard_of&, byte_writer&) {}
};
/// Writes bytes that `test_message_codec` cannot read.
struct garbled_codec {
  static std::string_view name(const test_message&) { return test_message::message_name; }
  static void write(const test_message&, byte_writer& into) { into.size(1'000'000); }
};

TEST(remote_tell, of_an_undecodable_or_unaccepted_message_is_a_dead_letter) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const probe<int> other{c.system("B")};
  const auto to = receiver.ref().address();
  remote_ref<unheard_of, unheard_of_codec>(c.system("A"), to)->tell({});
  remote_ref<test_message, garbled_codec>(c.system("A"), to)->tell({"x"});
  remote_ref<test_message, test_message_codec>(c.system("A"), other.ref().address())->tell({"an int is wanted"});
  c.remote_ref_to("A", receiver.ref()).tell({"fine"});
  c.run(milliseconds{10});
  ASSERT_EQ(receiver.messages().size(), 1U);
  EXPECT_EQ(receiver.messages()[0].text, "fine");
  EXPECT_EQ(dead_letters(c, "A", dead_letter_reason::unhandled), 3U);
}

TEST(remote_tell, to_a_non_member_fails_immediately) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  auto address = receiver.ref().address();
  address.node.incarnation = node_incarnation{address.node.incarnation.value() - 1};
  const auto ghost = *remote_ref<test_message, test_message_codec>(c.system("A"), address);
  EXPECT_EQ(ghost.try_tell({"anybody?"}).error().code, errc::unavailable);
  c.leave("A");
  c.run(seconds{3});
  EXPECT_EQ(c.remote_ref_to("A", receiver.ref()).try_tell({"bye"}).error().code, errc::unavailable);
}

TEST(remote_tell, is_limited_by_the_bytes_queued_for_the_target_node) {
  test_cluster c;
  c.settings.frame_bytes_max = 64 * 1024;
  c.settings.waiting_bytes_max = 256 * 1024;
  c.start_all(3);
  const probe<test_message> receiver{c.system("B")};
  const probe<test_message> elsewhere{c.system("C")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  const auto too_long = there.try_tell({std::string(100'000, 'x')});
  EXPECT_EQ(too_long.error().code, errc::limit_exceeded);
  EXPECT_NE(too_long.error().message.find("too large to send"), std::string::npos) << "a retry would not help";
  there.tell({std::string(100'000, 'x')});
  EXPECT_EQ(dead_letters(c, "A", dead_letter_reason::unsendable), 1U);
  std::size_t taken = 0;
  while (taken < 100 && there.try_tell({std::string(10'000, 'x')})) ++taken;
  EXPECT_GE(taken, 20U);
  EXPECT_LE(taken, 26U);
  EXPECT_TRUE(c.remote_ref_to("A", elsewhere.ref()).try_tell({"another node is not held up"}));
  c.run(seconds{1});
  EXPECT_EQ(receiver.messages().size(), taken);
  EXPECT_TRUE(there.try_tell({"there is room again"}));
}

TEST(remote_tell, is_limited_by_the_bytes_in_flight_in_the_transport) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.network.in_flight_bytes_max = 30'000;
  c.network.link_faults.delay_min = c.network.link_faults.delay_max = milliseconds{50};
  for (int i = 0; i < 10; ++i) there.tell({std::string(10'000, 'x')});
  c.run(milliseconds{1});
  EXPECT_EQ(dead_letters(c, "A", dead_letter_reason::mailbox_full), 8U);
  c.run(seconds{1});
  EXPECT_EQ(receiver.messages().size(), 2U);
  there.tell({"next"});
  EXPECT_TRUE(c.run_until([&] { return receiver.messages().size() == 3; }, milliseconds{60}))
      << "refused messages leave no gap in the sequence numbers";
}

TEST(remote_tell, whose_frame_the_transport_drops_is_a_dead_letter_at_the_sender) {
  std::vector<bytes> dropped;
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const probe<dead_letter> letters{c.system("A")};
  c.system("A").dead_letters().subscribe(letters.ref());
  c.split({"B"});
  c.network.on_send = [&](const std::string& from, const std::string&, channel, const bytes& frame) {
    if (from == test_cluster::address_of("A")) dropped.push_back(frame);
  };
  c.remote_ref_to("A", receiver.ref()).tell({"lost"});
  c.add("A", "api");  // a lost gossip frame is not a dead letter
  c.run(milliseconds{10});
  ASSERT_TRUE(letters.messages().empty()) << "the transport has not reported the loss yet";

  for (const bytes& frame : std::exchange(dropped, {})) {
    c.network.report_lost(test_cluster::address_of("A"), test_cluster::address_of("B"), frame);
  }
  c.run(milliseconds{10});
  ASSERT_EQ(letters.messages().size(), 1U);
  EXPECT_EQ(letters.messages()[0].to.address(), receiver.ref().address());
  EXPECT_EQ(letters.messages()[0].type, "test.word");
  EXPECT_EQ(letters.messages()[0].reason, dead_letter_reason::unreachable);
}

TEST(remote_stop, stops_only_user_actors) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> receiver{c.system("B")};
  const auto there = c.remote_ref_to("A", receiver.ref());
  c.system("A").stop(there);
  c.run(milliseconds{10});
  EXPECT_TRUE(receiver.ref().is_stopped());
  const auto node_of_b = c.system("B").find("/system/cluster/node");
  c.system("A").stop(c.remote_ref_to("A", node_of_b));
  c.run(milliseconds{10});
  EXPECT_FALSE(node_of_b.is_stopped());
}

TEST(remote_watch, reports_a_stop_once_and_after_all_messages_from_the_actor) {
  test_cluster c;
  c.start_all(2);
  std::vector<std::string> heard;
  using talk = std::variant<test_message, watch_command, terminated>;
  const auto listener = c.system("A").spawn<talk>("ear", [&](actor_context<talk>& self, const talk& message) {
    if (const auto* begin = std::get_if<watch_command>(&message)) self.watch(begin->target);
    if (const auto* said = std::get_if<test_message>(&message)) heard.push_back(said->text);
    if (std::holds_alternative<terminated>(message)) heard.push_back("terminated");
  });
  const auto back = *remote_ref<test_message, test_message_codec>(c.system("B"), listener.address());
  const auto speaker = c.system("B").spawn<test_message>(
      "speaker", [&](actor_context<test_message>& self, const test_message& incoming) {
        back.tell({incoming.text});
        if (incoming.text == "last") self.stop();
      });
  listener.tell(watch_command{c.remote_ref_to("A", speaker)});
  c.run(milliseconds{10});
  c.network.link_faults = {.delay_max = milliseconds{10}, .in_order = false};
  for (const auto* text : {"one", "two", "last"}) c.remote_ref_to("A", speaker).tell({text});
  c.run(seconds{5});
  EXPECT_EQ(heard, (std::vector<std::string>{"one", "two", "last", "terminated"}));
}

TEST(remote_watch, of_a_stopped_actor_ends_immediately) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> target{c.system("B")};
  const auto there = c.remote_ref_to("A", target.ref());
  c.system("B").stop(target.ref());
  const watcher w{c.system("A")};
  c.run(milliseconds{1});
  w.watch(there);
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 1; }, milliseconds{10}));
  w.watch(there);
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 2; }, milliseconds{10})) << "also for a second watch";
  c.run(seconds{5});
  EXPECT_EQ(w.heard().size(), 2U);
}

TEST(remote_watch, ends_when_the_crashed_node_is_removed) {
  test_cluster c;
  c.start_all(3);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  const watcher also{c.system("A")};
  const auto there = c.remote_ref_to("A", target.ref());
  w.watch(there);
  also.watch(there);
  c.run(seconds{1});
  c.kill("B");
  c.run(seconds{5});
  EXPECT_TRUE(w.heard().empty()) << "an unreachable node may still return";
  c.run(c.settings.membership.removal_timeout + seconds{5});
  EXPECT_EQ(w.heard(), std::vector<any_ref>{there});
  EXPECT_EQ(also.heard().size(), 1U);
  w.watch(there);
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 2; }, milliseconds{10})) << "it is known to be gone";
}

TEST(remote_watch, ends_as_soon_as_a_new_incarnation_of_the_node_joins) {
  test_cluster c;
  c.start_all(3);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  w.watch(c.remote_ref_to("A", target.ref()));
  c.run(seconds{1});
  c.kill("B", true);
  c.start("B", {"A"});
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 1; }, seconds{1}));
}

TEST(remote_watch, ends_when_either_node_leaves) {
  test_cluster c;
  c.start_all(3);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  w.watch(c.remote_ref_to("A", target.ref()));
  const probe<test_message> other{c.system("A")};
  const watcher there{c.system("B")};
  there.watch(c.remote_ref_to("B", other.ref()));
  c.run(seconds{1});
  c.leave("B");
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 1; }, c.settings.membership.leave_timeout + seconds{1}));
  EXPECT_TRUE(c.run_until([&] { return there.heard().size() == 1; }, seconds{3}))
      << "a node that leaves ends its own watches";
}

TEST(remote_watch, survives_a_short_partition) {
  test_cluster c;
  c.start_all(3);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  w.watch(c.remote_ref_to("A", target.ref()));
  c.run(seconds{1});
  c.split({"B"});
  c.run(seconds{5});
  c.system("B").stop(target.ref());
  c.run(milliseconds{100});
  EXPECT_TRUE(w.heard().empty());
  c.network.heal_all();
  EXPECT_TRUE(c.run_until([&] { return w.heard().size() == 1; }, seconds{30}))
      << "the stop is reported after the partition";
  c.run(seconds{30});
  EXPECT_EQ(w.heard().size(), 1U);
}

TEST(remote_watch, that_was_cancelled_reports_nothing_and_leaves_no_state) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  const auto there = c.remote_ref_to("A", target.ref());
  w.watch(there);
  c.run(seconds{1});
  EXPECT_EQ(c.inspect("B", [](const node_core& n) { return n.actors().watched_count(); }), 1U);
  w.unwatch(there);
  c.run(seconds{1});
  EXPECT_EQ(c.inspect("A", [](const node_core& n) { return n.actors().watch_count(); }), 0U);
  EXPECT_EQ(c.inspect("B", [](const node_core& n) { return n.actors().watched_count(); }), 0U);
  c.system("B").stop(target.ref());
  c.run(seconds{5});
  EXPECT_TRUE(w.heard().empty());
}

TEST(remote_watch, over_the_limit_ends_immediately_and_is_logged) {
  test_cluster c;
  c.settings.watches_per_node_max = 3;
  c.start_all(2);
  std::vector<probe<test_message>> targets;
  const watcher w{c.system("A")};
  for (int i = 0; i < 5; ++i) {
    targets.emplace_back(c.system("B"));
    w.watch(c.remote_ref_to("A", targets.back().ref()));
  }
  c.run(seconds{1});
  EXPECT_EQ(w.heard().size(), 2U);
  EXPECT_EQ(c.at("A").log.values("offence_in_cluster", "offence"), std::vector<std::string>{"too_many_watches"});
}

TEST(remote_watch, of_an_actor_on_an_unknown_node_times_out) {
  test_cluster c;
  c.start_all(2);
  const watcher w{c.system("A")};
  w.watch(*remote_ref<test_message, test_message_codec>(
      c.system("A"), {{"Nobody", node_incarnation{5}}, "/user/x", actor_incarnation{1}}));
  c.run(c.settings.unknown_node_timeout - seconds{1});
  EXPECT_TRUE(w.heard().empty()) << "news of the node may be on its way";
  c.run(seconds{2});
  EXPECT_EQ(w.heard().size(), 1U);
}

TEST(remote_watch, of_an_actor_on_an_unknown_node_ends_when_the_watching_node_leaves) {
  test_cluster c;
  c.start_all(2);
  const watcher w{c.system("A")};
  w.watch(*remote_ref<test_message, test_message_codec>(
      c.system("A"), {{"Nobody", node_incarnation{5}}, "/user/x", actor_incarnation{1}}));
  c.run(seconds{1});
  c.leave("A");
  ASSERT_TRUE(c.run_until([&] { return c.at("A").last_phase == phase::ended; }, seconds{5}));
  c.run(milliseconds{10});
  EXPECT_EQ(w.heard().size(), 1U) << "it can no longer meet that node";
  c.run(c.settings.unknown_node_timeout * 2);
  EXPECT_EQ(w.heard().size(), 1U);
}

TEST(remote_watch, ends_if_the_watching_node_rejoins_and_does_not_find_the_other_node_again) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> target{c.system("B")};
  const watcher before{c.system("A")};
  before.watch(c.remote_ref_to("A", target.ref()));
  c.run(seconds{1});
  // A rejoins while isolated, so it does not find B again. A then reports B as removed, although the cluster has never
  // removed B.
  c.split({"A"});
  c.refuse("A", "B");
  ASSERT_TRUE(c.run_until([&] { return c.at("A").count(kind::removed, "B") == 1; },
                          c.settings.reunion_timeout + c.settings.membership.removal_timeout + seconds{1}));
  c.run(milliseconds{10});
  EXPECT_EQ(before.heard().size(), 1U);
  const watcher after{c.system("A")};
  after.watch(c.remote_ref_to("A", target.ref()));
  c.run(c.settings.unknown_node_timeout + seconds{1});
  EXPECT_EQ(after.heard().size(), 1U) << "a watch on a dropped node must time out";
}

/// Drops exactly the n-th frame that A sends to B's actors.
void drop_frame(test_cluster& c, std::size_t number) {
  c.network.on_send = [&c, left = number](const auto& from, const auto&, channel on, const bytes&) mutable {
    if (on == channel::actors && from == "at-A" && --left == 0) c.network.cut("at-A", "at-B");
  };
}
/// Runs for less than the network delay, then restores the link.
void run_briefly_and_heal(test_cluster& c) {
  c.run(std::chrono::microseconds{10});
  c.network.heal("at-A", "at-B");
}

TEST(remote_watch, is_not_confirmed_by_a_late_answer_to_an_earlier_request) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> target{c.system("B")};
  const watcher before{c.system("A")};
  const watcher after{c.system("A")};
  drop_frame(c, 3);
  before.watch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  before.unwatch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  after.watch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  c.run(seconds{2});
  c.system("B").stop(target.ref());
  c.run(seconds{2});
  EXPECT_EQ(after.heard().size(), 1U) << "B was never asked a second time";
  EXPECT_TRUE(before.heard().empty());
}

TEST(remote_watch, cancellation_is_not_confirmed_by_a_late_answer_to_an_earlier_request) {
  test_cluster c;
  c.start_all(2);
  const probe<test_message> target{c.system("B")};
  const watcher w{c.system("A")};
  w.watch(c.remote_ref_to("A", target.ref()));
  c.run(seconds{1});
  drop_frame(c, 3);
  w.unwatch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  w.watch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  w.unwatch(c.remote_ref_to("A", target.ref()));
  run_briefly_and_heal(c);
  c.run(seconds{2});
  const auto remembered = [&](const std::string& name) {
    return c.inspect(name, [](const node_core& n) { return n.actors().watch_count() + n.actors().watched_count(); });
  };
  EXPECT_EQ(remembered("A"), 0U);
  EXPECT_EQ(remembered("B"), 0U) << "B missed the last unwatch";
}

TEST(remote_watch, yields_exactly_one_terminated_despite_message_loss) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    test_cluster c{seed};
    c.start_all(2);
    std::vector<probe<test_message>> targets;
    const watcher w{c.system("A")};
    c.network.link_faults = {
        .lost_percent = 20, .duplicated_percent = 20, .delay_max = milliseconds{30}, .in_order = false};
    std::vector<any_ref> expected;
    for (int i = 0; i < 20; ++i) {
      targets.emplace_back(c.system("B"));
      const auto there = c.remote_ref_to("A", targets.back().ref());
      w.watch(there);
      if (i % 3 == 0) w.unwatch(there);
      if (i % 3 != 0) expected.push_back(there);
      c.run(milliseconds{20});
    }
    for (const auto& target : targets) {
      c.system("B").stop(target.ref());
      c.run(milliseconds{20});
    }
    EXPECT_TRUE(c.run_until([&] { return w.heard().size() == expected.size(); }, seconds{30})) << "seed " << seed;
    c.run(seconds{5});
    auto heard = w.heard();
    std::ranges::sort(heard);
    std::ranges::sort(expected);
    EXPECT_EQ(heard, expected) << "seed " << seed;
    EXPECT_EQ(c.inspect("B", [](const node_core& n) { return n.actors().watched_count(); }), 0U) << "seed " << seed;
  }
}

}  // namespace
}  // namespace muster::cluster::testing
