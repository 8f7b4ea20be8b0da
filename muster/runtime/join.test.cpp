#include "muster/runtime/join.hpp"

#include <atomic>
#include <cstdint>
#include <fstream>
#include <future>
#include <mutex>
#include <set>

#include "muster/cluster/core/node_core.hpp"
#include "muster/os/pool/turn_schedule.hpp"
#include "muster/runtime/programs.test.hpp"
#include "tests/support/certificate_authority.hpp"
#include "tests/support/scratch_directory.hpp"

namespace muster::cluster::testing {
namespace {

struct order {
  static constexpr std::string_view message_name = "test.order";
  std::string product;
  actor_ref<std::string> answer_to;
};

const service_key<order> order_key{"orders"};

/// Records texts. Any thread may use it.
class text_recorder {
 public:
  void write(std::string text) {
    const std::lock_guard lock{mutex_};
    texts_.push_back(std::move(text));
  }
  [[nodiscard]] std::vector<std::string> texts() const {
    const std::lock_guard lock{mutex_};
    return texts_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::string> texts_;
};

actor_ref<std::string> spawn_recorder(actor_system& system, text_recorder& recorder) {
  return system.spawn<std::string>("", [&recorder](std::string text) { recorder.write(std::move(text)); });
}

actor_ref<order> spawn_kitchen(actor_system& system, const std::string& name) {
  return system.spawn<order>(
      name, [name](const order& request) { request.answer_to.tell(request.product + " from " + name); });
}

/// Records when a watched actor stops.
class stop_watcher : public actor<std::variant<actor_ref<order>, terminated>> {
 public:
  explicit stop_watcher(text_recorder* recorder) : recorder_{recorder} {}
  void receive(context& self, std::variant<actor_ref<order>, terminated> message) override {
    if (const auto* target = std::get_if<actor_ref<order>>(&message)) {
      self.watch(*target);
      recorder_->write("watching");
    } else {
      recorder_->write(std::get<terminated>(message).ref.path());
    }
  }

