#include <gtest/gtest.h>
#include <malloc.h>

#include <memory>
#include <string>
#include <vector>

#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {
namespace {

class subscribing : public ::testing::Test {
 protected:
  test_system env_;
  handle receptionist_{start(env_.system, nullptr, options{}.max_subscribers_per_key(3).max_subscribers_total(5))};
  probe<subscriber_message> subscriber_{env_.system, {.name = "subscriber"}};
  actor_ref<std::variant<int, listing<api_message>>> find_reply_to_;

  actor_ref<api_message> spawn(const std::string& name) {
    return env_.system.spawn<api_message>(name, [](const api_message&) {});
  }
  /// Returns the paths in each listing that the subscriber has received since the last call.
  std::vector<paths> take_paths() {
    std::vector<paths> out;
    for (const auto& received : subscriber_.take()) {
      out.push_back(paths_of(std::get<listing<api_message>>(received).refs));
    }
    return out;
  }
  std::vector<std::unique_ptr<probe<subscriber_message>>> add_subscribers(const service_key<api_message>& key,
                                                                          std::size_t count) {
    std::vector<std::unique_ptr<probe<subscriber_message>>> out;
    for (std::size_t i = 0; i < count; ++i) {
      out.push_back(std::make_unique<probe<subscriber_message>>(env_.system));
      receptionist_.tell(subscribe{key, out.back()->ref()});
    }
    env_.run();
    return out;
  }
};

TEST_F(subscribing, brings_a_listing_now_and_one_at_each_change) {
  const auto a = spawn("a");
  receptionist_.tell(register_{api_key, a});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(take_paths(), std::vector<paths>(1, paths{"/user/a"}));
  receptionist_.tell(register_{api_key, spawn("b")});
  env_.run();
  EXPECT_EQ(take_paths(), std::vector<paths>(1, paths{"/user/a", "/user/b"}));
  receptionist_.tell(deregister{api_key, a});
  env_.run();
  EXPECT_EQ(take_paths(), std::vector<paths>(1, paths{"/user/b"}));
  receptionist_.tell(register_{service_key<api_message>{"other"}, a});
  env_.run();
  EXPECT_TRUE(take_paths().empty()) << "nothing has changed under that key";
}

TEST_F(subscribing, to_an_unused_key_brings_an_empty_listing) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(take_paths(), std::vector<paths>(1));
}

TEST_F(subscribing, brings_one_listing_for_all_changes_that_the_receptionist_handles_in_one_turn) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  (void)take_paths();
  for (int i = 0; i < 50; ++i) receptionist_.tell(register_{api_key, spawn("")});
  env_.run();
  const auto listings = take_paths();
  ASSERT_EQ(listings.size(), 1U);
  EXPECT_EQ(listings[0].size(), 50U);
}

TEST_F(subscribing, sends_no_listing_when_a_registration_is_added_and_removed_in_one_turn) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  (void)take_paths();
  const auto a = spawn("a");
  receptionist_.tell(register_{api_key, a});
  receptionist_.tell(deregister{api_key, a});
  env_.run();
  EXPECT_TRUE(take_paths().empty());
}

TEST_F(subscribing, just_before_or_after_a_registration_brings_a_listing_with_that_actor) {
  for (const bool subscribes_first : {true, false}) {
    const service_key<api_message> key{subscribes_first ? "first" : "second"};
    if (subscribes_first) receptionist_.tell(subscribe{key, subscriber_.ref()});
    receptionist_.tell(register_{key, spawn("")});
    if (!subscribes_first) receptionist_.tell(subscribe{key, subscriber_.ref()});
    env_.run();
    ASSERT_FALSE(subscriber_.messages().empty());
    EXPECT_EQ(std::get<listing<api_message>>(subscriber_.messages().back()).refs.size(), 1U);
    (void)take_paths();
  }
}

