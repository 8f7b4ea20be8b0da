#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <ctime>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "muster/receptionist/early_messages.hpp"
#include "muster/receptionist/test_receptionist.hpp"

namespace muster::receptionist::testing {
namespace {

struct other_message {
  static constexpr std::string_view message_name = "test.other";
};
struct unnamed_message {};

class other_nodes : public ::testing::Test {
 protected:
  test_system env_;
  std::shared_ptr<fake_store> cluster_{std::make_shared<fake_store>()};
  handle receptionist_{start(env_.system, cluster_)};
  probe<subscriber_message> subscriber_{env_.system, {.name = "subscriber"}};
  probe<api_message> api_{env_.system, {.name = "api"}};

  void SetUp() override { env_.run(); }
  listing<api_message> current_listing() { return receptionist_.lookup(api_key); }
};

TEST_F(other_nodes, receive_a_local_registration_before_it_is_acknowledged) {
  const auto answers = env_.system.spawn<registered>(
      "answers", [this](const registered&) { cluster_->log.emplace_back("acknowledged"); });
  receptionist_.tell(register_{api_key, api_.ref(), answers});
  receptionist_.tell(register_{service_key<api_message>{"other"}, api_.ref()});
  env_.run();
  EXPECT_EQ(cluster_->log, (paths{"add api-service /user/api", "add other /user/api", "commit", "acknowledged"}));
  cluster_->log.clear();
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(deregister{api_key, api_.ref()});
  env_.run();
  EXPECT_EQ(cluster_->log, (paths{"remove api-service /user/api", "commit"}));
}

TEST_F(other_nodes, are_listed_with_refs_of_their_actors) {
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  cluster_->report("api-service", "n2", "/user/x");
  env_.run();
  EXPECT_EQ(paths_of(current_listing().refs), (paths{"n2/user/x", "/user/api"}));
  const auto remote = current_listing().refs[0];
  EXPECT_EQ(remote.address(), (actor_address{{"n2", node_incarnation{1}}, "/user/x", actor_incarnation{5}}));
  EXPECT_EQ(paths_of(std::get<listing<api_message>>(subscriber_.take().back()).refs),
            (paths{"n2/user/x", "/user/api"}));
}

TEST_F(other_nodes, that_cannot_be_reached_have_their_actors_in_all_refs_but_not_in_refs) {
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  cluster_->report("api-service", "n2", "/user/x");
  env_.run();
  (void)subscriber_.take();
  cluster_->report("n2", reach::unreachable);
  env_.run();
  ASSERT_EQ(subscriber_.messages().size(), 1U);
  const auto update = std::get<listing<api_message>>(subscriber_.take()[0]);
  EXPECT_EQ(paths_of(update.refs), paths{"/user/api"});
  EXPECT_EQ(paths_of(update.all_refs), (paths{"n2/user/x", "/user/api"}));
  cluster_->report("n2", reach::unreachable);
  env_.run();
  EXPECT_TRUE(subscriber_.messages().empty());
  cluster_->report("n2", reach::reachable);
  env_.run();
  EXPECT_EQ(current_listing().refs.size(), 2U);
  EXPECT_EQ(subscriber_.messages().size(), 1U);
}

TEST_F(other_nodes, that_become_unreachable_and_reachable_before_the_receptionist_runs_cause_no_listing) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  cluster_->report("api-service", "n2", "/user/x");
  env_.run();
  (void)subscriber_.take();
  for (int i = 0; i < 100; ++i) {
    cluster_->report("n2", reach::unreachable);
    cluster_->report("n2", reach::reachable);
  }
  env_.run();
  EXPECT_TRUE(subscriber_.messages().empty());
}

TEST_F(other_nodes, that_are_removed_leave_a_smaller_listing) {
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  cluster_->report("api-service", "n2", "/user/x");
  env_.run();
  (void)subscriber_.take();
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/true);
  cluster_->report("n2", reach::gone);
  env_.run();
  ASSERT_EQ(subscriber_.messages().size(), 1U);
  EXPECT_EQ(paths_of(std::get<listing<api_message>>(subscriber_.messages()[0]).all_refs), paths{"/user/api"});
}

