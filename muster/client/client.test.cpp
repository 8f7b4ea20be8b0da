#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <atomic>
#include <future>
#include <optional>
#include <set>

#include "muster/client/agent_link.hpp"
#include "muster/client/background.hpp"
#include "muster/client/consul_json.hpp"
#include "muster/client/discovery.hpp"
#include "muster/client/fake_agent.test.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/clock.hpp"

namespace muster::client {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

bool shows(const service_watch& watch, std::size_t count, bool is_stale = false) {
  return tests::eventually([&] {
    const auto view = watch.lookup();
    return view->instances.size() == count && view->is_stale == is_stale;
  });
}

TEST(a_list_that_acls_filter, is_not_empty_without_a_word) {
  fake_agent server;
  server.list({}, "X-Consul-Default-Acl-Policy: deny\r\n");
  const auto anonymous = server.client().follow("web");
  EXPECT_TRUE(server.log.wait_for("service_list_filtered", "service=web", "without a token"));
  const auto weak = server.client("secret").follow("db");
  server.list({1}, "X-Consul-Results-Filtered-By-ACLs: true\r\n");
  EXPECT_TRUE(server.log.wait_for("service_list_filtered", "service=db", "no permission to read"));
}

// NOLINTBEGIN(concurrency-mt-unsafe): the test has one thread
TEST(the_variables_of_consul, are_not_ignored_silently) {
  tests::event_recorder log;
  const std::vector<std::string> names{"CONSUL_HTTP_ADDR", "CONSUL_HTTP_TOKEN"};
  for (const auto& name : names) ::setenv(name.c_str(), "secret", /*replace=*/1);
  const agent with_defaults{{.log = &log}};
  const agent with_its_own{{"127.0.0.1:1", "own", "", &log}};
  for (const auto& name : names) ::unsetenv(name.c_str());
  EXPECT_THAT(log.lines(), ::testing::ElementsAre(HasSubstr(names[0]), HasSubstr(names[1])));
  EXPECT_THAT(log.lines(), ::testing::Each(::testing::Not(HasSubstr("secret"))));
}
// NOLINTEND(concurrency-mt-unsafe)

TEST(a_watch_of_the_nearest, keeps_the_order_of_the_agent) {
  fake_agent server;
  server.list({2, 1});
  EXPECT_EQ(server.client().follow("web").await_answer(30s)->instances.at(0).port, 1);
  EXPECT_EQ(server.count("near"), 0);
  EXPECT_EQ(server.client().follow("web", {}, {.nearest_first = true}).await_answer(30s)->instances.at(0).port, 2);
  EXPECT_TRUE(server.gets("&near=_agent"));
}

TEST(the_ports_of_consul, have_names_and_a_default) {
  const auto read = read_instances(R"([{"Service":{"Address":"a","Ports":[{"Name":"grpc","Port":90},
      {"Name":"http","Port":80,"Default":true}]}}])")
                        .value()
                        .at(0);
  EXPECT_EQ(read.port, 80);
  EXPECT_EQ(ports_of(read), (named_ports{{"grpc", 90}, {"http", 80}}));
}

TEST(a_huge_answer, is_an_error_and_does_not_use_up_the_memory) {
  std::string zeros = "0,";
  while (zeros.size() < 30'000'000) zeros += zeros;
  EXPECT_EQ(read_instances("[" + zeros + "0]").error().code, errc::limit_exceeded);
}

TEST(an_offer, is_registered_renewed_and_deregistered_with_the_token) {
  fake_agent server;
  {
    const auto listed = server.client("secret").offer({.name = "web", .port = 80, .id = "a/1", .tags = {"v2"}}, 1s);
    EXPECT_TRUE(listed.status(30s));
    EXPECT_TRUE(server.gets("PUT /v1/agent/check/pass/service%3Aa%2F1 ", 2));
    EXPECT_EQ(server.count(R"("ID":"a/1","Name":"web","Address":"","Port":80,"Tags":["v2"])"), 1);
    EXPECT_EQ(server.count("/deregister/"), 0);
  }
  EXPECT_EQ(server.count("PUT /v1/agent/service/deregister/a%2F1 "), 1);
  EXPECT_EQ(server.count("X-Consul-Token: secret\r\n"), server.count(" HTTP/1.1\r\n"));
}

TEST(an_offer, is_registered_again_when_its_renewal_is_refused) {
  fake_agent server;
  server.refuse("/check/pass/");
  const auto listed = server.client().offer({.name = "web", .port = 80}, 1s);
  EXPECT_TRUE(server.gets("/service/register ", 2));
}

