#include <gtest/gtest.h>

#include <functional>
#include <future>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include <fmt/ranges.h>

#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/receptionist/test_receptionist.hpp"
#include "tests/support/sanitized.hpp"

namespace muster::receptionist::testing {
namespace {

using namespace std::chrono_literals;

class registering : public ::testing::Test {
 protected:
  test_system env_;
  handle receptionist_{start(env_.system, nullptr)};
  probe<api_message> api_{env_.system, {.name = "api"}};
  probe<outcome> answers_{env_.system};

  [[nodiscard]] register_refused take_refusal() {
    env_.run();
    const auto answers = answers_.take();
    EXPECT_EQ(answers.size(), 1U);
    return answers.empty() ? register_refused{} : std::get<register_refused>(answers.front());
  }
  [[nodiscard]] paths find_paths() {
    probe<listing<api_message>> asker{env_.system};
    receptionist_.tell(find{api_key, asker.ref()});
    env_.run();
    EXPECT_EQ(asker.messages().size(), 1U);
    return paths_of(asker.messages().at(0).refs);
  }
};

TEST_F(registering, is_handled_by_a_receptionist_at_a_well_known_path) {
  env_.run();
  EXPECT_EQ(receptionist_.ref().path(), "/system/cluster/receptionist");
  EXPECT_EQ(env_.system.find("/system/cluster/receptionist"), receptionist_.ref());
}

TEST_F(registering, is_acknowledged_when_both_find_and_lookup_show_the_actor) {
  receptionist_.tell(register_{api_key, api_.ref(), answers_.ref()});
  env_.run();
  ASSERT_EQ(answers_.messages().size(), 1U);
  const auto& answer = std::get<registered>(answers_.messages()[0]);
  EXPECT_EQ(answer.key, api_key);
  EXPECT_EQ(answer.ref, api_.ref());
  EXPECT_EQ(find_paths(), paths{"/user/api"});
  EXPECT_EQ(paths_of(receptionist_.lookup(api_key).refs), paths{"/user/api"});
  EXPECT_EQ(receptionist_.counters().registered, 1U);
}

TEST_F(registering, is_not_acknowledged_before_lookup_shows_the_actor) {
  std::size_t listed_count = 0;
  const auto asker = env_.system.spawn<registered>(
      "asker", [&](const registered&) { listed_count = receptionist_.lookup(api_key).refs.size(); });
  receptionist_.tell(register_{api_key, api_.ref(), asker});
  env_.run();
  EXPECT_EQ(listed_count, 1U);
}

using acknowledgement = std::variant<registered, deregistered>;

/// A recipient that calls `on_tell` inside each `tell`, so that a test sees the state at the moment an acknowledgement
/// is sent. A real actor would run too late for that, only after the receptionist has returned. The class derives from
/// `stopped_target` only to inherit the remaining virtual functions of `endpoint`.
class callback_target final : public actor_kernel::stopped_target {
 public:
  callback_target(const actor_system& owner, std::function<void()> on_tell)
      : stopped_target{owner.kernel(), {owner.node(), "/user/looking", actor_incarnation{1'000'000}}},
        on_tell_{std::move(on_tell)} {}

  template <typename A>
  static actor_kernel::tell_outcome accept(actor_kernel::ref_target& to, A&&, actor_kernel::send_mode) {
    static_cast<callback_target&>(to).on_tell_();
    return actor_kernel::tell_outcome::accepted;
  }
  [[nodiscard]] actor_kernel::erased_acceptor find_acceptor(
      const actor_kernel::message_type& type) const noexcept override {
    return actor_kernel::select_acceptor<acknowledgement, callback_target>(type);
  }

