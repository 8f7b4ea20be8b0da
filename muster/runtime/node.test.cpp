#include "muster/runtime/node.hpp"

#include <gmock/gmock.h>

#include <csignal>
#include <set>
#include <thread>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/os/clock.hpp"
#include "muster/runtime/programs.test.hpp"

using number_or_text = std::variant<std::int16_t, std::string>;
template <>
inline constexpr std::string_view muster::message_name<number_or_text> = "test.node.number_or_text";

namespace muster::cluster::testing {
namespace {

struct quote {
  static constexpr std::string_view message_name = "test.node.quote";
  using reply = int;
};
const muster::cluster_key<quote> offered_quotes{"offered"};
const muster::cluster_key<quote> missing_quotes{"missing"};

TEST(a_node, is_not_frozen_by_more_blocking_asks_than_it_has_threads) {
  constexpr int askers = 300;
  const muster::node server{{}, {.log = nullptr}};
  const muster::node client{{.seeds = {server.address()}}, {.threads = 2, .log = nullptr}};
  server.offer(offered_quotes, {.coroutines_max = askers}, [](auto& self, quote) -> awaitable<int> {
    auto work = self.sleep(3s);  // until all threads are blocked
    co_await work;
    co_return 1;
  });
  for (const auto& key : {offered_quotes, missing_quotes}) {
    std::atomic<int> ended{0};
    for (int i = 0; i < askers; ++i) {
      client.spawn<int>("", [&](int) { (void)client.service(key).ask(quote{}, 4s).get(), ++ended; }).tell(0);
    }
    ASSERT_TRUE(eventually([&] { return ended == askers; }, 2 * generous_timeout));
  }
}

TEST(a_node, returns_from_run_when_an_actor_shuts_its_system_down) {
  muster::node node{{.holds_readiness = true}};
  auto status = std::async(std::launch::async, [&] { return node.run(); });
  EXPECT_TRUE(eventually([&] { return node.cluster()->why_not_ready().empty(); }));
  EXPECT_THROW(muster::node{}.run(), refused) << "only one node can wait for the signals";
  node.spawn<int>("", [](auto& self, int) { self.system().begin_shutdown(); }).tell(0);
  EXPECT_EQ(status.wait_for(generous_timeout), std::future_status::ready);
  node.stop();
  EXPECT_EQ(status.get(), 0);
}

struct download {
  static constexpr std::string_view message_name = "test.node.download";
  using reply = std::string;
  std::size_t reply_bytes{0};
  std::string padding{};
};

TEST(a_node, names_the_limit_and_its_owner_when_a_request_or_an_answer_is_too_large) {
  constexpr std::size_t large_bytes = 5'000'000;
  constexpr auto forever = std::chrono::seconds::max();
  const muster::node roomy{{.properties = {{"cluster.frame-bytes-max", "8388608"}}}, {.log = nullptr}};
  const muster::node strict{{.name = "strict", .seeds = {roomy.address()}}, {.log = nullptr}};
  for (const auto& [server, caller] : {std::pair{&roomy, &strict}, std::pair{&strict, &roomy}}) {
    const muster::cluster_key<download> key{server->name()};
    server->offer(key, [](const download& request) { return std::string(request.reply_bytes, 'x'); });
    ASSERT_TRUE(caller->service(key).ask(download{}, forever).get());
    for (const download& request : {download{large_bytes}, download{0, std::string(large_bytes, 'x')}}) {
      const auto answer = caller->service(key).ask(request, generous_timeout).get();
      ASSERT_FALSE(answer);
      EXPECT_EQ(answer.error().code, errc::limit_exceeded);
      EXPECT_TRUE(answer.error().message.ends_with("cluster.frame-bytes-max of the node 'strict'")) << answer.error();
      EXPECT_EQ(is_safe_to_repeat(answer.error()), request.reply_bytes == 0);
    }
  }
  EXPECT_TRUE(strict.system().shutdown(forever));
}

TEST(a_node, takes_the_options_of_its_receptionist_from_code_and_from_properties) {
  const muster::node node{{.properties = {{"cluster.receptionist.max-subscribers-total", "9"}}},
                          {.receptionist = receptionist::options{}.max_subscribers_per_key(7)}};
  EXPECT_EQ(node.receptionist().settings().max_subscribers_per_key, 7U);
  EXPECT_EQ(node.receptionist().settings().max_subscribers_total, 9U);
}

TEST(a_node, reaches_another_nodes_actor_under_the_key_of_a_named_variant) {
  const muster::cluster_key<number_or_text> key{"either"};
  std::atomic<int> count{0};
  const muster::node server{{}, {.log = nullptr}};
  server.offer(key, [&](const number_or_text&) { ++count; });
  muster::node client{{.seeds = {server.address()}}, {.log = nullptr}};
  client.service(key).tell(std::string{"text"});
  EXPECT_TRUE(client.finish());
  EXPECT_TRUE(eventually([&] { return count == 1; }));
}

TEST(a_node, does_not_finish_successfully_with_undelivered_messages) {
  muster::node job{{}, {.log = nullptr, .shutdown_timeout = 2s}};
  job.service(missing_quotes).tell({});
  const auto outcome = job.finish();
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().message, "not all messages were delivered (dead letters: 1 unreachable)");
}

TEST(a_node, does_not_always_send_its_first_request_to_the_same_instance) {
  const muster::node server{{}, {.log = nullptr}};
  for (const int answer : {1, 2}) server.offer(offered_quotes, [answer](quote) { return answer; });
  std::set<int> first_answers;
  for (int i = 0; i < 40 && first_answers.size() < 2; ++i) {
    const muster::node client{{.seeds = {server.address()}}, {.log = nullptr}};
    ASSERT_TRUE(eventually([&] { return client.service(offered_quotes).routees().view().size() == 2; }));
    first_answers.insert(client.service(offered_quotes).ask(quote{}).get().value());
  }
  EXPECT_EQ(first_answers.size(), 2U);
}

TEST(a_node, takes_its_threads_its_log_and_its_time_to_stop) {
  tests::event_recorder log;
  muster::node node{{}, {.threads = 3, .log = &log, .shutdown_timeout = 100ms}};
  EXPECT_EQ(dynamic_cast<os::actor_pool&>(node.system().kernel()->executor()).threads(), 3U);
  const auto slow = node.spawn<quote>("slow", [](auto& self, quote) -> awaitable<int> {
    auto work = self.sleep(1h);
    co_await work;
    co_return 1;
  });
  slow.tell({});
  const auto start = os::now();
  node.stop();
  (void)node.run();
  EXPECT_LT(os::now() - start, 8s);
  EXPECT_TRUE(log.wait_for("cluster_joined", "muster"));
}

TEST(a_node, can_leave_a_programs_own_options_alone) {
  const std::array words{"shop", "--port", "80", "--name=till", "-v", "--mode=fast", "file"};
  const muster::node node{words.size(), words.data(), {}, {.leaves_unknown_options = true}};
  EXPECT_EQ(node.name(), "till");
  EXPECT_THAT(node.arguments(), ::testing::ElementsAre("--port", "80", "-v", "--mode=fast", "file"));
}

TEST(a_node, on_loopback_says_why_it_cannot_join_a_seed_of_another_machine) {
  actor_system system{"shop", {.runs_on = make_pool()}};
  EXPECT_THAT(try_join(system, {.seeds = {"192.0.2.1:4070"}}).error().message, ::testing::HasSubstr("set --listen"));
}

TEST(a_node, accepts_both_names_of_the_limit_on_subscriptions) {
  for (const char* name :
       {"cluster.receptionist.max-subscriptions-total", "cluster.receptionist.max-subscribers-total"}) {
    const muster::node node{{.properties = {{name, "7"}}}};
    EXPECT_EQ(node.receptionist().settings().max_subscribers_total, 7U);
  }
}

TEST(a_node, runs_its_last_steps_while_it_is_not_ready_but_can_still_ask) {
  const muster::node server{{}, {.log = nullptr}};
  server.offer(offered_quotes, [](quote) { return 7; });
  muster::node node{{.seeds = {server.address()}}, {.log = nullptr}};
  std::vector<std::string> notes;
  node.before_leaving(
      [&] { notes.push_back(std::to_string(node.service(offered_quotes).ask(quote{}, 1min).get().value())); });
  node.before_leaving([&] { throw std::runtime_error{"cannot drain"}; });
  node.before_leaving([&] { node.before_leaving([&] { notes.emplace_back(node.cluster()->why_not_ready()); }); });
  ASSERT_TRUE(eventually([&] { return node.cluster()->why_not_ready().empty(); }));
  node.stop();
  EXPECT_EQ(node.run(), 1);
  EXPECT_THAT(notes, ::testing::ElementsAre("its program is shutting down", "7"));
  EXPECT_TRUE(node.system().has_stopped());
}

TEST(a_node, can_leave_the_signals_to_its_program) {
  muster::node node{{.holds_readiness = true}, {.handles_signals = false}};
  auto status = std::async(std::launch::async, [&] { return node.run(); });
  EXPECT_TRUE(eventually([&] { return node.cluster()->why_not_ready().empty(); }));
  EXPECT_EQ(std::signal(SIGTERM, SIG_DFL), SIG_DFL);
  node.stop();
  EXPECT_EQ(status.get(), 0);
}

TEST(a_node, names_the_actor_whose_answer_to_another_node_its_shutdown_gives_up) {
  struct keeper : actor_of<quote> {
    awaitable<int> receive(context& self, quote) { return kept.emplace_back(self).get_awaitable(); }
    std::vector<promise<int>> kept;
  };
  tests::event_recorder log;
  muster::node server{{}, {.log = &log, .shutdown_timeout = 2s}};
  const muster::node client{{.seeds = {server.address()}}, {.log = nullptr}};
  server.offer(offered_quotes, server.spawn<keeper>("keeper"));
  auto answer = client.service(offered_quotes).ask(quote{}, 1h);
  ASSERT_TRUE(eventually([&] { return !server.system().kernel()->owed_answers.empty(); }));
  (void)server.finish();
  EXPECT_TRUE(log.wait_for("answers_given_up", "actors=/user/keeper count=1"));
  EXPECT_FALSE(answer.get());
}

TEST(a_node, cancels_blocking_work_and_takes_promises_from_other_threads) {
  const muster::node node{{}, {.log = nullptr}};
  std::atomic<int> ended{0};
  const auto worker = node.spawn<quote>({.coroutines_max = 20}, [&](auto& self, quote) -> awaitable<int> {
    promise<int> done{self};
    auto answer = done.get_awaitable();
    auto wait = self.run_blocking(
        [](promise<int> own, const std::stop_token& stop) {
          std::promise<void> stopped;
          const std::stop_callback on_stop{stop, [&] { stopped.set_value(); }};
          stopped.get_future().wait();
          own.set_value(1);
        },
        std::move(done), self.get_stop_token());
    co_await answer;
    co_return ended += *answer;
  });
  for (int i = 0; i < 20; ++i) (void)node.system().ask(worker, quote{}, 2s);
  EXPECT_TRUE(eventually([&] { return ended == 20; }));
}

TEST(a_misplaced_setting, is_not_ignored_silently_but_those_of_the_program_are) {
  const config::property_map misplaced{{"clustr.seeds", "a:1"},          {"clutser.name", "shop"},
                                       {"IceSLL.CAs", "ca.pem"},         {"muster.cluster.keep-majority", "true"},
                                       {"akka.cluster.seed-nodes", "a"}, {"muster.seeds", "a:1"},
                                       {"muster.log.level", "info"}};
  config::property_map properties{
      {"database.host", "a"}, {"kafka.cluster.name", "a"},  {"clusters.name", "a"}, {"clutter.level", "1"},
      {"Muster.Ice", "0"},    {"Muster.Log.Level", "info"}, {"Nice.Level", "1"},    {"listen", "a:1"}};
  properties.insert(misplaced.begin(), misplaced.end());
  tests::event_recorder log;
  {
    const muster::node node{{.properties = properties}, {.log = &log}};
  }
  EXPECT_TRUE(log.wait_for("property_ignored", "key=clustr.seeds probably_meant=cluster.seeds"));
  for (const auto& [key, value] : properties) {
    const auto names_key = [start = "property_ignored key=" + key + " "](const auto& line) {
      return line.starts_with(start);
    };
    EXPECT_EQ(std::ranges::any_of(log.lines(), names_key), misplaced.contains(key)) << key;
  }
}

TEST(a_key_in_the_wrong_case, is_not_ignored_silently) {
  tests::event_recorder log;
  const muster::node node{{.properties = {{"Cluster.seeds", "127.0.0.1:1"}}}, {.log = &log}};
  EXPECT_TRUE(log.wait_for("property_in_wrong_case", "key=Cluster.seeds"));
}

}  // namespace
}  // namespace muster::cluster::testing
