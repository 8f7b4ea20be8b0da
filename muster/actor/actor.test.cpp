#include "muster/actor/actor.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <memory>
#include <string>
#include <unordered_set>
#include <variant>
#include <vector>

#include <boost/unordered/unordered_flat_set.hpp>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

struct api_message {
  std::string path;
};
struct credit {
  int amount{0};
};
struct query {
  actor_ref<int> reply_to;
};
using account_message = std::variant<credit, query>;

struct named_example {
  static constexpr std::string_view message_name = "shop.named";
};

class account : public actor<account_message> {
 public:
  explicit account(int opening_balance) : balance_{opening_balance} {}
  void receive(context&, account_message message) override {
    if (const auto* payment = std::get_if<credit>(&message)) {
      balance_ += payment->amount;
    } else {
      std::get<query>(message).reply_to.tell(balance_);
    }
  }

 private:
  int balance_;
};

TEST(actor, handles_messages_in_the_order_sent) {
  test_system env;
  probe<int> receiver{env.system};
  for (int i = 0; i < 500; ++i) {
    receiver.ref().tell(i);
  }
  EXPECT_TRUE(receiver.messages().empty()) << "nothing runs inside a tell";
  env.run();
  ASSERT_EQ(receiver.messages().size(), 500U);
  EXPECT_TRUE(std::is_sorted(receiver.messages().begin(), receiver.messages().end()));
}

TEST(actor, ref_of_a_variant_converts_to_a_ref_for_each_alternative) {
  test_system env;
  const auto account_ref = env.system.spawn<account>("savings", /*opening_balance=*/100);
  const actor_ref<credit> payments = account_ref;
  const actor_ref<query> queries = account_ref;
  probe<int> answers{env.system};
  payments.tell(credit{5});
  account_ref.tell(credit{2});
  queries.tell(query{answers.ref()});
  env.run();
  EXPECT_EQ(answers.messages(), std::vector{107});
  EXPECT_EQ(payments, account_ref) << "it is the same actor";
  EXPECT_EQ(payments.path(), "/user/savings");
}

TEST(actor, ref_of_a_wide_variant_converts_to_a_narrower_one) {
  test_system env;
  using wide = std::variant<int, std::string, credit>;
  using narrow = std::variant<credit, int>;
  probe<wide> receiver{env.system};
  const actor_ref<narrow> narrow_ref = receiver.ref();
  const actor_ref<int> int_ref = narrow_ref;
  narrow_ref.tell(narrow{credit{7}});
  narrow_ref.tell(3);
  int_ref.tell(4);
  env.run();
  ASSERT_EQ(receiver.messages().size(), 3U);
  EXPECT_EQ(std::get<credit>(receiver.messages()[0]).amount, 7);
  EXPECT_EQ(std::get<int>(receiver.messages()[1]), 3);
  EXPECT_EQ(std::get<int>(receiver.messages()[2]), 4);
}

TEST(actor, ref_checks_at_run_time_whether_another_type_is_accepted) {
  test_system env;
  const actor_ref<credit> payments = env.system.spawn<account>("savings", /*opening_balance=*/0);
  EXPECT_TRUE(payments.as<query>());
  EXPECT_TRUE(payments.as<account_message>());
  EXPECT_FALSE(payments.as<int>());
  EXPECT_FALSE((payments.as<std::variant<credit, int>>()));
  EXPECT_FALSE(actor_ref<int>{}.as<int>());
}

