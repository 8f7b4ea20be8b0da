#include "muster/os/actor_pool.test.hpp"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "muster/actor/actor_system.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

using namespace std::chrono_literals;

// In a *turn*, an actor handles its queued messages. A *brief* turn or actor promises to be short and not to block.

TEST(actor_pool, refuses_more_than_1024_threads) {
  const auto pool = actor_pool::make({.threads = 5000});
  ASSERT_FALSE(pool);
  EXPECT_EQ(pool.error().message, "an actor pool can have at most 1024 threads, not 5000");
  EXPECT_GE(actor_pool::make({}).value()->threads(), 1U);
}

TEST(actor_pool, refuses_a_spin_that_is_negative_or_longer_than_a_second) {
  EXPECT_EQ(actor_pool::make({.spin = -1ns}).error().message,
            "an actor pool's spin must be 0 to 1000000 microseconds, not -1");
  EXPECT_EQ(actor_pool::make({.spin = 2s}).error().message,
            "an actor pool's spin must be 0 to 1000000 microseconds, not 2000000");
}

TEST(actor_pool, answers_an_ask_from_outside) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  const auto doubler =
      system.spawn<request>("doubler", [](const request& query) { query.reply_to.tell(query.number * 2); });
  auto answer = system.ask<int>(
      doubler,
      [](actor_ref<int> to) {
        return request{21, std::move(to)};
      },
      test_timeout);
  ASSERT_EQ(answer.wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(answer.get().value(), 42);
}

TEST(actor_pool, reuses_the_thread_of_a_brief_turn_for_the_first_turn_that_it_schedules) {
  const auto pool = pool_of(4);
  std::thread::id brief_thread;
  std::promise<std::thread::id> first_thread;
  std::promise<void> second_done;
  function_turn first{/*is_brief=*/false, [&] { first_thread.set_value(std::this_thread::get_id()); }};
  function_turn second{/*is_brief=*/false, [&] { second_done.set_value(); }};
  function_turn brief{/*is_brief=*/true, [&] {
                        brief_thread = std::this_thread::get_id();
                        pool->execute(first);
                        pool->execute(second);
                        // `second` starts on another thread while `brief` is still running.
                        EXPECT_EQ(second_done.get_future().wait_for(test_timeout), std::future_status::ready);
                      }};
  pool->execute(brief);
  EXPECT_EQ(first_thread.get_future().get(), brief_thread);
}

TEST(actor_pool, runs_a_scheduled_turn_on_another_thread_when_the_brief_turn_calls_hand_over) {
  const auto pool = pool_of(2);
  std::promise<void> receiver_done;
  function_turn receiver{/*is_brief=*/false, [&] { receiver_done.set_value(); }};
  std::promise<bool> was_done_meanwhile;
  function_turn brief{
      /*is_brief=*/true, [&] {
        pool->execute(receiver);
        pool->hand_over();
        was_done_meanwhile.set_value(receiver_done.get_future().wait_for(test_timeout) == std::future_status::ready);
      }};
  pool->execute(brief);
  EXPECT_TRUE(was_done_meanwhile.get_future().get());
}

TEST(actor_pool, does_not_delay_a_receiver_while_a_brief_actor_has_more_messages) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  std::promise<void> receiver_done;
  const auto receiver = system.spawn<int>("told", [&](int) { receiver_done.set_value(); });
  std::promise<bool> was_done_meanwhile;
  const auto brief = system.spawn<int>(spawn_options{.name = "brief", .is_brief = true}, [&](auto& self, int number) {
    if (number == 1) {
      receiver.tell(1);
      self.self().tell(2);
    } else {
      was_done_meanwhile.set_value(receiver_done.get_future().wait_for(test_timeout) == std::future_status::ready);
    }
  });
  brief.tell(1);
  EXPECT_TRUE(was_done_meanwhile.get_future().get());
}