TEST_F(other_nodes, with_large_batches_do_not_delay_other_requests) {
  constexpr int key_count = 10'000;
  const auto make_update = [](bool vanished) {
    store_update out;
    for (int i = 0; i < key_count; ++i) {
      out.registrations.changes.push_back({gossip::shared_text{fmt::format("k{}", i)},
                                  gossip::make_origin("n2", 1),
                                  {gossip::shared_text{"/user/x"}, /*incarnation=*/5, gossip::shared_text{"test.api"}},
                                  vanished});
    }
    return out;
  };
  const service_key<api_message> last_key{fmt::format("k{}", key_count - 1)};
  probe<listing<api_message>> asker{env_.system};
  cluster_->report(make_update(/*vanished=*/false));
  receptionist_.tell(find{last_key, asker.ref()});
  env_.run();
  EXPECT_EQ(receptionist_.lookup(last_key).all_refs.size(), 1U);
  // When a node leaves the cluster, the receptionist hides all of that node's registrations at once. This test avoids
  // that shortcut: n2 stays and keeps one registration, so its other registrations must be removed one by one.
  cluster_->report("k-stays", "n2", "/user/x");
  cluster_->report(make_update(/*vanished=*/true));
  receptionist_.tell(find{last_key, asker.ref()});
  env_.run();
  EXPECT_TRUE(receptionist_.lookup(last_key).all_refs.empty());
  ASSERT_EQ(asker.messages().size(), 2U);
  EXPECT_EQ(asker.messages()[0].all_refs.size(), 0U) << "the find must not wait until all rows are added";
  EXPECT_EQ(asker.messages()[1].all_refs.size(), 1U) << "the find must not wait until all rows are removed";
}

TEST_F(other_nodes, that_give_a_key_another_type_are_left_out_counted_and_logged_once) {
  probe<listing<api_message>> asker{env_.system};
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/false, "test.other");
  cluster_->report("api-service", "n2", "/user/y", /*vanished=*/false, "test.other");
  cluster_->report("api-service", "n3", "/user/z");
  for (int i = 0; i < 3; ++i) receptionist_.tell(find{api_key, asker.ref()});
  env_.run();
  ASSERT_EQ(asker.messages().size(), 3U);
  EXPECT_EQ(paths_of(asker.messages()[0].all_refs), paths{"n3/user/z"});
  cluster_->report("api-service", "n3", "/user/w");
  env_.run();
  EXPECT_EQ(current_listing().refs.size(), 2U);
  EXPECT_EQ(env_.log.values("service_type_differs", "registered"), paths{"test.other"});
  EXPECT_EQ(env_.log.values("service_type_differs", "asked_for"), paths{"test.api"});
  EXPECT_EQ(env_.log.values("service_type_differs", "first_left_out"), paths{"n2/user/x#5"});
  EXPECT_EQ(receptionist_.counters().mismatched_types, 1U);
  EXPECT_EQ(paths_of(receptionist_.lookup(service_key<other_message>{"api-service"}).refs),
            (paths{"n2/user/x", "n2/user/y"}));
}

TEST_F(other_nodes, whose_only_registration_has_another_type_are_counted_without_a_lookup) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/false, "test.other");
  env_.run();
  EXPECT_EQ(receptionist_.counters().mismatched_types, 1U);
  EXPECT_EQ(env_.log.values("service_type_differs", "first_left_out"), paths{"n2/user/x#5"});
}