 private:
  const std::function<void()> on_tell_;
};

TEST(an_acknowledgement, is_sent_only_after_the_change_is_committed_and_published) {
  const auto executor = std::make_shared<muster::testing::manual_executor>();
  const auto cluster = std::make_shared<fake_store>();
  actor_system system{"test", {.runs_on = executor}};
  const auto receptionist = start(system, cluster);
  const auto api = system.spawn<api_message>("api", [](const api_message&) {});
  executor->run();
  std::vector<std::string> observations;
  const auto observe = [&] {
    const auto listed_count = receptionist.lookup(api_key).refs.size();
    observations.push_back(fmt::format("{}, and {} in the lookup", fmt::join(cluster->log, ", "), listed_count));
  };
  const auto reply_to = actor_kernel::refs::typed<acknowledgement>(
      actor_kernel::ref_target_ptr{new callback_target{system, observe}}, &callback_target::accept<acknowledgement>);
  receptionist.tell(register_{api_key, api, reply_to});
  executor->run();
  EXPECT_EQ(observations, std::vector<std::string>{"add api-service /user/api, commit, and 1 in the lookup"});
  observations.clear();
  cluster->log.clear();
  receptionist.tell(deregister{api_key, api, reply_to});
  executor->run();
  EXPECT_EQ(observations, std::vector<std::string>{"remove api-service /user/api, commit, and 0 in the lookup"});
}

TEST_F(registering, works_with_an_ask_from_outside_any_actor) {
  auto answer = env_.system.ask<outcome>(
      receptionist_.ref(),
      [&](auto reply_to) {
        return register_{api_key, api_.ref(), reply_to};
      },
      1s);
  env_.run();
  EXPECT_TRUE(std::holds_alternative<registered>(*answer.get()));
}

TEST_F(registering, without_a_reply_to_is_silent) {
  receptionist_.tell(register_{api_key, api_.ref()});
  env_.run();
  EXPECT_EQ(find_paths(), paths{"/user/api"});
  EXPECT_EQ(env_.system.dead_letters().count(), 0U);
}

TEST_F(registering, is_visible_to_a_find_that_is_queued_directly_behind_it) {
  probe<listing<api_message>> asker{env_.system};
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(find{api_key, asker.ref()});
  receptionist_.tell(deregister{api_key, api_.ref()});
  receptionist_.tell(find{api_key, asker.ref()});
  env_.run();
  ASSERT_EQ(asker.messages().size(), 2U);
  EXPECT_EQ(paths_of(asker.messages()[0].refs), paths{"/user/api"});
  EXPECT_TRUE(asker.messages()[1].refs.empty());
}

TEST_F(registering, twice_is_acknowledged_and_sends_no_new_listing) {
  probe<listing<api_message>> subscriber{env_.system};
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(subscribe{api_key, subscriber.ref()});
  env_.run();
  EXPECT_EQ(subscriber.take().size(), 1U);
  receptionist_.tell(register_{api_key, api_.ref(), answers_.ref()});
  env_.run();
  EXPECT_TRUE(subscriber.messages().empty());
  EXPECT_EQ(answers_.messages().size(), 1U);
}

TEST_F(registering, allows_many_actors_per_key_and_many_keys_per_actor) {
  const service_key<api_message> other{"other"};
  probe<api_message> second{env_.system, {.name = "second"}};
  for (const auto& key : {api_key, other}) {
    receptionist_.tell(register_{key, api_.ref()});
    receptionist_.tell(register_{key, second.ref()});
  }
  env_.run();
  EXPECT_EQ(paths_of(receptionist_.lookup(api_key).refs), (paths{"/user/api", "/user/second"}));
  EXPECT_EQ(paths_of(receptionist_.lookup(other).refs), (paths{"/user/api", "/user/second"}));
}

TEST_F(registering, accepts_an_actor_whose_message_type_is_a_variant_that_includes_the_type_of_the_key) {
  using variant_message = std::variant<int, api_message>;
  probe<variant_message> actor{env_.system, {.name = "wide"}};
  receptionist_.tell(register_{api_key, actor.ref()});
  env_.run();
  const auto listing = receptionist_.lookup(api_key);
  ASSERT_EQ(listing.refs.size(), 1U);
  listing.refs[0].tell(api_message{7});
  env_.run();
  ASSERT_EQ(actor.messages().size(), 1U);
  EXPECT_EQ(std::get<api_message>(actor.messages()[0]).number, 7);
}

TEST_F(registering, ends_by_deregister_while_the_actor_lives_on) {
  probe<deregistered> answers{env_.system};
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(deregister{api_key, api_.ref(), answers.ref()});
  env_.run();
  EXPECT_TRUE(receptionist_.lookup(api_key).all_refs.empty());
  EXPECT_FALSE(api_.ref().is_stopped());
  ASSERT_EQ(answers.messages().size(), 1U);
  EXPECT_EQ(answers.messages()[0].ref, api_.ref());
  receptionist_.tell(register_{api_key, api_.ref()});
  env_.run();
  EXPECT_EQ(find_paths(), paths{"/user/api"}) << "a deregistered actor can register again";
}

TEST_F(registering, deregister_of_an_absent_registration_does_nothing_and_is_acknowledged) {
  probe<deregistered> answers{env_.system};
  receptionist_.tell(deregister{api_key, api_.ref(), answers.ref()});
  receptionist_.tell(deregister{any_key{}, any_ref{}, answers.ref()});
  env_.run();
  EXPECT_EQ(answers.messages().size(), 2U);
  EXPECT_EQ(receptionist_.counters().deregistered, 0U);
}

TEST_F(registering, refuses_a_null_ref) {
  receptionist_.tell(register_{api_key, actor_ref<api_message>{}, answers_.ref()});
  const auto answer = take_refusal();
  EXPECT_EQ(answer.reason, refusal::null_ref);
  EXPECT_EQ(answer.key, api_key);
  EXPECT_EQ(answer.sentence, "a null ref cannot be registered under 'api-service'");
}

TEST_F(registering, refuses_an_actor_that_has_stopped) {
  env_.system.stop(api_.ref());
  env_.run();
  receptionist_.tell(register_{api_key, api_.ref(), answers_.ref()});
  const auto answer = take_refusal();
  EXPECT_EQ(answer.reason, refusal::stopped);
  EXPECT_NE(answer.sentence.find("test/user/api#"), std::string::npos) << answer.sentence;
}

TEST_F(registering, refuses_an_actor_of_another_system_or_node) {
  test_system other{"elsewhere"};
  probe<api_message> foreign{other.system, {.name = "there"}};
  receptionist_.tell(register_{api_key, foreign.ref(), answers_.ref()});
  EXPECT_EQ(take_refusal().reason, refusal::remote);
  const auto remote = muster::message::remote_ref_of<api_message>(
      env_.system.kernel(), {{"far", node_incarnation{1}}, "/user/x", actor_incarnation{9}});
  receptionist_.tell(register_{api_key, remote, answers_.ref()});
  EXPECT_EQ(take_refusal().reason, refusal::remote);
  EXPECT_TRUE(find_paths().empty());
}

TEST_F(registering, refuses_a_key_whose_id_is_empty_or_too_long) {
  receptionist_.tell(register_{service_key<api_message>{""}, api_.ref(), answers_.ref()});
  EXPECT_EQ(take_refusal().reason, refusal::invalid_key);
  receptionist_.tell(register_{service_key<api_message>{std::string(5000, 'k')}, api_.ref(), answers_.ref()});
  const auto answer = take_refusal();
  EXPECT_EQ(answer.reason, refusal::over_bound);
  EXPECT_FALSE(answer.sentence.empty());
  EXPECT_EQ(receptionist_.counters().refused, 2U);
}

TEST_F(registering, that_is_refused_without_a_reply_to_is_a_dead_letter_and_counted) {
  probe<dead_letter> dead_letter_probe{env_.system};
  env_.system.dead_letters().subscribe(dead_letter_probe.ref());
  receptionist_.tell(register_{api_key, actor_ref<api_message>{}});
  env_.run();
  ASSERT_EQ(dead_letter_probe.messages().size(), 1U);
  EXPECT_EQ(dead_letter_probe.messages()[0].reason, dead_letter_reason::unhandled);
  EXPECT_EQ(dead_letter_probe.messages()[0].to, receptionist_.ref());
  EXPECT_EQ(env_.log.values("registration_refused", "reason"), paths{"null_ref"});
  EXPECT_EQ(receptionist_.counters().refused, 1U);
}

TEST_F(registering, logs_a_refusal_and_makes_it_a_dead_letter_if_reply_to_cannot_receive_refusals) {
  probe<registered> success_only{env_.system};
  receptionist_.tell(register_{api_key, actor_ref<api_message>{}, success_only.ref()});
  env_.run();
  EXPECT_EQ(env_.log.values("registration_refused", "reason"), std::vector<std::string>{"null_ref"});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::unhandled), 1U);
}