TEST_F(subscribing, again_counts_once_and_resends_the_current_listing) {
  receptionist_.tell(register_{api_key, spawn("a")});
  for (int i = 0; i < 10; ++i) receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(take_paths(), std::vector<paths>(10, paths{"/user/a"}));
  receptionist_.tell(register_{api_key, spawn("b")});
  env_.run();
  EXPECT_EQ(take_paths().size(), 1U);
  EXPECT_EQ(add_subscribers(api_key, 2).size(), 2U);
  EXPECT_EQ(receptionist_.counters().subscriptions_rejected, 0U);
}

TEST_F(subscribing, ends_by_unsubscribe) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  receptionist_.tell(unsubscribe{api_key, subscriber_.ref()});
  env_.run();
  (void)take_paths();
  receptionist_.tell(register_{api_key, spawn("a")});
  receptionist_.tell(unsubscribe{api_key, subscriber_.ref()});
  receptionist_.tell(unsubscribe{api_key, any_ref{}});
  env_.run();
  EXPECT_TRUE(take_paths().empty());
}

TEST_F(subscribing, over_the_bound_per_key_brings_one_rejection_and_nothing_after) {
  const auto others = add_subscribers(api_key, 3);
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  auto answers = subscriber_.take();
  ASSERT_EQ(answers.size(), 1U);
  const auto& rejected = std::get<subscribe_rejected<api_message>>(answers[0]);
  EXPECT_EQ(rejected.key, api_key);
  EXPECT_EQ(rejected.reason, rejection::max_subscribers_per_key);
  EXPECT_EQ(rejected.limit, 3U);
  receptionist_.tell(register_{api_key, spawn("a")});
  env_.run();
  EXPECT_TRUE(subscriber_.messages().empty());
  EXPECT_EQ(others[0]->messages().size(), 2U);
}