TEST_F(other_nodes, that_register_another_type_cause_no_typed_listing) {
  probe<any_listing> all_types{env_.system};
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  receptionist_.tell(subscribe{any_key{"api-service"}, all_types.ref()});
  // Returns the number of new listings for the typed subscriber, and for the subscriber to all types.
  const auto take_counts = [&] {
    env_.run();
    return std::pair{subscriber_.take().size(), all_types.take().size()};
  };
  using counts = std::pair<std::size_t, std::size_t>;
  EXPECT_EQ(take_counts(), counts(1, 1));
  const service_key<other_message> other_key{"api-service"};
  const auto other_type_actor = env_.system.spawn<other_message>("odd", [](const other_message&) {});
  receptionist_.tell(register_{other_key, other_type_actor});
  EXPECT_EQ(take_counts(), counts(0, 1)) << "the key's first registration has another type";
  EXPECT_EQ(receptionist_.counters().mismatched_types, 1U) << "counted although no listing is sent";
  EXPECT_EQ(env_.log.values("service_type_differs", "first_left_out").size(), 1U);
  EXPECT_EQ(receptionist_.counters().listings_told, 3U);
  receptionist_.tell(register_{api_key, api_.ref()});
  EXPECT_EQ(take_counts(), counts(1, 1));
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/false, "test.other");
  EXPECT_EQ(take_counts(), counts(0, 1)) << "a remote registration of another type";
  cluster_->report("n2", reach::unreachable);
  EXPECT_EQ(take_counts(), counts(0, 1)) << "an actor of another type becomes unreachable";
  cluster_->report("api-service", "n3", "/user/y");
  EXPECT_EQ(take_counts(), counts(1, 1));
  cluster_->report("n3", reach::unreachable);
  EXPECT_EQ(take_counts(), counts(1, 1)) << "an actor of the subscribed type becomes unreachable";
  receptionist_.tell(deregister{api_key, other_type_actor});
  receptionist_.tell(deregister{api_key, api_.ref()});
  EXPECT_EQ(take_counts(), counts(1, 1));
  cluster_->report("api-service", "n3", "/user/y", /*vanished=*/true);
  EXPECT_EQ(take_counts(), counts(1, 1)) << "the last registration of the subscribed type is removed";
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/true, "test.other");
  EXPECT_EQ(take_counts(), counts(0, 1)) << "the key's last registration is removed";
  EXPECT_EQ(receptionist_.counters().mismatched_types, 1U);
}

// A listing builds its refs on first access. The subscriber never accesses them, so each change should be cheap.
TEST_F(other_nodes, that_mix_types_under_a_key_with_many_actors_do_not_make_unread_listings_expensive) {
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  store_update update;
  for (int i = 0; i < 20'000; ++i) {
    update.registrations.changes.push_back(
        {gossip::shared_text{"api-service"},
         gossip::make_origin("n2", 1),
         {gossip::shared_text{fmt::format("/user/{}", i)}, /*incarnation=*/5, gossip::shared_text{"test.api"}},
         /*vanished=*/false});
  }
  cluster_->report(std::move(update));
  env_.run();
  const auto measure_changes = [&] {
    const std::clock_t start_time = std::clock();  // the CPU time of this process
    for (int i = 0; i < 100; ++i) {
      cluster_->report("api-service", "n3", "/user/x", /*vanished=*/i % 2 == 1);
      env_.run();
    }
    EXPECT_EQ(subscriber_.take().size(), 100U);
    return std::clock() - start_time;
  };
  (void)subscriber_.take();
  const auto one_type_cost = measure_changes();
  cluster_->report("api-service", "n1", "/user/odd", /*vanished=*/false, "test.other");
  env_.run();
  (void)subscriber_.take();
  EXPECT_EQ(env_.log.values("service_type_differs", "first_left_out"), paths{"n1/user/odd#5"});
  const auto two_types_cost = measure_changes();
  EXPECT_LT(two_types_cost, 20 * one_type_cost + CLOCKS_PER_SEC / 100) << "unread listings must not build refs";
  EXPECT_EQ(current_listing().refs.size(), 20'000U);
}

TEST_F(other_nodes, have_their_actors_left_out_if_the_message_type_has_no_name) {
  cluster_->report("unnamed", "n2", "/user/x", /*vanished=*/false, /*type=*/"");
  const auto local = env_.system.spawn<unnamed_message>("u", [](const unnamed_message&) {});
  const service_key<unnamed_message> key{"unnamed"};
  receptionist_.tell(register_{key, local});
  env_.run();
  EXPECT_EQ(paths_of(receptionist_.lookup(key).refs), paths{"/user/u"}) << "within one process a type needs no name";
  EXPECT_EQ(env_.log.values("service_stays_on_this_node", "key"), paths{"unnamed"});
}

TEST_F(other_nodes, never_receive_a_registration_over_the_limit) {
  probe<outcome> answers{env_.system};
  cluster_->refuses_add = true;
  receptionist_.tell(register_{api_key, api_.ref(), answers.ref()});
  env_.run();
  ASSERT_EQ(answers.messages().size(), 1U);
  const auto& refused = std::get<register_refused>(answers.messages()[0]);
  EXPECT_EQ(refused.reason, refusal::over_bound);
  EXPECT_EQ(refused.sentence, "too many registrations");
  EXPECT_TRUE(current_listing().refs.empty());
  EXPECT_TRUE(cluster_->log.empty());
}

TEST_F(other_nodes, cause_an_accepted_registration_to_be_withdrawn_if_it_exceeds_a_limit_of_the_cluster) {
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  (void)subscriber_.take();
  const gossip::entry entry{gossip::shared_text{"/user/api"}, api_.ref().address().incarnation.value(),
                            gossip::shared_text{api_message::message_name}};
  cluster_->report({.refused = {{{api_key.text(), entry}, "the cluster has too many registrations"}}});
  env_.run();
  EXPECT_EQ(subscriber_.messages().size(), 1U);
  EXPECT_TRUE(current_listing().refs.empty());
  EXPECT_EQ(env_.log.values("registration_withdrawn", "cause"), paths{"the cluster has too many registrations"});
  EXPECT_EQ(receptionist_.counters().refused, 1U);
}

TEST_F(other_nodes, a_directory_commit_that_throws_does_not_stop_the_receptionist_or_lose_a_registration) {
  probe<outcome> answers{env_.system};
  cluster_->fails_commit = true;
  receptionist_.tell(register_{api_key, api_.ref(), answers.ref()});
  env_.run();
  EXPECT_EQ(answers.messages().size(), 1U);
  EXPECT_EQ(current_listing().refs.size(), 1U);
  EXPECT_EQ(receptionist_.counters().failures, 1U);
  EXPECT_EQ(env_.log.values("receptionist_failed", "cause"), paths{"simulated failure"});
  EXPECT_FALSE(receptionist_.ref().is_stopped());
}

TEST_F(other_nodes, cannot_be_sent_a_message_without_a_route) {
  cluster_->report("api-service", "n2", "/user/x");
  env_.run();
  // A `remote_route` carries messages to other nodes. This test's actor system has none.
  current_listing().refs[0].tell(api_message{1});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unreachable), 1U);
}