TEST(actor, that_is_a_function_gets_its_context_and_stops_itself) {
  test_system env;
  std::vector<std::string> paths;
  const auto ref =
      env.system.spawn<api_message>("api", [&paths](actor_context<api_message>& self, api_message message) {
        paths.push_back(self.path() + message.path);
        if (message.path == "/last") self.stop();
      });
  ref.tell({"/first"});
  ref.tell({"/last"});
  ref.tell({"/late"});
  env.run();
  EXPECT_EQ(paths, (std::vector<std::string>{"/user/api/first", "/user/api/last"}));
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

struct move_counter {
  int copies{0};
  int moves{0};
  move_counter() = default;
  move_counter(const move_counter& other) : copies{other.copies + 1}, moves{other.moves} {}
  move_counter(move_counter&& other) noexcept : copies{other.copies}, moves{other.moves + 1} {}
  move_counter& operator=(const move_counter&) = delete;
  move_counter& operator=(move_counter&&) = delete;
  ~move_counter() = default;
};

TEST(actor, receives_a_message_without_copying_it) {
  test_system env;
  move_counter received;
  const auto ref = env.system.spawn<move_counter>("c", [&received](const move_counter& message) {
    received.copies = message.copies;
    received.moves = message.moves;
  });
  ref.tell(move_counter{});
  env.run();
  EXPECT_EQ(received.copies, 0);
  EXPECT_LE(received.moves, 3);
}

struct ball {
  int hits_left{0};
  actor_ref<ball> reply_to{};
};

TEST(actor, takes_a_message_that_holds_a_ref_for_the_same_message_type) {
  test_system env;
  int last_hits_left = -1;
  const auto player = [&last_hits_left](actor_context<ball>& self, const ball& message) {
    last_hits_left = message.hits_left;
    if (message.hits_left > 0) message.reply_to.tell({message.hits_left - 1, self.self()});
  };
  const auto ping = env.system.spawn<ball>("ping", player);
  const ball first{/*hits_left=*/10, env.system.spawn<ball>("pong", player)};
  ping.tell(first);
  env.run();
  EXPECT_EQ(last_hits_left, 0);
}

TEST(actor, takes_messages_that_can_only_be_moved) {
  test_system env;
  int received = 0;
  const auto ref = env.system.spawn<std::unique_ptr<int>>(
      "moved", [&received](std::unique_ptr<int> message) { received = *message; });
  ref.tell(std::make_unique<int>(7));
  ASSERT_TRUE(ref.try_tell(std::make_unique<int>(8)));
  env.run();
  EXPECT_EQ(received, 8);
}

TEST(actor, with_a_backlog_yields_to_others_after_each_batch) {
  test_system env;
  std::vector<char> order;
  const spawn_options batches_of_two{.name = "greedy", .batch_max = 2};
  const auto greedy = env.system.spawn<int>(batches_of_two, [&order](int) { order.push_back('g'); });
  const auto modest = env.system.spawn<int>("modest", [&order](int) { order.push_back('m'); });
  for (int i = 0; i < 5; ++i) {
    greedy.tell(i);
  }
  modest.tell(1);
  env.run();
  EXPECT_EQ(std::string(order.begin(), order.end()).find('m'), 1U)
      << "constructing greedy counts as one message of its first batch";
  EXPECT_EQ(order.size(), 6U);
}

TEST(actor, has_children_below_its_path_that_stop_before_it) {
  test_system env;
  std::vector<std::string> stopped;
  struct stop_recorder : actor<int> {
    stop_recorder(std::vector<std::string>& stopped, int depth) : stopped_{stopped}, depth_{depth} {}
    void on_start(context& self) override {
      if (depth_ > 0) self.spawn<stop_recorder>("child", std::ref(stopped_), depth_ - 1);
    }
    void receive(context&, int) override {}
    void on_stop(context& self) override { stopped_.push_back(self.path()); }
    std::vector<std::string>& stopped_;
    const int depth_;
  };
  const auto top = env.system.spawn<stop_recorder>("top", std::ref(stopped), /*depth=*/2);
  env.run();
  EXPECT_TRUE(env.system.find("/user/top/child/child"));
  env.system.stop(top);
  env.run();
  EXPECT_EQ(stopped, (std::vector<std::string>{"/user/top/child/child", "/user/top/child", "/user/top"}));
  EXPECT_EQ(env.system.actor_count(), 0U);
}

TEST(actor, handles_queued_messages_before_it_stops) {
  test_system env;
  probe<int> receiver{env.system};
  receiver.ref().tell(1);
  receiver.ref().tell(2);
  env.system.stop(receiver.ref());
  receiver.ref().tell(3);
  env.run();
  EXPECT_EQ(receiver.messages(), (std::vector{1, 2}));
  EXPECT_EQ(env.system.dead_letters().count(), 1U);
}

TEST(actor, immediate_stop_turns_queued_messages_into_dead_letters) {
  test_system env;
  probe<int> receiver{env.system};
  env.run();
  receiver.ref().tell(1);
  receiver.ref().tell(2);
  env.system.stop(receiver.ref(), stop_when::now);
  env.run();
  EXPECT_TRUE(receiver.messages().empty());
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 2U);
}

struct internal_message {
  static constexpr bool skips_dead_letter = true;
};