TEST(actor_pool, runs_other_turns_while_brief_turns_schedule_each_other_endlessly) {
  const auto pool = pool_of(1);
  std::atomic<bool> other_ran{false};
  std::promise<void> ended;
  function_turn* ping_pointer = nullptr;
  function_turn pong{/*is_brief=*/true, [&] { other_ran.load() ? ended.set_value() : pool->execute(*ping_pointer); }};
  function_turn ping{/*is_brief=*/true, [&] { pool->execute(pong); }};
  ping_pointer = &ping;
  function_turn other{/*is_brief=*/false, [&] { other_ran = true; }};
  pool->execute(ping);
  pool->execute(other);
  EXPECT_EQ(ended.get_future().wait_for(test_timeout), std::future_status::ready);
}

// --- turns on the sender's thread ---

/// A message that may be handled on the sender's thread. The receiver puts its thread id into `handler_thread`.
struct inline_message {
  static constexpr bool may_run_inline = true;
  std::promise<std::thread::id>* handler_thread;
};
/// A message that must be handled on one of the pool's threads.
struct pool_only_message {
  std::promise<std::thread::id>* handler_thread;
};
/// A message with its sender and sequence number, for checking the order.
struct numbered_message {
  static constexpr bool may_run_inline = true;
  int sender;
  int number;
};
using mixed_message = std::variant<inline_message, pool_only_message>;

const spawn_options brief_options{.name = {}, .is_brief = true};

/// Sends from a fresh thread, and returns whether that thread handled the message.
template <typename Message>
bool is_handled_by_sender(const actor_ref<Message>& target) {
  std::promise<std::thread::id> handler_thread;
  auto future = handler_thread.get_future();
  std::thread::id sender_thread;
  std::jthread{[&] {
    sender_thread = std::this_thread::get_id();
    target.tell(Message{&handler_thread});
  }}.join();
  EXPECT_EQ(future.wait_for(test_timeout), std::future_status::ready);
  return future.get() == sender_thread;
}

/// Repeats `is_handled_by_sender` until it succeeds. Only an idle actor runs on the sender's thread, and `target` may
/// still be busy.
template <typename Message>
bool is_eventually_handled_by_sender(const actor_ref<Message>& target) {
  const auto deadline = std::chrono::steady_clock::now() + test_timeout;
  while (!is_handled_by_sender(target)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
  }
  return true;
}

auto report_thread = [](const auto& received) { received.handler_thread->set_value(std::this_thread::get_id()); };

TEST(actor_pool, lets_a_brief_system_actor_handle_a_message_inside_tell) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  EXPECT_TRUE(is_eventually_handled_by_sender(system.spawn_system<inline_message>(brief_options, report_thread)));
  EXPECT_TRUE(system.shutdown(test_timeout));
}

TEST(actor_pool, lets_a_brief_system_actor_handle_a_message_inside_the_tell_of_a_user_actor) {
  std::promise<bool> was_inside;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  const auto target = system.spawn_system<inline_message>(brief_options, report_thread);
  const auto sender = system.spawn<int>("sender", [&](int) {
    was_inside.set_value(tests::eventually([&] {
      std::promise<std::thread::id> handler_thread;
      auto future = handler_thread.get_future();
      target.tell({&handler_thread});
      return future.get() == std::this_thread::get_id();
    }));
  });
  auto outcome = was_inside.get_future();
  sender.tell(0);
  EXPECT_TRUE(outcome.get());
}

TEST(actor_pool, delivers_the_end_of_a_stream_to_a_system_actor_while_its_sender_blocks) {
  constexpr int stream_length = 5'000;
  for (const bool reads_sockets : {false, true}) {
    std::atomic<int> received{0};
    std::promise<bool> has_delivered_all;
    const auto pool = pool_of(2);
    ASSERT_TRUE(!reads_sockets || pool->poller());
    actor_system system{"pool", {.runs_on = pool}};
    const auto target = system.spawn_system<numbered_message>(brief_options, [&](numbered_message) { ++received; });
    const auto sender = system.spawn<int>("sender", [&](int rounds) {
      bool is_complete = true;
      for (int round = 1; round <= rounds && is_complete; ++round) {
        for (int number = 0; number < stream_length; ++number) target.tell({0, number});
        is_complete = tests::eventually([&] { return received == round * stream_length; });
      }
      has_delivered_all.set_value(is_complete);
    });
    sender.tell(20);
    EXPECT_TRUE(has_delivered_all.get_future().get());
  }
}

