#include <future>
#include <variant>

#include "muster/actor/room.hpp"
#include "muster/placement/test_hosts.hpp"

/// The sender of a message to a singleton or an entity learns what the host knows.
namespace muster::placement::testing {

struct question {
  static constexpr std::string_view message_name = "test.placement.question";
  std::string wish;
  actor_ref<std::string> reply_to{};
};
struct other_question {
  static constexpr std::string_view message_name = "test.placement.other_question";
  actor_ref<std::string> reply_to{};
};

namespace {

/// Does what the question wishes. Its key decides whether it can start at all.
class oracle final : public actor<question> {
 public:
  oracle(const std::string& key, std::vector<std::string>* record) : record_{*record} {
    if (key == "broken") throw std::runtime_error{"no database"};
    record_.emplace_back("start");
  }
  void receive(context& self, question asked) override {
    record_.push_back(asked.wish);
    if (asked.wish == "throw") throw std::runtime_error{"as requested"};
    if (asked.wish == "stop") self.stop();
    if (asked.wish == "answer") asked.reply_to.tell("here");
  }

 private:
  std::vector<std::string>& record_;
};

/// A hosts the oracles. Each test runs with A and with B as the sender.
class asking_an_entity : public hosts, public ::testing::WithParamInterface<const char*> {
 protected:
  void start() {
    start_sender("A");
    start_sender("B");
    for (const std::string name : {"A", "B"}) {
      oracles_.emplace(name, entities<question>{nodes_.system(name), nodes_.at(name).handle, "oracle", options_});
    }
    oracles_.at("A").host<oracle>(&record_);
    nodes_.run(seconds{5});
  }
  actor_ref<question> ref(std::string_view key) { return oracles_.at(GetParam()).ref(key); }
  std::future<result<std::string>> ask(std::string_view key, const std::string& wish) {
    return nodes_.system(GetParam())
        .ask<std::string>(ref(key), [&](auto reply_to) { return question{wish, reply_to}; }, seconds{60});
  }
  /// The outcome after 100 ms.
  result<std::string> outcome_of(std::future<result<std::string>> pending) {
    nodes_.run(milliseconds{100});
    if (pending.wait_for(seconds{0}) != std::future_status::ready) return fail(errc::timed_out, "still waits");
    return pending.get();
  }
  errc failure_of(std::future<result<std::string>> pending) {
    const auto outcome = outcome_of(std::move(pending));
    EXPECT_FALSE(outcome);
    return outcome ? errc::timed_out : outcome.error().code;
  }