// Without `skips_dead_letter`, every shutdown would log the library's own undelivered messages as dead letters.
TEST(actor, makes_no_dead_letters_of_messages_marked_skips_dead_letter) {
  test_system env;
  probe<std::variant<int, internal_message>> receiver{env.system};
  env.run();
  receiver.ref().tell(internal_message{});
  receiver.ref().tell(1);
  env.system.stop(receiver.ref(), stop_when::now);
  env.run();
  receiver.ref().tell(internal_message{});
  EXPECT_EQ(env.system.dead_letters().count(), 1U) << "only the int becomes a dead letter";
}

struct message_with_aliases {
  static constexpr bool dies_with_actor = true;    // alias of `skips_dead_letter`
  static constexpr bool teller_may_handle = true;  // alias of `may_run_inline`
};

TEST(message_type, accepts_the_aliases_of_its_flags) {
  EXPECT_TRUE(actor_kernel::type_of<message_with_aliases>.skips_dead_letter);
  EXPECT_TRUE(actor_kernel::type_of<message_with_aliases>.may_run_inline);
  EXPECT_FALSE(actor_kernel::type_of<int>.skips_dead_letter);
  EXPECT_FALSE(actor_kernel::type_of<int>.may_run_inline);
}

TEST(actor, passes_an_immediate_stop_on_to_draining_children) {
  test_system env;
  int handled = 0;
  struct parent : actor<int> {
    explicit parent(int& handled) : handled_{handled} {}
    void on_start(context& self) override {
      child_ =
          self.spawn<int>(spawn_options{.name = "child", .batch_max = 1}, [&handled = handled_](int) { ++handled; });
    }
    void receive(context&, int message) override { child_.tell(message); }
    int& handled_;
    actor_ref<int> child_;
  };
  const auto ref = env.system.spawn<parent>("parent", std::ref(handled));
  for (int i = 0; i < 50; ++i) {
    ref.tell(i);
  }
  env.system.stop(ref);
  // Run until the parent has forwarded all 50 messages and waits for the child, which has handled only a few.
  for (int turns = 0; turns < 6; ++turns) {
    (void)env.executor->step();
  }
  const int handled_before = handled;
  env.system.stop(ref, stop_when::now);
  env.run();
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_LE(handled, handled_before + 2);
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 50U - static_cast<std::size_t>(handled));
}

TEST(spawn, refuses_the_name_of_a_living_sibling) {
  test_system env;
  probe<int> first{env.system, {.name = "api"}};
  const auto second = env.system.try_spawn<int>("api", [](int) {});
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, errc::already_exists);
  EXPECT_EQ(second.error().message, "an actor already exists at /user/api");
  EXPECT_THROW((void)env.system.spawn<int>("api", [](int) {}), refused);
  env.system.spawn_system<int>("api", [](int) {});
  EXPECT_TRUE(env.system.find("/system/api")) << "the same name is allowed under /system";
}