TEST_F(registering, by_default_keeps_a_stopped_actor_listed_and_messages_to_that_actor_become_dead_letters) {
  receptionist_.tell(register_{api_key, api_.ref()});
  env_.system.stop(api_.ref());
  env_.run();
  const auto listing = receptionist_.lookup(api_key);
  ASSERT_EQ(listing.refs.size(), 1U);
  EXPECT_EQ(listing.refs[0], api_.ref());
  listing.refs[0].tell(api_message{});
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::stopped), 1U);
}

TEST_F(registering, lets_a_watcher_of_a_stopped_actor_get_terminated) {
  receptionist_.tell(register_{api_key, api_.ref()});
  env_.run();
  env_.system.stop(api_.ref());
  env_.run();
  using news = std::variant<listing<api_message>, terminated>;
  int terminated_count = 0;
  const auto watcher = env_.system.spawn<news>("watcher", [&](actor_context<news>& self, const news& received) {
    if (const auto* found = std::get_if<listing<api_message>>(&received)) {
      for (const auto& ref : found->refs) self.watch(ref);
    } else {
      ++terminated_count;
    }
  });
  receptionist_.tell(find{api_key, watcher});
  env_.run();
  EXPECT_EQ(terminated_count, 1);
}

TEST_F(registering, while_alive_ends_with_the_actor) {
  probe<listing<api_message>> subscriber{env_.system};
  receptionist_.tell(register_{api_key, api_.ref()}.while_alive());
  receptionist_.tell(register_{service_key<api_message>{"other"}, api_.ref()}.while_alive());
  receptionist_.tell(subscribe{api_key, subscriber.ref()});
  env_.run();
  EXPECT_EQ(paths_of(subscriber.take().at(0).refs), paths{"/user/api"});
  env_.system.stop(api_.ref());
  env_.run();
  ASSERT_EQ(subscriber.messages().size(), 1U);
  EXPECT_TRUE(subscriber.messages()[0].all_refs.empty());
  EXPECT_TRUE(receptionist_.lookup(service_key<api_message>{"other"}).all_refs.empty());
}