 private:
  text_recorder* const recorder_;
};

/// The number of SWIM probes that `prober` has started, minus those that have failed.
std::uint64_t successful_probes(const program& prober) {
  membership::counters probe_counters;
  prober.node->inspect([&](const node_core& core) { probe_counters = core.membership_status().counters; }).get();
  return probe_counters.probes - probe_counters.probes_failed;
}

TEST(join, two_programs_become_one_cluster_whose_actors_find_and_tell_each_other) {
  program a{"a"};
  program b{"b", {.seeds = {a.node->address()}}};
  ASSERT_TRUE(are_one_cluster(a, b));

  const auto kitchen = spawn_kitchen(*a.system, "kitchen");
  a.services->tell(receptionist::register_{order_key, kitchen});
  ASSERT_TRUE(eventually([&] { return b.services->lookup(order_key).refs.size() == 1; }));
  const auto remote_kitchen = b.services->lookup(order_key).refs[0];
  EXPECT_TRUE(remote_kitchen.is_remote());

  text_recorder answers;
  const auto answer_to = spawn_recorder(*b.system, answers);
  constexpr std::size_t order_count = 200;
  for (std::size_t i = 0; i < order_count; ++i) remote_kitchen.tell({std::to_string(i), answer_to});
  ASSERT_TRUE(eventually([&] { return answers.texts().size() == order_count; }));
  for (std::size_t i = 0; i < order_count; ++i) EXPECT_EQ(answers.texts()[i], fmt::format("{} from kitchen", i));

  a.services->tell(receptionist::deregister{order_key, kitchen});
  EXPECT_TRUE(eventually([&] { return b.services->lookup(order_key).refs.empty(); }));
}

TEST(join, three_programs_that_start_together_with_the_same_seeds_become_one_cluster) {
  std::vector<std::string> seeds;
  for (int i = 0; i < 3; ++i) seeds.push_back(fmt::format("tcp -h 127.0.0.1 -p {}", free_port()));
  const auto start = [&](const std::string& name, std::size_t index) {
    return std::make_unique<program>(name, join_options{.listen = seeds[index], .seeds = seeds});
  };
  const auto a = start("a", 0);
  const auto b = start("b", 1);
  const auto c = start("c", 2);
  EXPECT_TRUE(are_one_cluster(*a, *b, *c));
}

TEST(join, a_seed_may_be_a_host_name_that_resolves_to_the_node_itself) {
  const std::string seed = fmt::format("tcp -h localhost -p {}", free_port());
  const std::string listen = "tcp -h 127.0.0.1" + seed.substr(seed.find(" -p"));
  const program a{"a", {.listen = listen, .seeds = {seed}}};
  const program b{"b", {.seeds = {seed}}};
  EXPECT_TRUE(are_one_cluster(a, b));
}

TEST(join, a_seed_that_has_not_started_yet_is_tried_again) {
  const std::string late_seed = fmt::format("tcp -h 127.0.0.1 -p {}", free_port());
  const program b{"b", {.seeds = {late_seed, "tcp -h nowhere.invalid -p 4070"}}};
  EXPECT_TRUE(b.log.wait_for("seed_not_found", "nowhere.invalid"));
  EXPECT_TRUE(b.log.wait_for("node_not_reached", late_seed));
  EXPECT_EQ(b.node->members()->phase, phase::joining);
  const program a{"a", {.listen = late_seed}};
  EXPECT_TRUE(are_one_cluster(a, b));
}

TEST(join, reads_seeds_from_a_file_and_from_properties) {
  const program a{"a"};
  const tests::scratch_directory scratch;
  const auto file = scratch.path() / "seeds";
  std::ofstream{file} << "# our seeds\n\n  " << a.node->address() << "   # the first\n";
  const program b{"b", {.seeds_file = file.string()}};
  ASSERT_TRUE(are_one_cluster(a, b));
  const program c{"c", {.properties = {{"cluster.seeds", "tcp -h 127.0.0.1 -p 1, " + b.node->address()}}}};
  EXPECT_TRUE(are_one_cluster(a, b, c));
}

TEST(join, a_watcher_is_notified_once_when_a_remote_actor_or_its_node_stops) {
  program a{"a"};
  auto b = std::make_unique<program>("b", join_options{.seeds = {a.node->address()}});
  ASSERT_TRUE(are_one_cluster(a, *b));
  const auto first = spawn_kitchen(*b->system, "first");
  const auto second = spawn_kitchen(*b->system, "second");
  b->services->tell(receptionist::register_{order_key, first});
  b->services->tell(receptionist::register_{order_key, second});
  ASSERT_TRUE(eventually([&] { return a.services->lookup(order_key).refs.size() == 2; }));

  text_recorder watcher_log;
  const auto watcher = a.system->spawn<stop_watcher>("", &watcher_log);
  for (const auto& service : a.services->lookup(order_key).refs) watcher.tell(service);
  ASSERT_TRUE(eventually([&] { return watcher_log.texts().size() == 2; }));
  b->system->stop(first);
  ASSERT_TRUE(eventually([&] { return watcher_log.texts().size() == 3; }));
  EXPECT_EQ(watcher_log.texts().back(), "/user/first");
  b.reset();
  ASSERT_TRUE(eventually([&] { return watcher_log.texts().size() == 4; }));
  EXPECT_EQ(watcher_log.texts().back(), "/user/second");
  EXPECT_TRUE(eventually([&] { return a.services->lookup(order_key).all_refs.empty(); }));
}

TEST(join, a_node_that_leaves_is_removed_immediately) {
  const program a{"a"};
  program b{"b", {.seeds = {a.node->address()}}};
  const program c{"c", {.seeds = {a.node->address()}}};
  ASSERT_TRUE(are_one_cluster(a, b, c));
  std::atomic<bool> has_left{false};
  b.node->leave([&] { has_left = true; });
  EXPECT_TRUE(eventually([&] { return has_left.load(); }, 5s));
  EXPECT_TRUE(eventually([&] { return a.member_count() == 2 && c.member_count() == 2; }, 5s));
  EXPECT_EQ(b.node->members()->phase, phase::ended);
}

TEST(join, a_node_that_has_left_joins_again_and_its_registered_actor_gets_messages) {
  std::atomic<bool> has_left{false};
  text_recorder answers;
  const program a{"a"};
  const join_options settings{
      .name = "b", .listen = fmt::format("tcp -h 127.0.0.1 -p {}", free_port()), .seeds = {a.node->address()}};
  const program b{"b", settings};
  ASSERT_TRUE(are_one_cluster(a, b));
  b.services->tell(receptionist::register_{order_key, spawn_kitchen(*b.system, "kitchen")});
  ASSERT_TRUE(eventually([&] { return a.services->lookup(order_key).refs.size() == 1; }));

  b.node->leave([&] { has_left = true; });
  ASSERT_TRUE(eventually([&] { return has_left.load(); }));
  ASSERT_TRUE(eventually([&] { return a.member_count() == 1 && a.services->lookup(order_key).all_refs.empty(); }));

  const auto second_join = try_join(*b.system, settings);
  ASSERT_TRUE(second_join) << second_join.error().message;
  ASSERT_TRUE(are_one_cluster(a, b));
  ASSERT_TRUE(eventually([&] { return a.services->lookup(order_key).refs.size() == 1; }))
      << "the node must restore the registration that it withdrew";
  a.services->lookup(order_key).refs[0].tell({"soup", spawn_recorder(*a.system, answers)});
  ASSERT_TRUE(eventually([&] { return !answers.texts().empty(); }));
  EXPECT_EQ(answers.texts().front(), "soup from kitchen");
}

TEST(join, a_node_answers_probes_while_user_actors_block_all_threads_that_they_may_have) {
  // With these settings a silent node becomes unreachable within 1.7 s. The test lasts longer than that: it waits for
  // `probe_count` probes, which take at least 2 s.
  join_options settings{.probe_interval = 20ms};
  settings.more.membership.probe_timeout = 100ms;
  settings.more.membership.suspicion_time = 1s;
  constexpr std::uint64_t probe_count = 100;
  // User actors may use the one thread of b's pool, plus the extra threads that the pool adds while actors block.
  constexpr std::size_t user_threads = 1 + os::turn_schedule::detached_max;
  std::atomic<bool> was_unreachable{false};
  std::atomic<std::size_t> blocked_count{0};
  const program a{"a", settings};
  settings.seeds = {a.node->address()};
  const program b{"b", settings, os::actor_pool::make({.threads = 1}).value()};
  ASSERT_TRUE(are_one_cluster(a, b));
  a.node->subscribe(a.system->spawn<member_news>("listener", [&](const member_news& update) {
    for (const auto& change : update.events) {
      if (change.kind == member_event_kind::unreachable) was_unreachable = true;
    }
  }));

  std::promise<void> release;  // Destroying this promise unblocks the actors. That happens before `b` is destroyed.
  const auto block = [&blocked_count, released = release.get_future().share()](int) {
    ++blocked_count;
    released.wait();
  };
  for (std::size_t i = 0; i < user_threads + 20; ++i) b.system->spawn<int>("", block).tell(1);
  ASSERT_TRUE(eventually([&] { return blocked_count == user_threads; }));

  const std::uint64_t probes_target = successful_probes(a) + probe_count;
  EXPECT_TRUE(eventually([&] { return was_unreachable || successful_probes(a) >= probes_target; }));
  EXPECT_FALSE(was_unreachable.load());
  EXPECT_TRUE(a.can_reach("b"));
  EXPECT_EQ(blocked_count.load(), user_threads) << "the pool must have no thread left for the other user actors";
}

TEST(join, a_program_that_ends_is_removed_immediately) {
  const program a{"a"};
  auto b = std::make_unique<program>("b", join_options{.seeds = {a.node->address()}});
  ASSERT_TRUE(are_one_cluster(a, *b));
  b.reset();
  EXPECT_TRUE(eventually([&] { return a.member_count() == 1; }, 5s));
}

TEST(join, a_program_that_ends_is_removed_even_if_an_actor_is_busy) {
  const program a{"a"};
  auto b = std::make_unique<program>("b", join_options{.seeds = {a.node->address()}});
  ASSERT_TRUE(are_one_cluster(a, *b));
  std::promise<void> started;
  std::promise<void> release;
  b->system
      ->spawn<int>("busy",
                   [&](int) {
                     started.set_value();
                     release.get_future().wait();
                   })
      .tell(1);
  started.get_future().wait();
  const auto shutdown_result = b->system->shutdown(2s);
  EXPECT_TRUE(eventually([&] { return a.member_count() == 1; }, 5s));
  release.set_value();
  ASSERT_FALSE(shutdown_result);
  EXPECT_EQ(shutdown_result.error().message,
            "in the actor system 'shop', 1 of the actors did not stop within 2000 ms: /user/busy");
}

TEST(join, a_restarted_node_at_the_same_address_replaces_the_old_member) {
  const program a{"a"};
  const std::string address = fmt::format("tcp -h 127.0.0.1 -p {}", free_port());
  auto b = std::make_unique<program>("b", join_options{.listen = address, .seeds = {a.node->address()}});
  ASSERT_TRUE(are_one_cluster(a, *b));
  const auto old_node = b->node->self();
  b.reset();
  b = std::make_unique<program>("b", join_options{.listen = address, .seeds = {a.node->address()}});
  ASSERT_TRUE(are_one_cluster(a, *b));
  EXPECT_GT(b->node->self().incarnation, old_node.incarnation);
  EXPECT_TRUE(eventually([&] { return a.node->members()->find(b->node->self()) != nullptr; }));
}

TEST(join, works_over_tls_and_checks_the_names_in_the_certificates) {
  tests::certificate_authority authority{"ours"};
  const auto tls_options = [&](const std::string& name, std::vector<std::string> seeds = {}) {
    return join_options{
        .listen = "ssl -h 127.0.0.1", .seeds = std::move(seeds), .properties = authority.issue("/O=Test/CN=" + name)};
  };
  program a{"a", tls_options("a")};
  program b{"b", tls_options("b", {a.node->address()})};
  ASSERT_TRUE(are_one_cluster(a, b));
  const auto kitchen = spawn_kitchen(*a.system, "kitchen");
  a.services->tell(receptionist::register_{order_key, kitchen});
  ASSERT_TRUE(eventually([&] { return b.services->lookup(order_key).refs.size() == 1; }));
  text_recorder answers;
  b.services->lookup(order_key).refs[0].tell({"soup", spawn_recorder(*b.system, answers)});
  EXPECT_TRUE(eventually([&] { return !answers.texts().empty(); }));

  // This node calls itself c, but its certificate names b.
  const program intruder{"c", tls_options("b", {a.node->address()})};
  EXPECT_TRUE(a.log.wait_for("impersonated", "it claimed to be 'c'"));
  EXPECT_EQ(a.member_count(), 2U);
}

TEST(join, a_node_of_another_cluster_is_refused_and_logs_both_names) {
  const program a{"a"};
  const program b{"b", {.cluster = "stall", .seeds = {a.node->address()}}};
  EXPECT_TRUE(b.log.wait_for("refused_to_let_join", "'shop'", "'stall'"));
  EXPECT_EQ(a.member_count(), 1U);
}

TEST(join, takes_addresses_as_host_and_port) {
  const std::string address = fmt::format("127.0.0.1:{}", free_port());
  const program a{"a", {.listen = address}};
  const program b{"b", {.properties = {{"cluster.seeds", address}}}};
  EXPECT_TRUE(are_one_cluster(a, b));
}

TEST(join, without_ice_refuses_by_name_what_would_have_no_effect) {
  actor_system system{"shop", {.runs_on = make_pool()}};
  const auto expect_refused = [&](join_options settings, std::string_view start) {
    const auto joined = try_join(system, std::move(settings));
    ASSERT_FALSE(joined) << start;
    EXPECT_TRUE(joined.error().message.starts_with(start)) << joined.error().message;
  };
  expect_refused({.seeds = {"ws -h 127.0.0.1 -p 1"}}, "the seed 'ws -h 127.0.0.1 -p 1' needs Ice");
  expect_refused({.properties = {{"Ice.SOCKSProxyHost", "localhost"}}}, "the property Ice.SOCKSProxyHost needs Ice");
  expect_refused({.listen = "tcp -h 127.0.0.1", .properties = {{"IceSSL.CAs", "ca.pem"}}},
                 "IceSSL.CAs is set, but the node would listen without TLS");
}

TEST(join, fails_if_the_system_is_already_a_node) {
  const program a{"a"};
  const auto second_join = try_join(*a.system, join_options{.name = "again"});
  ASSERT_FALSE(second_join);
  EXPECT_EQ(second_join.error().code, errc::already_exists);
  EXPECT_EQ(a.system->node().name, "a");
}

TEST(join, a_failed_attempt_leaves_the_system_as_it_was) {
  const program a{"a"};
  actor_system system{"shop", {.runs_on = make_pool()}};
  const auto failed_join = try_join(system, {.listen = a.node->address()});
  ASSERT_FALSE(failed_join);
  EXPECT_EQ(failed_join.error().code, errc::already_exists);
  EXPECT_THROW((void)join(system, {.listen = "udp -p 1"}), muster::refused);
  const auto joined = try_join(system, {.seeds = {a.node->address()}});
  ASSERT_TRUE(joined) << joined.error().message;
  EXPECT_TRUE(eventually([&] { return a.member_count() == 2; }));
}

TEST(join, generates_distinct_node_names_if_none_are_given) {
  actor_system first_system{"shop", {.runs_on = make_pool()}};
  actor_system second_system{"shop", {.runs_on = make_pool()}};
  const auto a = join(first_system);
  const auto b = join(second_system, {.seeds = {a->address()}});
  EXPECT_TRUE(eventually([&] { return a->members()->members.size() == 2 && b->members()->members.size() == 2; }));
  EXPECT_NE(a->self().name, b->self().name);
}

}  // namespace
}  // namespace muster::cluster::testing