TEST(spawn, creates_a_different_actor_when_a_name_is_reused) {
  test_system env;
  probe<int> first{env.system, {.name = "api"}};
  env.system.stop(first.ref());
  env.run();
  probe<int> second{env.system, {.name = "api"}};
  EXPECT_NE(first.ref(), second.ref());
  EXPECT_EQ(first.ref().path(), second.ref().path());
  first.ref().tell(1);
  env.run();
  EXPECT_TRUE(second.messages().empty()) << "an old ref never reaches a new actor";
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST(spawn, refuses_invalid_names) {
  test_system env;
  for (const auto& name : std::vector<std::string>{"a/b", "$1", "a b", std::string(256, 'x')}) {
    const auto spawned = env.system.try_spawn<int>(name, [](int) {});
    ASSERT_FALSE(spawned) << name;
    EXPECT_EQ(spawned.error().code, errc::invalid_argument);
  }
  EXPECT_TRUE(env.system.try_spawn_system<int>({.name = "cluster/receptionist"}, [](int) {}));
  EXPECT_FALSE(env.system.try_spawn_system<int>({.name = "cluster//receptionist"}, [](int) {}));
  EXPECT_EQ(env.system.try_spawn<int>("a/b", [](int) {}).error().message,
            "the name of an actor 'a/b' must be 1 to 255 letters, digits or any of _-.:@");
}

TEST(spawn, generates_a_name_if_none_is_given) {
  test_system env;
  const auto a = env.system.spawn<int>("", [](int) {});
  const auto b = env.system.spawn<int>("", [](int) {});
  EXPECT_NE(a.path(), b.path());
  EXPECT_TRUE(a.path().starts_with("/user/$"));
}

TEST(spawn, refuses_the_restart_policy_if_the_arguments_cannot_be_copied) {
  test_system env;
  struct owner : actor<int> {
    explicit owner(std::unique_ptr<int> owned) : owned_{std::move(owned)} {}
    void receive(context&, int) override {}
    std::unique_ptr<int> owned_;
  };
  EXPECT_TRUE(env.system.try_spawn<owner>("one", std::make_unique<int>(1)));
  const auto spawned = env.system.try_spawn<owner>(
      {.name = "two", .on_failure = {.on_failure = supervision::action::restart}}, std::make_unique<int>(1));
  ASSERT_FALSE(spawned);
  EXPECT_EQ(spawned.error().code, errc::invalid_argument);
}

TEST(actor_system, refuses_an_invalid_name_or_option) {
  EXPECT_THROW(actor_system("a b", {.runs_on = std::make_shared<manual_executor>()}), refused);
  EXPECT_THROW(actor_system("shop", {}), refused);
  EXPECT_THROW(actor_system("shop", {.runs_on = std::make_shared<manual_executor>(), .batch_max = 0}), refused);
}

TEST(mailbox_bound, drops_excess_messages_and_fails_try_tell) {
  test_system env;
  probe<int> receiver{env.system, {.name = "small", .mailbox = {.capacity = 2}}};
  for (int i = 0; i < 4; ++i) {
    receiver.ref().tell(i);
  }
  const auto outcome = receiver.ref().try_tell(4);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, errc::limit_exceeded);
  env.run();
  EXPECT_EQ(receiver.messages(), (std::vector{0, 1}));
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::mailbox_full), 2U);
  receiver.ref().tell(5);
  env.run();
  EXPECT_EQ(receiver.take().back(), 5) << "there is room again";
}

TEST(mailbox_bound, when_reached_fails_try_tell_and_still_accepts_a_stop) {
  test_system env;
  probe<int> receiver{env.system, {.name = "small", .mailbox = {.capacity = 1}}};
  ASSERT_TRUE(receiver.ref().try_tell(1));
  const auto outcome = receiver.ref().try_tell(2);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().code, errc::limit_exceeded);
  EXPECT_EQ(env.system.dead_letters().count(), 0U) << "try_tell reports the error to the sender instead";
  receiver.ref().tell(3);
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::mailbox_full), 1U) << "tell cannot return an error";
  env.system.stop(receiver.ref());
  env.run();
  EXPECT_TRUE(receiver.ref().is_stopped()) << "a full mailbox accepts a stop request";
}

TEST(conflated_ref, replaces_a_queued_message_in_place) {
  test_system env;
  using message = std::variant<int, std::string>;
  probe<message> receiver{env.system};
  const conflated_ref<int> a{receiver.ref()};
  const conflated_ref<int> b{receiver.ref()};
  a.tell(1);
  receiver.ref().tell("between");
  a.tell(2);
  b.tell(10);
  a.tell(3);
  env.run();
  ASSERT_EQ(receiver.messages().size(), 3U);
  EXPECT_EQ(std::get<int>(receiver.messages()[0]), 3);
  EXPECT_EQ(std::get<std::string>(receiver.messages()[1]), "between");
  EXPECT_EQ(std::get<int>(receiver.messages()[2]), 10) << "each conflated_ref has its own slot";
  a.tell(4);
  env.run();
  EXPECT_EQ(std::get<int>(receiver.messages().back()), 4);
  EXPECT_EQ(env.system.dead_letters().count(), 0U) << "a replaced message is not a dead letter";
}

TEST(conflated_ref, takes_one_place_of_a_bounded_mailbox_and_reaches_even_a_full_one) {
  test_system env;
  probe<int> receiver{env.system, {.name = "small", .mailbox = {.capacity = 1}}};
  const conflated_ref<int> latest{receiver.ref()};
  for (int i = 0; i < 100; ++i) {
    latest.tell(i);
  }
  env.run();
  EXPECT_EQ(receiver.take(), std::vector{99});
  receiver.ref().tell(-1);
  latest.tell(100);
  latest.tell(101);
  EXPECT_FALSE(receiver.ref().try_tell(-2));
  env.run();
  EXPECT_EQ(receiver.take(), (std::vector{-1, 101}));
  EXPECT_EQ(env.system.dead_letters().count(), 0U);
  EXPECT_TRUE(receiver.ref().try_tell(-3));
  EXPECT_FALSE(receiver.ref().try_tell(-4)) << "the capacity is as before";
}