TEST_F(registering, again_after_deregister_does_not_inherit_while_alive_from_the_first_registration) {
  probe<api_message> unwatched{env_.system};
  probe<api_message> deregistered_actor{env_.system};
  for (const auto& ref : {api_.ref(), deregistered_actor.ref()}) {
    receptionist_.tell(register_{api_key, ref}.while_alive());
    receptionist_.tell(deregister{api_key, ref});
  }
  receptionist_.tell(register_{api_key, api_.ref()});
  env_.run();
  env_.system.stop(api_.ref());
  env_.run();
  EXPECT_EQ(find_paths(), paths{"/user/api"});
  // `turns_to_stop` stops an actor and counts how often the executor then runs any actor. If the receptionist still
  // watched the deregistered actor, it would run too, and the count would be higher than for `unwatched`.
  EXPECT_EQ(turns_to_stop(env_, deregistered_actor.ref()), turns_to_stop(env_, unwatched.ref()));
}

TEST_F(registering, again_with_while_alive_ties_the_registration_to_the_actor) {
  receptionist_.tell(register_{api_key, api_.ref()});
  receptionist_.tell(register_{api_key, api_.ref()}.while_alive());
  env_.run();
  env_.system.stop(api_.ref());
  env_.run();
  EXPECT_TRUE(find_paths().empty());
}

TEST_F(registering, works_for_a_new_actor_that_has_the_name_of_a_stopped_one) {
  receptionist_.tell(register_{api_key, api_.ref()}.while_alive());
  env_.run();
  env_.system.stop(api_.ref());
  env_.run();
  probe<api_message> next{env_.system, {.name = "api"}};
  receptionist_.tell(register_{api_key, next.ref()}.while_alive());
  env_.run();
  const auto listing = receptionist_.lookup(api_key);
  ASSERT_EQ(listing.refs.size(), 1U);
  EXPECT_EQ(listing.refs[0], next.ref());
  EXPECT_NE(listing.refs[0], api_.ref());
}

TEST(the_watch_registered_option, ends_a_registration_when_its_actor_stops) {
  test_system env;
  const auto receptionist = start(env.system, nullptr, options{}.watch_registered(true));
  probe<api_message> api{env.system};
  receptionist.tell(register_{api_key, api.ref()});
  env.run();
  EXPECT_EQ(receptionist.lookup(api_key).refs.size(), 1U);
  env.system.stop(api.ref());
  env.run();
  EXPECT_TRUE(receptionist.lookup(api_key).all_refs.empty());
}