TEST(actor_pool, uses_the_senders_thread_only_if_message_type_actor_and_pool_all_allow_it) {
  constexpr int attempts = 200;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  // `tellers_help = false` forbids the pool to run a turn on the sender's thread.
  actor_system other{"other", {.runs_on = actor_pool::make({.threads = 2, .tellers_help = false}).value()}};
  const auto user_actor = system.spawn<inline_message>(brief_options, report_thread);
  const auto not_brief = system.spawn_system<inline_message>("long", report_thread);
  const auto pool_only_receiver = system.spawn_system<pool_only_message>(brief_options, report_thread);
  const auto in_pool_without_inline_runs = other.spawn_system<inline_message>(brief_options, report_thread);
  for (int i = 0; i < attempts; ++i) {
    EXPECT_FALSE(is_handled_by_sender(user_actor));
    EXPECT_FALSE(is_handled_by_sender(not_brief));
    EXPECT_FALSE(is_handled_by_sender(pool_only_receiver));
    EXPECT_FALSE(is_handled_by_sender(in_pool_without_inline_runs));
  }
}

TEST(actor_pool, runs_no_user_actor_on_the_senders_thread_even_if_a_system_actor_forwards_to_it) {
  constexpr int attempts = 200;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  const auto user_actor = system.spawn<inline_message>(brief_options, report_thread);
  const auto forwarder = system.spawn_system<inline_message>(
      brief_options, [user_actor](const inline_message& received) { user_actor.tell(received); });
  for (int i = 0; i < attempts; ++i) EXPECT_FALSE(is_handled_by_sender(forwarder));
}

TEST(actor_pool, keeps_message_order_when_an_actor_moves_from_the_senders_thread_to_the_pool) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  std::array<std::promise<std::thread::id>, 3> reports;
  std::vector<int> order;
  const auto target = system.spawn_system<mixed_message>(brief_options, [&](auto& self, const mixed_message& received) {
    auto* const report = std::visit([](const auto& item) { return item.handler_thread; }, received);
    if (report == &reports[0]) {
      self.self().tell(pool_only_message{&reports[1]});
      self.self().tell(inline_message{&reports[2]});
    }
    // Do not record the messages that `is_eventually_handled_by_sender` sends below.
    if (report >= reports.data() && report < reports.data() + reports.size()) {
      order.push_back(static_cast<int>(report - reports.data()));
    }
    report->set_value(std::this_thread::get_id());
  });
  ASSERT_TRUE(is_eventually_handled_by_sender(actor_ref<inline_message>{target}));
  std::thread::id sender_thread;
  std::jthread{[&] {
    sender_thread = std::this_thread::get_id();
    target.tell(inline_message{reports.data()});
  }}.join();
  std::array<std::thread::id, 3> thread_ids;
  for (std::size_t i = 0; i < thread_ids.size(); ++i) {
    auto thread_id = reports[i].get_future();
    ASSERT_EQ(thread_id.wait_for(test_timeout), std::future_status::ready);
    thread_ids[i] = thread_id.get();
  }
  EXPECT_EQ(order, (std::vector{0, 1, 2}));
  EXPECT_EQ(thread_ids[0], sender_thread);
  EXPECT_NE(thread_ids[1], sender_thread);
  EXPECT_NE(thread_ids[2], sender_thread);
}