TEST(conflated_ref, counts_messages_to_a_stopped_actor_as_dead_letters) {
  test_system env;
  probe<int> receiver{env.system};
  const conflated_ref<int> latest{receiver.ref()};
  env.run();
  latest.tell(1);
  env.system.stop(receiver.ref(), stop_when::now);
  env.run();
  latest.tell(2);
  latest.tell(3);
  EXPECT_EQ(env.system.dead_letters().count(dead_letter_reason::stopped), 3U);
  conflated_ref<int>{}.tell(1);  // a null ref ignores the message
}

TEST(actor_ref, that_is_null_has_no_address_and_accepts_nothing) {
  test_system env;
  const actor_ref<int> null;
  EXPECT_FALSE(null);
  EXPECT_EQ(null.path(), "(null)");
  EXPECT_TRUE(null.is_stopped());
  null.tell(1);
  EXPECT_EQ(null.try_tell(1).error().code, errc::invalid_argument);
  EXPECT_EQ(null, actor_ref<int>{});
  probe<int> receiver{env.system};
  EXPECT_LT(null, receiver.ref());
  env.system.stop(null);
}

TEST(actor_ref, may_be_a_key_and_is_ordered_and_printed) {
  test_system env{"shop"};
  probe<int> a{env.system, {.name = "a"}};
  probe<std::variant<int, credit>> b{env.system, {.name = "b"}};
  const std::unordered_set<any_ref> std_set{a.ref(), b.ref(), actor_ref<credit>{b.ref()}};
  EXPECT_EQ(std_set.size(), 2U);
  const boost::unordered_flat_set<actor_ref<int>> boost_set{a.ref(), b.ref(), b.ref()};
  EXPECT_EQ(boost_set.size(), 2U);
  EXPECT_LT(a.ref(), b.ref());
  EXPECT_EQ(fmt::format("{}", a.ref()), "/user/a");
  EXPECT_EQ(fmt::format("{}", a.ref().address()), "shop/user/a#1");
}

TEST(actor_ref, outlives_its_system) {
  actor_ref<int> ref;
  {
    test_system env;
    ref = env.system.spawn<int>("short", [](int) {});
    env.run();
  }
  ref.tell(1);
  EXPECT_TRUE(ref.is_stopped());
  EXPECT_EQ(ref.path(), "/user/short");
  EXPECT_EQ(ref.try_tell(2).error().code, errc::unavailable);
}

TEST(message_name, comes_from_a_declaration_and_is_never_generated) {
  EXPECT_EQ(message_name<named_example>, "shop.named");
  EXPECT_TRUE(named_message<named_example>);
  EXPECT_FALSE(named_message<credit>);
  EXPECT_EQ(actor_kernel::type_of<named_example>.log_name, "shop.named");
  EXPECT_NE(actor_kernel::type_of<credit>.log_name.find("credit"), std::string_view::npos) << "for the log only";
}

RC_GTEST_PROP(actor, keeps_the_order_of_each_sender_in_any_order_of_turns, (std::uint64_t seed)) {
  test_system env{"t", seed};
  using sent_number = std::pair<int, int>;
  probe<sent_number> receiver{env.system};
  std::vector<actor_ref<int>> senders;
  for (int sender = 0; sender < 4; ++sender) {
    senders.push_back(env.system.spawn<int>({.batch_max = 3},
                                            [to = receiver.ref(), sender](int number) { to.tell({sender, number}); }));
  }
  for (int number = 0; number < 20; ++number) {
    for (const auto& sender : senders) {
      sender.tell(number);
    }
  }
  env.run();
  std::vector<int> next_numbers(senders.size(), 0);
  for (const auto& [sender, number] : receiver.messages()) {
    RC_ASSERT(number == next_numbers[static_cast<std::size_t>(sender)]++);
  }
  RC_ASSERT(receiver.messages().size() == 80U);
}

}  // namespace
}  // namespace muster::testing