TEST_F(other_nodes, are_ignored_after_the_receptionist_has_stopped) {
  EXPECT_TRUE(cluster_->is_attached());
  env_.system.stop(receptionist_.ref());
  env_.run();
  EXPECT_FALSE(cluster_->is_attached());
}

/// Sends random requests and runs the actors in a random order. The receptionist must not fail or lose a registration,
/// and each subscriber's last listing must equal the result of `lookup`.
RC_GTEST_PROP(receptionist_in_any_order_of_turns, loses_nothing, (std::uint64_t seed)) {
  test_system env{"test", seed};
  prng random{seed};
  const auto cluster = std::make_shared<fake_store>();
  const auto receptionist = start(env.system, cluster, options{}.max_subscribers_per_key(2).max_subscribers_total(3));
  env.run();
  std::vector<std::unique_ptr<probe<api_message>>> actors;
  std::vector<bool> is_registered;
  std::vector<std::unique_ptr<probe<subscriber_message>>> subscribers;
  for (int i = 0; i < 4; ++i) {
    actors.push_back(std::make_unique<probe<api_message>>(env.system, spawn_options{.name = "a" + std::to_string(i)}));
    is_registered.push_back(false);
    subscribers.push_back(std::make_unique<probe<subscriber_message>>(env.system));
  }
  bool has_remote = false;
  for (int step = 0; step < 200; ++step) {
    const auto i = static_cast<std::size_t>(random.below(4));
    switch (random.below(8)) {
      case 0:
        receptionist.tell(register_{api_key, actors[i]->ref()});
        is_registered[i] = true;
        break;
      case 1:
        receptionist.tell(deregister{api_key, actors[i]->ref()});
        is_registered[i] = false;
        break;
      case 2: receptionist.tell(subscribe{api_key, subscribers[i]->ref()}); break;
      case 3: receptionist.tell(unsubscribe{api_key, subscribers[i]->ref()}); break;
      case 4: receptionist.tell(find{api_key, subscribers[i]->ref()}); break;
      case 5:
        has_remote = random.chance(1, 2);
        cluster->report("api-service", "n2", "/user/x", /*vanished=*/!has_remote);
        break;
      case 6: receptionist.tell(register_{api_key, actor_ref<api_message>{}}); break;
      default:
        for (auto turns = random.below(4); turns > 0; --turns) (void)env.executor->step();
    }
  }
  env.run();
  paths expected;
  if (has_remote) expected.emplace_back("n2/user/x");
  for (std::size_t i = 0; i < 4; ++i) {
    if (is_registered[i]) expected.push_back("/user/a" + std::to_string(i));
  }
  RC_ASSERT(paths_of(receptionist.lookup(api_key).refs) == expected);
  RC_ASSERT(receptionist.counters().failures == 0U);
  // After one more change, each actor that is still subscribed must receive the current listing.
  for (const auto& subscriber : subscribers) (void)subscriber->take();
  cluster->report("api-service", "n3", "/user/y");
  env.run();
  std::size_t subscribed = 0;
  for (const auto& subscriber : subscribers) {
    RC_ASSERT(subscriber->messages().size() <= 1U);
    subscribed += subscriber->messages().size();
    for (const auto& received : subscriber->messages()) {
      RC_ASSERT(std::get<listing<api_message>>(received).refs == receptionist.lookup(api_key).refs);
    }
  }
  RC_ASSERT(subscribed <= 2U);
}