  std::vector<std::string> record_;
  std::map<std::string, entities<question>> oracles_;
};

INSTANTIATE_TEST_SUITE_P(from, asking_an_entity, ::testing::Values("A", "B"));

TEST_P(asking_an_entity, fails_at_once_if_it_cannot_start_throws_or_drops_the_request) {
  start();
  EXPECT_EQ(outcome_of(ask("1", "answer")), "here");
  EXPECT_EQ(failure_of(ask("broken", "answer")), errc::unavailable);
  EXPECT_EQ(failure_of(ask("1", "throw")), errc::unavailable);
  EXPECT_EQ(failure_of(ask("2", "ignore")), errc::unavailable);
  EXPECT_EQ(failure_of(ask("3", "stop")), errc::unavailable);
}

TEST_P(asking_an_entity, fails_at_once_if_its_mailbox_is_full) {
  options_.actors.mailbox.capacity = 1;
  start();
  nodes_.network.link_faults = {.delay_min = milliseconds{1}, .delay_max = milliseconds{1}};  // all arrive together
  std::vector<std::future<result<std::string>>> asks;
  while (asks.size() < 20) asks.push_back(ask("1", "answer"));
  std::size_t refused_count = 0;
  for (auto& pending : asks) {
    const auto outcome = outcome_of(std::move(pending));
    refused_count += outcome ? 0U : 1U;
    EXPECT_TRUE(outcome || outcome.error().code != errc::timed_out);
  }
  EXPECT_GT(refused_count, 0U);
}

TEST_P(asking_an_entity, that_stops_itself_loses_none_of_the_messages_that_wait) {
  start();
  for (const char* wish : {"one", "stop", "two", "stop", "three"}) ref("1").tell({wish});
  EXPECT_EQ(outcome_of(ask("1", "answer")), "here");
  EXPECT_EQ(record_,
            (std::vector<std::string>{"start", "one", "stop", "start", "two", "stop", "start", "three", "answer"}));
  EXPECT_EQ(dead_letters_of("A") + dead_letters_of("B"), 0U);
  ref("1").tell({"stop"});
  nodes_.run(milliseconds{100});
  EXPECT_EQ(oracles_.at("A").local_count(), 0U);
}

using asking_a_host_of_another_version = hosts;

TEST_F(asking_a_host_of_another_version, fails_at_once_if_it_does_not_take_the_request) {
  start_sender("A");
  start_sender("B");
  std::vector<std::string> record;
  entities<question>{nodes_.system("A"), nodes_.at("A").handle, "oracle"}.host<oracle>(&record);
  const entities<std::variant<question, other_question>> newer{nodes_.system("B"), nodes_.at("B").handle, "oracle"};
  nodes_.run(seconds{5});
  auto pending = nodes_.system("B").ask<std::string>(
      newer.ref("1"), [](auto reply_to) { return other_question{reply_to}; }, seconds{60});
  nodes_.run(milliseconds{100});
  ASSERT_EQ(pending.wait_for(seconds{0}), std::future_status::ready);
  EXPECT_NE(pending.get().error().code, errc::timed_out);
}

using a_fast_sender = hosts;

TEST_F(a_fast_sender, that_waits_for_room_loses_nothing_on_the_way_to_a_remote_actor) {
  nodes_.settings.frame_bytes_max = 8192;
  nodes_.network.in_flight_bytes_max = 65'536;
  start_hosts({"A", "B"});
  const auto remote = services("B").lookup(note_key).refs[0];
  for (std::int32_t number = 0; number < 500; ++number) {
    ASSERT_TRUE(wait_for_room(nodes_.system("B"), remote, seconds{1}));
    ASSERT_TRUE(remote.try_tell({number, std::string(4000, 'x')}));
  }
  nodes_.run(seconds{1});
  EXPECT_EQ(singleton_history_.numbers.size(), 500U);

  nodes_.network.stall("at-A", seconds{1});
  result<void> room;
  for (int sent = 0; room && sent < 2000; ++sent) {
    remote.tell({0, std::string(4000, 'x')});
    room = wait_for_room(nodes_.system("B"), remote, milliseconds{100});
  }
  ASSERT_FALSE(room);
  EXPECT_EQ(room.error().code, errc::timed_out);
}

TEST_F(a_fast_sender, that_waits_for_room_loses_nothing_while_the_singleton_waits_for_its_restart) {
  options_.waiting_max = 100;
  start_hosts({"A", "B"});
  const auto singleton = singletons_.at("B").ref();
  for (int i = 0; i < 2; ++i) {  // the second start waits for a second
    nodes_.system("A").stop(services("A").lookup(note_key).refs[0]);
    nodes_.run(milliseconds{50});
  }
  ASSERT_TRUE(services("A").lookup(note_key).refs.empty());
  std::size_t sent = 0;
  for (; sent < 10'000 && wait_for_room(nodes_.system("B"), singleton, milliseconds{100}); ++sent) singleton.tell({});
  EXPECT_LE(sent, 1024U);
  EXPECT_TRUE(wait_for_room(nodes_.system("B"), singleton, seconds{3}));
  EXPECT_EQ(singleton_history_.numbers.size(), sent);
  EXPECT_EQ(dead_letters_of("B"), 0U);
}

TEST_F(a_fast_sender, does_not_poll_while_its_messages_wait_for_the_restart_of_the_singleton) {
  start_hosts({"A"});
  const auto singleton = singletons_.at("A").ref();
  for (int i = 0; i < 2; ++i) {  // the second start waits for a second
    nodes_.system("A").stop(services("A").lookup(note_key).refs[0]);
    nodes_.run(milliseconds{50});
  }
  singleton.tell({});
  const auto woken = std::make_shared<std::size_t>(0);
  const auto wait = [woken, singleton](auto& self, const note&) {
    when_room(self, singleton, seconds{60}, [woken](const result<void>& room) { *woken += room ? 1U : 0U; });
  };
  for (int i = 0; i < 100; ++i) nodes_.system("A").spawn<note>("", wait).tell({});
  nodes_.run(milliseconds{1});
  std::size_t steps = 0;
  (void)nodes_.executor->run_until([&] { return ++steps == 0; }, nodes_.executor->now() + milliseconds{500});
  EXPECT_LT(steps, 100U);
  EXPECT_EQ(*woken, 0U);
  nodes_.run(seconds{1});
  EXPECT_EQ(*woken, 100U);
}

TEST_F(a_fast_sender, that_is_an_actor_continues_when_there_is_room) {
  struct flooder final : actor<note> {
    explicit flooder(actor_ref<note> to) : target{std::move(to)} {}
    void receive(context& self, note) override {
      while (left > 0 && target.has_room()) target.tell({--left, std::string(4000, 'x')});
      if (left > 0) when_room(self, target, seconds{1}, [&self](const result<void>&) { self.self().tell({}); });
    }
    actor_ref<note> target;
    std::int32_t left{500};
  };
  nodes_.settings.frame_bytes_max = 8192;
  nodes_.network.in_flight_bytes_max = 65'536;
  start_hosts({"A", "B"});
  nodes_.system("B").spawn<flooder>("", singletons_.at("B").ref()).tell({});
  nodes_.run(seconds{20});
  EXPECT_EQ(singleton_history_.numbers.size(), 500U);
  EXPECT_EQ(dead_letters_of("B"), 0U);
}

}  // namespace
}  // namespace muster::placement::testing