TEST_F(registering, 100000_actors_under_one_key_causes_few_listings) {
  constexpr std::size_t count = tests::sanitized ? 10'000 : 100'000;
  probe<listing<api_message>> subscriber{env_.system};
  receptionist_.tell(subscribe{api_key, subscriber.ref()});
  env_.run();
  EXPECT_EQ(subscriber.take().size(), 1U);
  std::vector<actor_ref<api_message>> actors;
  for (std::size_t i = 0; i < count; ++i) {
    actors.push_back(env_.system.spawn<api_message>("", [](const api_message&) {}));
    env_.run();
  }
  for (const auto& ref : actors) receptionist_.tell(register_{api_key, ref});
  env_.run();
  const auto listings = subscriber.take();
  ASSERT_FALSE(listings.empty());
  EXPECT_LE(listings.size(), 100U) << "changes are batched, and queued listings are replaced";
  EXPECT_EQ(listings.back().refs.size(), count);
  EXPECT_EQ(receptionist_.counters().registered, count);
}

// --- starting ---

TEST(starting_a_receptionist, twice_returns_the_same_receptionist) {
  test_system env;
  const auto first = start(env.system, nullptr);
  const auto second = start(env.system, nullptr);
  EXPECT_EQ(first, second);
  probe<api_message> api{env.system};
  first.tell(register_{api_key, api.ref()});
  env.run();
  EXPECT_EQ(second.lookup(api_key).refs.size(), 1U);
}

TEST(starting_a_receptionist, again_with_other_limits_does_not_ignore_them_silently) {
  test_system env;
  for (const options& same : {options{}.max_subscribers_per_key(7), options{}.max_subscribers_per_key(7), options{}}) {
    start(env.system, nullptr, same);
  }
  start(env.system, nullptr, options{}.max_subscribers_per_key(8));
  env.run();
  EXPECT_EQ(env.log.values("receptionist_options_ignored", "why").size(), 1U);
}

TEST(starting_a_receptionist, in_two_systems_gives_two_different_receptionists) {
  test_system first{"one"};
  test_system second{"other"};
  EXPECT_NE(start(first.system, nullptr), start(second.system, nullptr));
}

TEST(starting_a_receptionist, without_a_cluster_and_then_with_one_fails_and_explains_why) {
  test_system env;
  const auto first = start(env.system, nullptr);
  const auto second = try_start(env.system, std::make_shared<fake_store>());
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, errc::conflict);
  EXPECT_EQ(second.error().message,
            "the receptionist of 'test' was started for this node alone and cannot join a cluster now: start it with "
            "the cluster first");
  EXPECT_THROW(start(env.system, std::make_shared<fake_store>()), muster::refused);
}

TEST(starting_a_receptionist, again_with_the_same_cluster_or_with_none_returns_the_first_receptionist) {
  test_system env;
  const auto cluster = std::make_shared<fake_store>();
  const auto first = start(env.system, cluster);
  EXPECT_EQ(start(env.system, cluster), first);
  EXPECT_EQ(start(env.system, nullptr), first);
  EXPECT_FALSE(try_start(env.system, std::make_shared<fake_store>()));
}

TEST(starting_a_receptionist, with_invalid_options_fails_and_starts_no_actor) {
  test_system env;
  const auto started = try_start(env.system, nullptr, options{}.max_subscribers_total(0));
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, errc::invalid_argument);
  EXPECT_FALSE(env.system.find("/system/cluster/receptionist"));
  EXPECT_TRUE(try_start(env.system, nullptr));
}

TEST(starting_a_receptionist, after_it_was_stopped_gives_a_new_one) {
  test_system env;
  const auto first = start(env.system, nullptr);
  env.run();
  env.system.stop(first.ref());
  env.run();
  const auto second = start(env.system, nullptr);
  EXPECT_NE(first, second);
  EXPECT_FALSE(second.ref().is_stopped());
}

TEST(starting_a_receptionist, keeps_nothing_of_a_system_that_has_ended) {
  std::weak_ptr<actor_kernel::kernel_state> weak_kernel;
  {
    test_system env;
    weak_kernel = env.system.kernel();
    const auto receptionist = start(env.system, nullptr);
    probe<listing<api_message>> subscriber{env.system};
    receptionist.tell(subscribe{api_key, subscriber.ref()});
    receptionist.tell(register_{api_key, env.system.spawn<api_message>("a", [](const api_message&) {})});
    env.run();
    EXPECT_EQ(subscriber.messages().size(), 1U);
  }
  EXPECT_TRUE(weak_kernel.expired());
}

TEST_F(registering, is_not_counted_as_a_listing_but_the_answer_to_a_find_is) {
  receptionist_.tell(register_{api_key, api_.ref()});
  EXPECT_EQ(find_paths(), paths{"/user/api"});
  EXPECT_EQ(receptionist_.counters().listings_told, 1U);
}

}  // namespace
}  // namespace muster::receptionist::testing