TEST(an_offer, that_is_refused_says_why_once_and_keeps_trying) {
  fake_agent server;
  server.refuse("PUT");
  const auto listed = server.client().offer({.name = "web", .port = 80});
  ASSERT_TRUE(server.gets("/service/register ", 4));
  EXPECT_THAT(listed.status().error().message, HasSubstr("answers 403"));
  EXPECT_THAT(server.log.lines(), ::testing::ElementsAre(HasSubstr("set MUSTER_TOKEN to an authorized token")));
  server.refuse("nothing");
  EXPECT_TRUE(listed.status(30s));
}

TEST(an_offer, is_not_deregistered_by_the_handle_that_it_replaces) {
  fake_agent server;
  auto listed = server.client().offer({.name = "web", .port = 80, .tags = {"old"}});
  listed = server.client().offer({.name = "web", .port = 80, .tags = {"new"}});
  EXPECT_TRUE(listed.status(duration::max()));
  EXPECT_EQ(server.count(R"(["new"])"), 1);
  EXPECT_EQ(server.count("/deregister/"), 0);
}

TEST(an_offer, does_not_replace_one_with_another_address) {
  fake_agent server;
  const auto first = server.client().offer({.name = "web", .port = 80, .address = "10.0.0.5"});
  const auto second = server.client().offer({.name = "web", .port = 80, .address = "10.0.0.6"});
  EXPECT_TRUE(server.gets(R"("ID":"web-10.0.0.5-80")") && server.gets(R"("ID":"web-10.0.0.6-80")"));
}

TEST(offers, do_not_each_wait_for_an_agent_that_hangs) {
  fake_agent server;
  const auto services = server.client();
  std::vector<registration> listed;
  for (std::uint16_t port = 1; port <= 5; ++port) {
    ASSERT_TRUE(listed.emplace_back(services.offer({.name = "web", .port = port}, 1h)).status(30s));
  }
  server.hang(true);
  listed.clear();
  EXPECT_EQ(server.count(" HTTP/1.1\r\n"), 5 + 1);
}

TEST(the_child_of_a_fork, neither_hangs_nor_believes_that_it_is_listed) {
  fake_agent server;
  auto listed = server.client().offer({.name = "web", .port = 80});
  auto watch = server.client().follow("web");
  ASSERT_TRUE(listed.status(30s) && shows(watch, 0) && server.gets("&index="));
  const pid_t child = ::fork();
  if (child == 0) {
    const bool knows = !listed.status() && watch.lookup()->is_stale;
    listed = {};
    watch = {};
    ::_exit(knows ? 0 : 1);
  }
  int status = -1;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_EQ(server.count("/deregister/"), 0);
}

TEST(the_client, refuses_bad_input_at_once) {
  const agent services{{.address = "127.0.0.1:1"}};
  EXPECT_THROW((void)services.offer({.name = "web"}), refused);
  EXPECT_THROW((void)services.offer({.name = "", .port = 80}), refused);
  EXPECT_THROW((void)services.offer({.name = "web", .port = 80}, 10ms), refused);
  EXPECT_THROW((void)services.follow("a\nb"), refused);
  for (const char* address : {"ftp://host/", "http://user:secret@host", "host:0", "host:port", "http://"}) {
    EXPECT_THROW(agent{{.address = address}}, refused) << address;
  }
  EXPECT_THROW((agent{{.address = "host", .token = "a\r\nb"}}), refused);
  EXPECT_THROW((agent{{.address = "https://host", .ca_file = "/no/such/file"}}), refused);
  EXPECT_EQ(find_agent({.address = "[::1]"}, "")->url, "http://[::1]:8500");
}

TEST(a_watch, keeps_its_last_list_while_the_agent_fails_or_knows_nothing) {
  fake_agent server;
  server.list({82, 81});
  const auto watch = server.client().follow("web");
  EXPECT_EQ(watch.await_answer(30s)->instances.at(0),
            (service_instance{.port = 81, .address = "10.0.0.1", .id = "i81"}));
  server.answer_reads({.body = "<html>"});
  EXPECT_TRUE(shows(watch, 2, /*is_stale=*/true));
  EXPECT_TRUE(server.log.wait_for("service_list_stale", "not a list of instances"));
  server.list({81});
  EXPECT_TRUE(shows(watch, 1));
  server.list({}, "X-Muster-Stale: true\r\n");
  EXPECT_TRUE(shows(watch, 1, /*is_stale=*/true));
  EXPECT_TRUE(server.gets("wait=1s&passing&index="));
  server.list({});
  EXPECT_TRUE(shows(watch, 0));
}