TEST_F(other_nodes, cause_a_listing_if_an_actor_is_replaced_by_one_that_differs_only_in_its_node) {
  // With two types under the key, the receptionist compares the rows to see whether the typed listing has changed.
  cluster_->report("api-service", "n4", "/user/y", /*vanished=*/false, other_message::message_name);
  cluster_->report("api-service", "n2", "/user/x");
  receptionist_.tell(subscribe{api_key, subscriber_.ref()});
  env_.run();
  (void)subscriber_.take();
  cluster_->report("api-service", "n2", "/user/x", /*vanished=*/true);
  cluster_->report("api-service", "n3", "/user/x");
  env_.run();
  EXPECT_EQ(paths_of(current_listing().refs), paths{"n3/user/x"});
  const auto listings = subscriber_.take();
  ASSERT_EQ(listings.size(), 1U);
  EXPECT_EQ(paths_of(std::get<listing<api_message>>(listings[0]).refs), paths{"n3/user/x"});
}

TEST(a_directory, that_throws_a_non_standard_exception_is_logged_and_loses_no_registration) {
  struct throwing_directory final : registration_store {
    [[nodiscard]] gossip::node_id self() const override { return gossip::node_id{"test"}; }
    [[nodiscard]] bool is_shared() const noexcept override { return true; }
    void attach(std::function<void(store_update)>) override {}
    void detach() override {}
    [[nodiscard]] result<void> add(const gossip::shared_text&, const gossip::entry&) override { return {}; }
    void remove(const gossip::shared_text&, const gossip::entry&) override {}
    void commit() override { throw 1; }
  };
  test_system env;
  const handle started = start(env.system, std::make_shared<throwing_directory>());
  const probe<api_message> api{env.system, {.name = "api"}};
  started.tell(register_{api_key, api.ref()});
  env.run();
  EXPECT_EQ(env.log.values("receptionist_failed", "cause"), paths{"an exception that is not a std::exception"});
  EXPECT_EQ(paths_of(started.lookup(api_key).refs), paths{"/user/api"});
}

TEST_F(other_nodes, get_an_early_message_after_the_codec_of_a_broadcast_has_thrown_to_its_sender) {
  struct syncing_target final : early_messages::target {
    explicit syncing_target(any_ref only)
        : target{any_key{"early"}, actor_kernel::type_of<api_message>}, receiver{std::move(only)} {}
    [[nodiscard]] bool is_syncing() const override { return true; }
    [[nodiscard]] std::vector<any_ref> receivers() const override { return {receiver}; }
    void publish_unrouted() const override { ADD_FAILURE() << "no message is a dead letter"; }
    any_ref receiver;
  };
  early_messages& early = receptionist_.early();
  const auto fail_to_encode = [](const any_ref&) -> bool { throw std::runtime_error{"bad message"}; };
  EXPECT_THROW(early.send_to_all(std::make_unique<syncing_target>(api_.ref()), fail_to_encode), std::runtime_error);
  early.keep_for_one(
      std::make_unique<syncing_target>(api_.ref()), [to = api_.ref()] { to.tell(api_message{}); },
      early_messages::if_none::waits);
  env_.advance(early_messages::wait_max);
  EXPECT_EQ(api_.messages().size(), 1U);
}

}  // namespace
}  // namespace muster::receptionist::testing