TEST_F(subscribing, over_the_total_bound_names_that_bound_unless_the_bound_per_key_is_exceeded_too) {
  const auto api_subscribers = add_subscribers(api_key, 3);
  const auto other_subscribers = add_subscribers(service_key<api_message>{"other"}, 2);
  receptionist_.tell(subscribe{service_key<api_message>{"third"}, subscriber_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  const auto answers = subscriber_.take();
  ASSERT_EQ(answers.size(), 2U);
  const auto& total = std::get<subscribe_rejected<api_message>>(answers[0]);
  EXPECT_EQ(total.reason, rejection::max_subscribers_total);
  EXPECT_EQ(total.limit, 5U);
  EXPECT_EQ(std::get<subscribe_rejected<api_message>>(answers[1]).reason, rejection::max_subscribers_per_key);
  EXPECT_EQ(to_string(total.reason), "max_subscribers_total");
}

TEST_F(subscribing, uses_only_the_id_of_a_key_and_not_its_type) {
  const auto others = add_subscribers(api_key, 3);
  probe<listing<int>> int_subscriber{env_.system};
  receptionist_.tell(subscribe{service_key<int>{"api-service"}, int_subscriber.ref()});
  env_.run();
  EXPECT_TRUE(int_subscriber.messages().empty());
  EXPECT_EQ(receptionist_.counters().subscriptions_rejected, 1U);
  receptionist_.tell(unsubscribe{service_key<int>{"api-service"}, others[0]->ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(take_paths().size(), 1U);
}

TEST_F(subscribing, logs_an_error_and_a_dead_letter_if_the_subscriber_cannot_take_the_rejection) {
  const auto others = add_subscribers(api_key, 3);
  probe<dead_letter> dead_letter_probe{env_.system};
  env_.system.dead_letters().subscribe(dead_letter_probe.ref());
  probe<listing<api_message>> listings_only{env_.system, {.name = "plain"}};
  receptionist_.tell(subscribe{api_key, listings_only.ref()});
  env_.run();
  EXPECT_TRUE(listings_only.messages().empty());
  EXPECT_EQ(env_.log.values("subscription_rejected", "reason"), std::vector<std::string>{"max_subscribers_per_key"});
  EXPECT_EQ(env_.log.values("subscription_rejected", "key"), std::vector<std::string>{"api-service"});
  ASSERT_EQ(dead_letter_probe.messages().size(), 1U);
  EXPECT_EQ(dead_letter_probe.messages()[0].to, listings_only.ref());
}

TEST_F(subscribing, ends_when_the_subscriber_stops_and_frees_its_slots) {
  auto others = add_subscribers(api_key, 2);
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  receptionist_.tell(subscribe{service_key<api_message>{"other"}, subscriber_.ref()});
  env_.run();
  env_.system.stop(subscriber_.ref());
  env_.run();
  EXPECT_EQ(add_subscribers(api_key, 1)[0]->messages().size(), 1U);
  EXPECT_EQ(add_subscribers(service_key<api_message>{"other"}, 2)[1]->messages().size(), 1U);
  EXPECT_EQ(receptionist_.counters().subscriptions_rejected, 0U);
}

TEST_F(subscribing, makes_no_dead_letter_if_a_listing_races_with_the_stop_of_its_subscriber) {
  const auto api = spawn("a");
  // Each round runs one more executor step between the registration and the stop of the subscribers.
  for (int steps = 0; steps < 4; ++steps) {
    for (const auto stop_mode : {stop_when::drained, stop_when::now}) {
      const probe<subscriber_message> typed{env_.system};
      const probe<any_listing> untyped{env_.system, {.mailbox = {.capacity = 1}}};
      receptionist_.tell(subscribe{api_key, typed.ref()});
      receptionist_.tell(subscribe{any_key{api_key}, untyped.ref()});
      env_.run();
      receptionist_.tell(register_{api_key, api});
      for (int i = 0; i < steps; ++i) (void)env_.executor->step();
      env_.system.stop(typed.ref(), stop_mode);
      env_.system.stop(untyped.ref(), stop_mode);
      env_.run();
      receptionist_.tell(deregister{api_key, api});
      env_.run();
    }
  }
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(subscribing, of_a_stopped_actor_does_not_count_towards_the_limit) {
  env_.system.stop(subscriber_.ref());
  env_.run();
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::stopped), 1U);
  EXPECT_EQ(add_subscribers(api_key, 3)[2]->messages().size(), 1U);
}

TEST_F(subscribing, leaves_no_watch_when_it_ends_or_is_rejected) {
  const probe<subscriber_message> unwatched{env_.system};
  const auto api_subscribers = add_subscribers(api_key, 3);
  const auto other_subscribers = add_subscribers(service_key<api_message>{"other"}, 2);
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  ASSERT_EQ(receptionist_.counters().subscriptions_rejected, 1U);
  const service_key<api_message> third{"third"};
  receptionist_.tell(unsubscribe{service_key<api_message>{"other"}, other_subscribers[0]->ref()});
  receptionist_.tell(subscribe{third, other_subscribers[1]->ref()});
  receptionist_.tell(unsubscribe{third, other_subscribers[1]->ref()});
  // Stopping an actor that the receptionist watches takes more turns, because the receptionist is told of the stop.
  const auto turns_if_unwatched = turns_to_stop(env_, unwatched.ref());
  EXPECT_EQ(turns_to_stop(env_, subscriber_.ref()), turns_if_unwatched) << "it was rejected";
  EXPECT_EQ(turns_to_stop(env_, other_subscribers[0]->ref()), turns_if_unwatched) << "it has unsubscribed";
  EXPECT_GT(turns_to_stop(env_, other_subscribers[1]->ref()), turns_if_unwatched) << "it has another subscription";
  EXPECT_GT(turns_to_stop(env_, api_subscribers[0]->ref()), turns_if_unwatched);
}

/// The heap bytes that this process uses. Under a sanitizer, which has its own allocator, the result never changes.
std::size_t bytes_in_use() { return ::mallinfo2().uordblks; }

TEST_F(subscribing, uses_no_memory_for_10000_rejected_subscriptions_to_new_keys) {
  const auto api_subscribers = add_subscribers(api_key, 3);
  const auto other_subscribers = add_subscribers(service_key<api_message>{"other"}, 2);
  std::size_t rejections = 0;
  std::vector<actor_ref<subscriber_message>> rejected;
  for (int i = 0; i < 10'000; ++i) {
    rejected.push_back(env_.system.spawn<subscriber_message>("", [&rejections](const subscriber_message& received) {
      if (std::holds_alternative<subscribe_rejected<api_message>>(received)) ++rejections;
    }));
    env_.run();
  }
  const auto before = bytes_in_use();
  for (std::size_t i = 0; i < rejected.size(); ++i) {
    receptionist_.tell(subscribe{service_key<api_message>{"fresh-" + std::to_string(i)}, rejected[i]});
    env_.run();
  }
  EXPECT_LT(bytes_in_use(), before + 10 * rejected.size()) << "a rejected subscriber must leave no memory behind";
  EXPECT_EQ(rejections, 10'000U);
  env_.system.stop(api_subscribers[0]->ref());
  env_.run();
  receptionist_.tell(subscribe{service_key<api_message>{"fresh-1"}, subscriber_.ref()});
  env_.run();
  EXPECT_EQ(take_paths().size(), 1U) << "a freed slot can be used again";
}

TEST_F(subscribing, by_a_null_ref_is_a_dead_letter) {
  receptionist_.tell(subscribe{api_key, actor_ref<listing<api_message>>{}});
  receptionist_.tell(find{api_key, actor_ref<listing<api_message>>{}});
  env_.run();
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unhandled), 2U);
  EXPECT_EQ(receptionist_.counters().messages_without_use, 2U) << "both requests have a null ref to answer to";
}

TEST_F(subscribing, replaces_a_listing_that_still_waits_in_the_mailbox) {
  // An `int` message keeps the subscriber busy while the receptionist sends it several listings.
  std::vector<std::size_t> sizes;
  const auto slow = env_.system.spawn<std::variant<int, listing<api_message>>>(
      "slow", [&, this](std::variant<int, listing<api_message>> message) {
        if (auto* update = std::get_if<listing<api_message>>(&message)) return sizes.push_back(update->refs.size());
        // Run the other actors while this actor is busy with the message.
        for (int i = 0; i < 20; ++i) {
          receptionist_.tell(register_{api_key, spawn("")});
          for (int turns = 0; turns < 10; ++turns) (void)env_.executor->step();
        }
      });
  receptionist_.tell(subscribe{api_key, slow});
  env_.run();
  EXPECT_EQ(sizes, std::vector<std::size_t>{0});
  slow.tell(1);
  env_.run();
  ASSERT_EQ(sizes.size(), 2U);
  EXPECT_EQ(sizes.back(), 20U);
}

TEST_F(subscribing, with_a_full_mailbox_leaves_no_stale_listing) {
  using input = std::variant<int, listing<api_message>, any_listing>;
  probe<input> typed{env_.system, {.mailbox = {.capacity = 1}}};
  probe<input> untyped{env_.system, {.mailbox = {.capacity = 1}}};
  env_.run();
  typed.ref().tell(0);
  untyped.ref().tell(0);
  receptionist_.tell(subscribe{api_key, typed.ref()});
  receptionist_.tell(subscribe{any_key{api_key}, untyped.ref()});
  for (int i = 0; i < 3; ++i) receptionist_.tell(register_{api_key, spawn("")});
  env_.run();
  EXPECT_EQ(std::get<listing<api_message>>(typed.messages().back()).refs.size(), 3U);
  EXPECT_EQ(std::get<any_listing>(untyped.messages().back()).size(), 3U);
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(subscribing, by_a_slow_actor_delays_no_other_subscriber) {
  probe<listing<api_message>> quick{env_.system};
  std::vector<std::size_t> quick_sizes;
  const auto slow = env_.system.spawn<std::variant<int, listing<api_message>>>(
      "slow", [&, this](const std::variant<int, listing<api_message>>& message) {
        if (message.index() != 0) return;
        // Run the other actors while this actor is busy with the message.
        for (int i = 0; i < 3; ++i) {
          receptionist_.tell(register_{api_key, spawn("")});
          env_.run();
          for (const auto& update : quick.take()) quick_sizes.push_back(update.refs.size());
        }
      });
  receptionist_.tell(subscribe{api_key, slow});
  receptionist_.tell(subscribe{api_key, quick.ref()});
  env_.run();
  (void)quick.take();
  slow.tell(1);
  env_.run();
  EXPECT_EQ(quick_sizes, (std::vector<std::size_t>{1, 2, 3}));
}

TEST_F(subscribing, delivers_the_newest_listing_last_even_if_the_subscriber_also_sends_find) {
  std::vector<std::size_t> sizes;
  const auto subscriber = env_.system.spawn<std::variant<int, listing<api_message>>>(
      "both", [&, this](std::variant<int, listing<api_message>> message) {
        if (auto* update = std::get_if<listing<api_message>>(&message)) return sizes.push_back(update->refs.size());
        const auto run_turns = [&] {
          for (int turns = 0; turns < 10; ++turns) (void)env_.executor->step();
        };
        receptionist_.tell(register_{api_key, spawn("")});
        run_turns();
        receptionist_.tell(find{api_key, find_reply_to_});
        run_turns();
        receptionist_.tell(register_{api_key, spawn("")});
        run_turns();
      });
  find_reply_to_ = subscriber;
  receptionist_.tell(subscribe{api_key, subscriber});
  env_.run();
  sizes.clear();
  subscriber.tell(1);
  env_.run();
  EXPECT_EQ(sizes, (std::vector<std::size_t>{1, 1, 2}));
}

TEST(a_listing, that_is_found_or_looked_up_is_shared_and_never_changes) {
  test_system env;
  const auto receptionist = start(env.system, nullptr);
  const auto a = env.system.spawn<api_message>("a", [](const api_message&) {});
  receptionist.tell(register_{api_key, a});
  env.run();
  const auto before = receptionist.lookup(api_key);
  const auto same = receptionist.lookup(api_key);
  EXPECT_EQ(before.refs.view().data(), same.refs.view().data());
  receptionist.tell(deregister{api_key, a});
  env.run();
  EXPECT_EQ(paths_of(before.refs), paths{"/user/a"});
  EXPECT_TRUE(receptionist.lookup(api_key).refs.empty());
  EXPECT_EQ(before.key, api_key);
  EXPECT_EQ(before.refs, same.refs);
  EXPECT_NE(before.refs, receptionist.lookup(api_key).refs);
}

TEST(a_listing, of_local_actors_is_sorted_by_path_before_and_after_a_deregistration) {
  test_system env;
  const auto receptionist = start(env.system, nullptr);
  std::vector<actor_ref<api_message>> actors;
  for (const char* name : {"c", "a", "e", "b", "d"}) {
    actors.push_back(env.system.spawn<api_message>(name, [](const api_message&) {}));
    receptionist.tell(register_{api_key, actors.back()});
  }
  env.run();
  EXPECT_EQ(paths_of(receptionist.lookup(api_key).refs),
            (paths{"/user/a", "/user/b", "/user/c", "/user/d", "/user/e"}));
  receptionist.tell(deregister{api_key, actors[3]});
  env.run();
  EXPECT_EQ(paths_of(receptionist.lookup(api_key).refs), (paths{"/user/a", "/user/c", "/user/d", "/user/e"}));
}

}  // namespace
}  // namespace muster::receptionist::testing