TEST(a_watch, does_not_spin_at_a_server_that_never_blocks) {
  fake_agent server;
  server.answer_reads({.has_index = false});
  const auto began = os::now();
  const auto watch = server.client().follow("web");
  ASSERT_TRUE(server.gets("GET", 14));
  EXPECT_GE(os::now() - began, 400ms);
}

TEST(a_watch, answers_lookups_while_its_callback_blocks_and_survives_an_exception) {
  fake_agent server;
  server.list({81});
  std::promise<void> may_go_on;
  const auto watch = server.client().follow("web", [gate = may_go_on.get_future().share()](const service_view&) {
    gate.wait();
    throw std::runtime_error{"oops"};
  });
  EXPECT_TRUE(shows(watch, 1));
  server.list({81, 82});
  may_go_on.set_value();
  EXPECT_TRUE(shows(watch, 2));
  EXPECT_TRUE(server.log.wait_for("service_callback_failed", "oops"));
}

TEST(a_watch, may_be_ended_by_its_own_callback) {
  fake_agent server;
  auto sentinel = std::make_shared<int>();
  const std::weak_ptr<int> callback_lives = sentinel;
  std::promise<service_watch> handed_over;
  const auto future = std::make_shared<std::future<service_watch>>(handed_over.get_future());
  handed_over.set_value(server.client().follow(
      "web", [future, sentinel = std::move(sentinel)](const service_view&) { (void)future->get(); }));
  EXPECT_TRUE(tests::eventually([&] { return callback_lives.expired(); }));
}

TEST(a_watch, wakes_its_service_only_until_it_has_an_instance) {
  fake_agent server;
  const auto watch = server.client().follow("web", {}, {.wakes = true});
  ASSERT_TRUE(server.gets("&index=1 "));
  server.list({});
  ASSERT_TRUE(server.gets("&index=2 "));
  server.list({81});
  ASSERT_TRUE(server.gets("&index=3 "));
  EXPECT_EQ(server.count("&wake "), 2);
}

TEST(retries, slow_down_to_two_seconds_and_differ) {
  retry_backoff pace;
  EXPECT_LE(pace.count_failure(), 50ms);
  std::set<duration> pauses;
  for (int i = 0; i < 100; ++i) pauses.insert(pace.count_failure());
  EXPECT_GT(pauses.size(), 50U);
  EXPECT_GT(*pauses.rbegin(), 1s);
  EXPECT_LE(*pauses.rbegin(), 2s);
}

TEST(an_answer, with_odd_members_gives_no_wrong_port_or_empty_address) {
  const auto read =
      read_instances(R"([{"Service":{"ID":"a","Address":"h","Port":70000,"Meta":{"k":1}}},{"Service":{}}])");
  EXPECT_EQ(read.value(), (std::vector<service_instance>{{.address = "h", .id = "a", .meta = {{"k", ""}}}}));
  for (const char* text : {"", "null", "{}", "[1]", "[{}]"}) EXPECT_FALSE(read_instances(text)) << text;
}

TEST(discovery_through_the_agent, lasts_as_long_as_the_actors_that_use_it) {
  fake_agent server;
  server.list({81});
  std::atomic<std::size_t> shown{0};
  {
    actor_system system{"shop", {.runs_on = *os::actor_pool::make({})}};
    const auto services = discovery::start(system, server.client());
    const auto spawn = [&](const char* name) {
      return system.spawn<discovery::service_listing>(
          name, [&](const discovery::service_listing& listing) { shown += listing.instances.size(); });
    };
    const auto first = spawn("first");
    const auto second = spawn("second");
    services.offer(first, {.name = "web", .port = 1, .id = "first"});
    services.offer(second, {.name = "web", .port = 2, .id = "second"});
    services.offer(second, {.name = "mail", .port = 3, .id = "mail"});
    services.subscribe("db", first);
    EXPECT_TRUE(tests::eventually([&] { return shown == 1; }));
    services.subscribe("DB", second);
    EXPECT_TRUE(tests::eventually([&] { return shown == 2; }));
    EXPECT_TRUE(server.gets("/service/register ", 3));

    system.stop(first);
    services.withdraw(second, "Mail");
    EXPECT_TRUE(server.gets("/deregister/first ") && server.gets("/deregister/mail "));
    server.list({81, 82, 83});
    EXPECT_TRUE(tests::eventually([&] { return shown == 5; }));
    EXPECT_EQ(server.count("/deregister/second "), 0);
  }
  EXPECT_EQ(server.count("/deregister/second "), 1);
}

}  // namespace
}  // namespace muster::client