TEST(actor_pool, keeps_order_and_one_turn_at_a_time_when_turns_run_on_senders_threads) {
  constexpr int senders = 4;
  constexpr int per_sender = 20'000;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  std::promise<bool> done;
  auto in_order = done.get_future();
  std::vector<int> next_expected(senders, 0);
  std::atomic<bool> is_in_turn{false};
  const auto target = system.spawn_system<numbered_message>(
      brief_options, [&, is_ordered = true, count = 0](const numbered_message& message) mutable {
        is_ordered = is_ordered && !is_in_turn.exchange(true);
        is_ordered = is_ordered && next_expected[static_cast<std::size_t>(message.sender)]++ == message.number;
        is_in_turn = false;
        if (++count == senders * per_sender) done.set_value(is_ordered);
      });
  {
    std::vector<std::jthread> threads;
    for (int sender = 0; sender < senders; ++sender) {
      threads.emplace_back([&target, sender] {
        for (int i = 0; i < per_sender; ++i) {
          target.tell({sender, i});
          // Messages sent less than 15 microseconds apart (`send_pause_min`) go to the pool's threads. So pause now and
          // then, to let some turns run on this thread.
          const auto pause_end = std::chrono::steady_clock::now() + std::chrono::microseconds{i % 64 == 0 ? 30 : 0};
          while (std::chrono::steady_clock::now() < pause_end) {
          }
        }
      });
    }
  }
  ASSERT_EQ(in_order.wait_for(test_timeout), std::future_status::ready);
  EXPECT_TRUE(in_order.get());
}

TEST(actor_pool, runs_one_turn_of_an_actor_at_a_time_and_keeps_each_senders_order) {
  constexpr int senders = 4;
  constexpr int per_sender = 20'000;
  struct sequenced {
    int sender;
    int number;
  };
  struct checker : actor<sequenced> {
    checker(std::promise<bool>& done) : done_{done}, next_expected_(senders, 0) {}
    void receive(context&, sequenced message) override {
      if (is_in_turn_.exchange(true)) is_ordered_ = false;
      if (next_expected_[static_cast<std::size_t>(message.sender)]++ != message.number) is_ordered_ = false;
      if (++count_ == senders * per_sender) done_.set_value(is_ordered_);
      is_in_turn_ = false;
    }
    std::promise<bool>& done_;
    std::vector<int> next_expected_;
    std::atomic<bool> is_in_turn_{false};
    bool is_ordered_{true};
    int count_{0};
  };
  actor_system system{"pool", {.runs_on = pool_of(4)}};
  std::promise<bool> done;
  auto in_order = done.get_future();
  const auto target = system.spawn<checker>({.name = "checker", .batch_max = 7}, std::ref(done));
  {
    std::vector<std::jthread> threads;
    for (int sender = 0; sender < senders; ++sender) {
      threads.emplace_back([&target, sender] {
        for (int i = 0; i < per_sender; ++i) {
          target.tell({sender, i});
        }
      });
    }
  }
  ASSERT_EQ(in_order.wait_for(test_timeout), std::future_status::ready);
  EXPECT_TRUE(in_order.get());
}

TEST(actor_pool, sends_one_terminated_to_each_watcher_that_races_with_the_stop) {
  constexpr int watchers = 200;
  using message = std::variant<int, terminated>;
  actor_system system{"pool", {.runs_on = pool_of(4)}};
  std::atomic<int> terminated_count{0};
  std::promise<void> all_notified;
  const auto victim = system.spawn<int>("victim", [](int) {});
  for (int i = 0; i < watchers; ++i) {
    system
        .spawn<message>("",
                        [&, victim](actor_context<message>& self, const message& received) {
                          if (std::holds_alternative<int>(received)) return self.watch(victim);
                          if (terminated_count.fetch_add(1) + 1 == watchers) all_notified.set_value();
                        })
        .tell(1);
    if (i == watchers / 2) system.stop(victim);
  }
  ASSERT_EQ(all_notified.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_TRUE(system.shutdown(test_timeout));
  EXPECT_EQ(terminated_count.load(), watchers);
}

TEST(actor_pool, fires_timers_in_real_time) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  std::promise<duration> elapsed;
  auto future = elapsed.get_future();
  system
      .spawn<int>("timed",
                  [&elapsed, start_time = instant{}, ticks = 0](actor_context<int>& self, int message) mutable {
                    if (message == 0) {
                      start_time = self.now();
                      self.every(5ms, 1);
                    } else if (++ticks == 3) {
                      elapsed.set_value(self.now() - start_time);
                      self.stop();
                    }
                  })
      .tell(0);
  ASSERT_EQ(future.wait_for(test_timeout), std::future_status::ready);
  EXPECT_GE(future.get(), 15ms);
}

TEST(actor_pool, times_out_an_ask_in_real_time) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  const auto silent = system.spawn<request>("silent", [](const request&) {});
  auto answer = system.ask<int>(
      silent,
      [](actor_ref<int> to) {
        return request{1, std::move(to)};
      },
      10ms);
  ASSERT_EQ(answer.wait_for(test_timeout), std::future_status::ready);
  EXPECT_EQ(answer.get().error().code, errc::timed_out);
}

TEST(actor_pool, starts_the_last_actors_of_a_rapid_series_of_spawns) {
  struct starter final : actor<int> {
    explicit starter(std::atomic<int>& counter) { ++counter; }
    void receive(context&, int) override {}
  };
  std::atomic<int> started{0};
  actor_system system{"test", {.runs_on = pool_of(2)}};
  for (int spawned = 0; spawned < 10'000;) {
    for (int i = 0; i < 500; ++i, ++spawned) system.spawn<starter>("", std::ref(started));
    ASSERT_TRUE(tests::eventually([&] { return started == spawned; }));
  }
}

TEST(actor_pool, gives_a_name_to_only_one_of_several_concurrent_spawns) {
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  for (int round = 0; round < 200; ++round) {
    std::atomic<int> winners{0};
    {
      std::vector<std::jthread> threads;
      for (int i = 0; i < 3; ++i) {
        threads.emplace_back([&] {
          if (system.try_spawn<int>("wanted-" + std::to_string(round), [](int) {})) winners.fetch_add(1);
        });
      }
    }
    ASSERT_EQ(winners.load(), 1);
  }
  EXPECT_EQ(system.actor_count(), 200U);
}

TEST(actor_pool, accounts_for_every_message_sent_to_a_stopping_actor) {
  constexpr int message_count = 20'000;
  actor_system system{"pool", {.runs_on = pool_of(4)}};
  std::atomic<std::uint64_t> handled{0};
  for (int round = 0; round < 5; ++round) {
    const auto ref = system.spawn<int>("", [&handled](int) { handled.fetch_add(1); });
    std::jthread sender{[&ref] {
      for (int i = 0; i < message_count; ++i) {
        ref.tell(i);
      }
    }};
    system.stop(ref, round % 2 == 0 ? stop_when::drained : stop_when::now);
  }
  ASSERT_TRUE(system.shutdown(test_timeout));
  EXPECT_EQ(handled.load() + system.dead_letters().count(), 5U * message_count)
      << "each was handled or became a dead letter";
}

TEST(actor_pool, gives_each_ask_one_outcome_when_the_target_stops_meanwhile) {
  constexpr int ask_count = 2'000;
  actor_system system{"pool", {.runs_on = pool_of(4)}};
  for (int round = 0; round < 5; ++round) {
    const auto doubler = system.spawn<request>("", [](const request& query) { query.reply_to.tell(query.number * 2); });
    std::vector<std::future<result<int>>> answers;
    for (int i = 0; i < ask_count; ++i) {
      answers.push_back(system.ask<int>(
          doubler,
          [i](actor_ref<int> to) {
            return request{i, std::move(to)};
          },
          test_timeout));
      if (i == ask_count / 2) system.stop(doubler, stop_when::now);
    }
    for (int i = 0; i < ask_count; ++i) {
      auto& answer = answers[static_cast<std::size_t>(i)];
      ASSERT_EQ(answer.wait_for(test_timeout), std::future_status::ready);
      const auto outcome = answer.get();
      if (outcome) {
        EXPECT_EQ(*outcome, 2 * i);
      } else {
        EXPECT_EQ(outcome.error().code, errc::unavailable);
      }
    }
  }
}

TEST(actor_pool, never_delivers_a_cancelled_timer_even_if_it_has_expired) {
  constexpr int actors = 50;
  constexpr int rounds = 100;
  constexpr int next_round = 0;
  constexpr int timer_message = 1;
  actor_system system{"pool", {.runs_on = pool_of(4)}};
  std::atomic<int> cancel_failures{0};
  std::atomic<int> done_count{0};
  std::promise<void> all_done;
  for (int i = 0; i < actors; ++i) {
    system
        .spawn<int>("",
                    [&, rounds_left = rounds, last_timer = timer_id{}](actor_context<int>& self, int message) mutable {
                      if (message == timer_message) cancel_failures.fetch_add(1);
                      // Cancel the previous round's timer, whose message may already be in the mailbox.
                      if (rounds_left != rounds && !self.cancel(last_timer)) cancel_failures.fetch_add(1);
                      if (--rounds_left == 0) {
                        if (done_count.fetch_add(1) + 1 == actors) all_done.set_value();
                        return self.stop();
                      }
                      self.self().tell(next_round);
                      last_timer = self.after(duration{0}, timer_message);
                    })
        .tell(next_round);
  }
  ASSERT_EQ(all_done.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_TRUE(system.shutdown(test_timeout));
  EXPECT_EQ(cancel_failures.load(), 0);
}

TEST(actor_pool, conflates_messages_under_contention_and_always_delivers_the_last) {
  constexpr int last = 50'000;
  actor_system system{"pool", {.runs_on = pool_of(2)}};
  std::promise<void> done;
  std::atomic<int> handled{0};
  const auto reader = system.spawn<int>("reader", [&](int value) {
    handled.fetch_add(1);
    if (value == last) done.set_value();
  });
  const conflated_ref<int> conflated{reader};
  for (int i = 1; i <= last; ++i) {
    conflated.tell(i);
  }
  ASSERT_EQ(done.get_future().wait_for(test_timeout), std::future_status::ready);
  EXPECT_LE(handled.load(), last);
}

TEST(actor_pool, times_out_a_shutdown_and_names_the_blocked_actor) {
  int handled = 0;
  std::promise<void> release;
  std::promise<void> blocked;
  {
    const auto pool = pool_of(2);
    actor_system system{"pool", {.runs_on = pool}};
    const auto stuck = system.spawn<int>("stuck", [&](int message) {
      ++handled;
      if (message != 0) return;
      blocked.set_value();
      release.get_future().wait();
    });
    stuck.tell(0);
    stuck.tell(1);
    ASSERT_EQ(blocked.get_future().wait_for(test_timeout), std::future_status::ready);
    const auto outcome = system.shutdown(50ms);
    ASSERT_FALSE(outcome);
    EXPECT_EQ(outcome.error().code, errc::timed_out);
    EXPECT_EQ(outcome.error().message,
              "in the actor system 'pool', 1 of the actors did not stop within 50 ms: /user/stuck");
    EXPECT_TRUE(system.has_stopped());
    EXPECT_EQ(stuck.try_tell(2).error().code, errc::unavailable);
    release.set_value();
  }
  EXPECT_EQ(handled, 1) << "the message queued behind the blocked turn is never handled";
}

TEST(actor_pool, may_run_several_systems_that_come_and_go) {
  const auto pool = pool_of(2);
  for (int round = 0; round < 20; ++round) {
    actor_system first_system{"one", {.runs_on = pool}};
    actor_system second_system{"two", {.runs_on = pool}};
    std::promise<void> done;
    const auto receiver = second_system.spawn<int>("end", [&done](int) { done.set_value(); });
    const auto forwarder = first_system.spawn<int>("start", [receiver](int message) { receiver.tell(message); });
    forwarder.tell(1);
    ASSERT_EQ(done.get_future().wait_for(test_timeout), std::future_status::ready);
  }
}

}  // namespace
}  // namespace muster::os
