#include "muster/grid/services/agents/agent.hpp"

#include <gtest/gtest.h>
#include <chrono>
#include "muster/grid/services/agents/agent_sessions.hpp"
#include "muster/grid/services/view_builder.hpp"

namespace muster::grid::services::agents {
namespace {

using catalog::health;
using std::chrono::seconds;
using event_kind = session_event::kind;

const link_id first_link{1};
const link_id second_link{2};

catalog::host host_named(const std::string& name) {
  return {.name = name, .address = "10.0.0.1", .role = catalog::host_role::agent};
}

catalog::registration record_of(const std::string& id, std::uint16_t port = 80) {
  return {{.name = id, .port = port, .address = "10.0.0.1", .id = id}};
}

catalog::register_instance with_ttl(const std::string& id, std::uint16_t port = 80) {
  auto record = record_of(id, port);
  record.checks.push_back({{.id = "check-" + id, .interval_ms = 60'000}, {health::passing}});
  return {std::move(record)};
}

/// One agent. The test plays its callers, its disk, its node and its replicas.
class an_agent : public ::testing::Test {
 public:
  an_agent() { turn(); }

  void turn() {
    last = core.poll_ready(/*wall_clock_ms=*/1, now);
    if (last.agent_snapshot) known = last.agent_snapshot;
    for (auto& [caller, outcome] : last.answers) answers.emplace(caller.value(), outcome);
  }
  void pass(seconds time, const std::vector<link_id>& pinging) {
    for (; time > seconds{}; --time) {
      now += seconds{1};
      for (const auto link : pinging) hear(link);
      std::erase_if(heard_at, [&](const auto& entry) {
        if (now < entry.second + node::protocol::replica_silence_max) return false;
        core.handle_session({event_kind::silent, entry.first}, now);
        return true;
      });
      turn();
    }
  }
  void hear(link_id link) {
    if (heard_at.insert_or_assign(link, now).second) core.handle_session({event_kind::responsive, link}, now);
  }
  std::uint64_t edit(catalog::service_edit wanted, std::string_view token_hash = {}) {
    core.handle_edit(ticket{++tickets}, std::move(wanted), /*wall_clock_ms=*/1, now, token_hash);
    turn();
    return tickets;
  }
  void store(const result<void>& outcome = {}) {
    core.handle_stored(outcome, now);
    turn();
  }
  void refuse_write() { store(fail(errc::unavailable, "the disk is full")); }
  result<void> define(std::vector<catalog::service_edit> edits) {
    auto defined = core.handle_definitions(std::move(edits), /*wall_clock_ms=*/1, now);
    turn();
    return defined;
  }
  void receive(const to_agent& message, link_id link = first_link) {
    hear(link);
    core.handle_session({event_kind::data, link, "", encode(message)}, now);
    turn();
  }
  void receive_topic(topic_update update, link_id link = first_link) {
    receive(stamped_update{std::move(update)}, link);
  }
  void meet(link_id link, std::uint64_t agents_heard = 1) {
    heard_at[link] = now;
    core.handle_session({event_kind::opened, link, "replica"}, now);
    receive(replica_summary{agents_heard, /*knows_services=*/true}, link);
  }
  void connect(link_id link = first_link) {
    meet(link);
    receive(summary_update{/*is_whole=*/true}, link);
  }
  void follow(const std::string& topic) {
    core.handle_want(topic, now);
    receive_topic({topic, /*is_whole=*/true, {}, {{.key = "other", .record = record_of(topic)}}});
  }
  [[nodiscard]] const catalog::registration* own(const std::string& id) const {
    const auto* found = known->snapshot.local.instances.get(id);
    return found != nullptr ? found->content.get() : nullptr;
  }
  /// In the last turn.
  template <typename Message>
  [[nodiscard]] std::optional<Message> sent() const {
    for (const auto& one : last.messages) {
      const auto message = decode_from_agent(one.content).value();
      if (const auto* found = std::get_if<Message>(&message)) return *found;
    }
    return std::nullopt;
  }

  instant now{seconds{1}};
  agent core{{host_named("a")}, {}, /*wall_clock_ms=*/1, now};
  agent::ready last;
  std::shared_ptr<const agent_snapshot> known;
  std::map<std::uint64_t, result<void>> answers;
  std::uint64_t tickets{0};
  std::map<link_id, instant> heard_at;  ///< of the replicas that are not silent
};

// --- The disk ---

TEST_F(an_agent, does_not_revive_a_failed_instance_when_the_disk_refuses_an_edit) {
  edit(with_ttl("web"));
  store();
  edit(with_ttl("web", 81));
  edit(catalog::report_check{"check-web", health::critical});
  refuse_write();
  EXPECT_EQ(own("web")->instance.port, 80);
  EXPECT_EQ(own("web")->status(), health::critical);
}

TEST_F(an_agent, does_not_call_a_check_gone_while_its_removal_may_fail) {
  edit(with_ttl("web"));
  store();
  edit(catalog::remove_check{"check-web"});
  const auto again = edit(catalog::remove_check{"check-web"});
  refuse_write();
  EXPECT_EQ(answers.at(again).error().code, errc::unavailable);
}

TEST_F(an_agent, does_not_give_a_new_check_the_result_of_the_one_that_it_replaces) {
  auto probed = record_of("web");
  probed.checks = {{{.id = "check-web", .kind = catalog::check_kind::tcp, .interval_ms = 1000, .target = "host:1"}}};
  edit(catalog::register_instance{probed});
  pass(last.probes.empty() ? seconds{1} : seconds{}, {});
  core.handle_probe(last.probes.at(0), {health::critical}, now);
  core.handle_edit(ticket{++tickets}, catalog::deregister_instance{"web"}, /*wall_clock_ms=*/1, now);
  edit(with_ttl("web"));
  EXPECT_EQ(own("web")->status(), health::passing);
}

// --- Tokens ---

grid_facts facts_that_require_tokens() {
  return {.knows_master = true,
          .tokens = {anonymous_without_right(), {"reader", "read", "a1"}, {"service", "register", "b2"}}};
}

TEST_F(an_agent, renews_without_a_token_only_what_was_registered_before_tokens_were_required) {
  connect();
  receive(grid_facts{.knows_master = true});
  edit(with_ttl("old"));
  store();
  receive(facts_that_require_tokens());
  edit(with_ttl("new"), "b2");
  store();
  const auto is_refused = [&](catalog::service_edit wanted, std::string_view token_hash = {}) {
    const auto caller = edit(std::move(wanted), token_hash);
    pass(seconds{1}, {first_link});
    const auto& outcome = answers.at(caller);
    return !outcome && outcome.error().code == errc::permission_denied;
  };
  EXPECT_FALSE(is_refused(catalog::report_check{"check-old"}));
  EXPECT_FALSE(is_refused(catalog::report_check{"check-new"}, "b2"));
  EXPECT_TRUE(is_refused(catalog::report_check{"check-new"}));
  EXPECT_TRUE(is_refused(catalog::report_check{"check-new"}, "a1"));
  EXPECT_TRUE(is_refused(catalog::report_check{"check-old", health::critical}));
  EXPECT_TRUE(is_refused(catalog::deregister_instance{"old"}));
}

TEST_F(an_agent, drops_what_was_registered_without_a_required_token_before_it_met_a_replica) {
  ASSERT_TRUE(define({with_ttl("defined")}));
  edit(with_ttl("anonymous"));
  edit(with_ttl("guessed"), "c3");
  edit(with_ttl("entitled"), "b2");
  edit(catalog::put_check{"entitled", {{.id = "added", .interval_ms = 60'000}}});
  connect();
  receive(facts_that_require_tokens());
  EXPECT_EQ(own("anonymous"), nullptr);
  EXPECT_EQ(own("guessed"), nullptr);
  EXPECT_NE(own("defined"), nullptr);
  ASSERT_NE(own("entitled"), nullptr);
  EXPECT_EQ(own("entitled")->checks.size(), 1);
}

TEST_F(an_agent, keeps_an_early_registration_if_tokens_are_required_only_later) {
  edit(with_ttl("web"));
  connect();
  receive(grid_facts{.knows_master = true});
  receive(facts_that_require_tokens());
  EXPECT_NE(own("web"), nullptr);
}

TEST_F(an_agent, stops_requiring_tokens_only_when_a_replica_with_a_master_says_so) {
  connect();
  receive(facts_that_require_tokens());
  receive(grid_facts{.knows_master = false});
  EXPECT_TRUE(known->facts->requires_token());
  receive(grid_facts{.knows_master = true});
  EXPECT_FALSE(known->facts->requires_token());
}

// --- Files ---

TEST_F(an_agent, removes_only_what_files_no_longer_define) {
  edit(with_ttl("mine"));
  const catalog::put_check of_node{"", {{.id = "disk", .interval_ms = 1000}}};
  ASSERT_TRUE(define({with_ttl("web"), with_ttl("db"), of_node}));
  edit(catalog::report_check{"check-web", health::warning});
  ASSERT_TRUE(define({with_ttl("web")}));
  EXPECT_TRUE(own("mine") && !own("db") && known->snapshot.local.host->checks.empty());
  EXPECT_EQ(own("web")->status(), health::warning);
}

TEST_F(an_agent, changes_nothing_if_one_definition_is_invalid) {
  ASSERT_TRUE(define({with_ttl("web")}));
  EXPECT_FALSE(define({with_ttl("db"), catalog::put_check{"", {{.id = "serfHealth", .interval_ms = 1000}}}}));
  EXPECT_FALSE(define({with_ttl("db"), catalog::put_check{"", {{.id = "hasty", .interval_ms = 1}}}}));
  EXPECT_TRUE(own("web") && !own("db"));
}

TEST_F(an_agent, does_not_lose_a_definition_when_the_disk_refuses_an_earlier_edit) {
  edit(with_ttl("web"));
  ASSERT_TRUE(define({with_ttl("web", 81)}));
  refuse_write();
  ASSERT_NE(own("web"), nullptr);
  EXPECT_EQ(own("web")->instance.port, 81);
}

// --- The mirror ---

TEST_F(an_agent, hides_and_refuses_instances_while_a_deployment_claims_their_name) {
  edit(with_ttl("web"));
  connect();
  receive(summary_update{/*is_whole=*/true, {{"Web", {}, /*is_claimed=*/true}}});
  EXPECT_EQ(known->snapshot.services.find("web"), nullptr);
  EXPECT_EQ(answers.at(edit(with_ttl("web", 81))).error().code, errc::conflict);
  receive(summary_update{.removed = {"web"}});
  EXPECT_NE(known->snapshot.services.find("web"), nullptr);
}

TEST_F(an_agent, drops_an_unwanted_topic_only_while_it_has_a_source) {
  connect();
  follow("web");
  pass(std::chrono::minutes{40}, {});
  EXPECT_EQ(known->of_topic("web"), coverage::known);
  EXPECT_EQ(known->of_topic("db"), coverage::unknown);
  pass(seconds{5}, {first_link});
  receive(summary_update{/*is_whole=*/true});
  receive_topic({"web", /*is_whole=*/true, {}, {{.key = "other", .record = record_of("web")}}});
  pass(seconds{65}, {first_link});
  EXPECT_EQ(known->of_topic("web"), coverage::awaited);
  EXPECT_EQ(known->snapshot.services.find("web"), nullptr);
}

TEST_F(an_agent, keeps_the_hosts_until_both_topics_that_have_them_are_dropped) {
  connect();
  for (const auto topic : {everything, all_hosts}) {
    core.handle_want(std::string{topic}, now);
    receive_topic({.topic = std::string{topic}, .is_whole = true, .changed_hosts = {host_named("b")}});
    pass(std::chrono::minutes{20}, {first_link});
  }
  EXPECT_NE(known->snapshot.services.find_host("b"), nullptr);
  pass(std::chrono::minutes{20}, {first_link});
  EXPECT_EQ(known->snapshot.services.find_host("b"), nullptr);
}

TEST_F(an_agent, follows_everything_beyond_the_limit_of_topics) {
  for (std::size_t i = 0; i < topics_max + 5; ++i) core.handle_want(std::to_string(i), now);
  meet(first_link);
  const auto topics = sent<subscribe>().value().topics;
  EXPECT_EQ(topics.size(), topics_max + 1);
  EXPECT_EQ(topics.front(), everything);
}

TEST_F(an_agent, does_not_believe_a_replica_that_has_just_returned) {
  connect();
  follow("web");
  pass(seconds{20}, {});
  receive_topic({.topic = "web", .removed = {{"web", "other"}}});
  EXPECT_NE(known->snapshot.services.find("web"), nullptr);
  EXPECT_FALSE(known->has_source);
  pass(seconds{1}, {first_link});
  receive(replica_summary{/*agents_heard=*/2, /*knows_services=*/true});
  pass(seconds{1}, {first_link});
  EXPECT_FALSE(sent<subscribe>());
  pass(seconds{1}, {first_link});
  EXPECT_TRUE(sent<subscribe>());
}

TEST_F(an_agent, does_not_call_an_old_snapshot_fresh_before_a_new_source_has_replaced_it) {
  connect();
  follow("web");
  core.handle_session({event_kind::closed, first_link}, now);
  pass(seconds{10}, {});
  meet(second_link);
  pass(seconds{5}, {second_link});
  receive(summary_update{/*is_whole=*/true}, second_link);
  EXPECT_FALSE(known->has_source);
  receive_topic({"web", /*is_whole=*/true}, second_link);
  EXPECT_TRUE(known->has_source);
}

TEST_F(an_agent, does_not_call_a_machine_silent_while_a_replica_that_may_hear_it_starts) {
  const auto open = [this](link_id link, bool knows_services) {
    heard_at[link] = now;
    core.handle_session({event_kind::opened, link, "replica"}, now);
    receive(replica_summary{1, knows_services}, link);
  };
  open(first_link, /*knows_services=*/true);
  follow("web");
  receive(stamped_update{{"web"}, {{"b", contact_state::heard}}});
  pass(seconds{10}, {first_link});
  open(second_link, /*knows_services=*/false);
  receive(stamped_update{{"web"}, {{"b", contact_state::silent}}});
  receive(machine_status{{"b", contact_state::silent}, {.is_whole = true}});
  const auto settles_within = [this](int wait_s) {
    for (; wait_s > 0 && !sent<change_machine_watches>(); --wait_s) pass(seconds{1}, {first_link, second_link});
    return sent<change_machine_watches>().has_value();
  };
  EXPECT_FALSE(settles_within(5));
  EXPECT_TRUE(settles_within(1));
}

// --- Sessions ---

TEST_F(an_agent, leaves_a_replica_that_rejects_it_and_tries_again_later) {
  connect();
  receive(rejection{"no"});
  EXPECT_FALSE(known->has_source);
  edit(with_ttl("web"));
  EXPECT_TRUE(last.messages.empty());
  pass(seconds{30}, {first_link});
  EXPECT_EQ(last.links_to_close, std::vector{first_link});
}

TEST_F(an_agent, does_not_stop_reporting_to_a_replica_that_it_cannot_read) {
  connect();
  core.handle_session({event_kind::data, first_link, "", {0xff}}, now);
  edit(with_ttl("web"));
  EXPECT_TRUE(sent<versioned_report>());
  EXPECT_FALSE(known->has_source);
}

TEST_F(an_agent, passes_on_the_events_of_a_call_and_one_last_answer) {
  core.handle_call({.id = 1});
  pass(seconds{6}, {});
  EXPECT_EQ(last.http_answers.at(0).second.error().code, errc::unavailable);
  connect();
  core.handle_call({.id = 2});
  turn();
  for (const bool is_event : {true, false}) {
    receive(http_answer{2, is_event});
    EXPECT_EQ(last.http_answers.at(0).second->is_event, is_event);
  }
  receive(http_answer{2});
  EXPECT_TRUE(last.http_answers.empty());
  core.handle_call({.id = 3});
  turn();
  core.handle_session({event_kind::closed, first_link}, now);
  turn();
  EXPECT_EQ(last.http_answers.at(0).second.error().code, errc::outcome_unknown);
}

TEST_F(an_agent, does_not_let_a_call_hang_at_a_former_source_that_falls_silent) {
  connect();
  core.handle_call({.id = 1});
  turn();
  meet(second_link, /*agents_heard=*/2);
  pass(seconds{6}, {first_link, second_link});
  pass(seconds{3}, {second_link});
  EXPECT_EQ(last.http_answers.at(0).second.error().code, errc::outcome_unknown);
}

TEST_F(an_agent, fails_no_read_while_its_only_replica_reloads) {
  connect();
  core.handle_call({.id = 1, .method = "GET"});
  turn();
  core.handle_session({event_kind::closed, first_link}, now);
  pass(seconds{1}, {});
  meet(second_link);
  pass(seconds{2}, {second_link});
  ASSERT_TRUE(sent<http_call>());
  receive(http_answer{1}, second_link);
  EXPECT_TRUE(last.http_answers.at(0).second);
}

// --- Deployed copies ---

class an_agent_with_a_copy : public an_agent {
 public:
  an_agent_with_a_copy() {
    connect();
    core.handle_want("web", now);
    receive_topic({"web",
                   /*is_whole=*/true,
                   {*with_presence(host_named("a"), /*is_heard=*/true)},
                   {{"copy", source::deployed, record_of("web"), {}, "a", "server", 0}}});
  }
  void report(node::protocol::server_state state, std::uint16_t port, bool awaits_check = false) {
    core.handle_server({.id = "server", .state = state, .condition = {.awaits_check = awaits_check}, .port = {port}});
    turn();
  }
  [[nodiscard]] const instance& copy() const { return *known->snapshot.services.find(place{"web", "copy"}); }
};

TEST_F(an_agent_with_a_copy, does_not_call_it_passing_when_it_has_ended_without_a_replica) {
  using enum node::protocol::server_state;
  pass(seconds{10}, {});
  report(inactive, 80);
  EXPECT_EQ(copy().verdict.status, health::critical);
  report(active, 81, /*awaits_check=*/true);
  EXPECT_EQ(copy().verdict.status, health::critical);
  report(active, 81);
  EXPECT_EQ(copy().verdict.status, health::passing);
  EXPECT_EQ(copy().port(), 81);
}

TEST_F(an_agent_with_a_copy, keeps_it_passing_across_a_reload_but_not_across_a_reboot) {
  for (const bool is_reload : {true, false}) {
    auto stored = decode_stored_snapshot(encode(known->to_store(/*wall_clock_ms=*/1, now))).value();
    stored.is_handed_over = is_reload;
    stored.facts.emplace();
    agent next{{host_named("a")}, {}, /*wall_clock_ms=*/2, now};
    EXPECT_EQ(next.restore(std::move(stored), /*wall_clock_ms=*/2, now), is_reload);
    const auto first = next.poll_ready(/*wall_clock_ms=*/2, now).agent_snapshot;
    EXPECT_EQ(first->of_topic("web"), is_reload ? coverage::known : coverage::awaited);
    EXPECT_EQ(first->snapshot.services.find("web")->count(health::passing), is_reload ? 1 : 0);
  }
}

/// One replica's `agent_sessions`. The test plays the agent `a`.
class a_replica_with_agents : public ::testing::Test {
 public:
  void turn() {
    core.handle_tick(now);
    builder.update({.agents = core.reports().current()}, /*wall_clock_ms=*/1);
    last = core.poll_ready(builder.current(), /*knows_services=*/true, {}, now);
  }
  void happen(event_kind what, bytes content = {}) {
    core.handle_session({what, first_link, "a", std::move(content)}, now);
    turn();
  }
  void receive(const from_agent& message) { happen(event_kind::data, encode(message)); }
  void receive_report(machine_report report) { receive(versioned_report{.report = std::move(report)}); }
  void connect() { receive_report({/*is_whole=*/true, host_named("a"), {record_of("web")}}); }
  void pass(duration time) {
    now += time;
    turn();
  }
  [[nodiscard]] std::optional<health> status_of(std::string_view name) const {
    const auto* found = builder.current().find(name);
    return found != nullptr ? std::optional{found->sorted().front()->verdict.status} : std::nullopt;
  }
  /// In the last turn.
  template <typename Message>
  [[nodiscard]] std::size_t count_sent() const {
    std::size_t count = 0;
    for (const auto& one : last.messages) {
      if (std::holds_alternative<Message>(decode_to_agent(one.content).value())) ++count;
    }
    return count;
  }

  instant now{seconds{1}};
  agent_sessions core{{.accepts_agents = true, .agent_remove_after = seconds{10}}};
  view_builder builder{1};
  agent_sessions::ready last;
};

TEST_F(a_replica_with_agents, does_not_lose_an_agent_that_was_removed_while_its_session_lasted) {
  connect();
  happen(event_kind::silent);
  pass(seconds{10});
  EXPECT_EQ(status_of("web"), std::nullopt);
  receive_report({.changed = {record_of("db")}});
  happen(event_kind::responsive);
  pass(seconds{60});
  EXPECT_EQ(status_of("web"), health::passing);
  EXPECT_EQ(status_of("db"), health::passing);
  EXPECT_EQ(core.reports().agents_heard(), 1U);
}

TEST_F(a_replica_with_agents, does_not_call_an_agent_failed_that_falls_silent_after_its_leave_notice) {
  connect();
  receive(leave_notice{});
  happen(event_kind::silent);
  EXPECT_EQ(status_of("web"), health::passing);
  pass(report_table::grace);
  EXPECT_EQ(status_of("web"), std::nullopt);
}

TEST_F(a_replica_with_agents, does_not_drop_the_last_topic_of_an_agent_that_also_follows_everything) {
  connect();
  subscribe wanted{{std::string{everything}}};
  for (std::size_t i = 0; i < topics_max + 5; ++i) wanted.topics.push_back(std::to_string(i));
  receive(wanted);
  EXPECT_EQ(count_sent<stamped_update>(), topics_max + 1);
}

TEST_F(a_replica_with_agents, takes_itself_for_partitioned_only_if_several_machines_fall_silent_at_once) {
  const auto tell = [this](std::uint64_t number, event_kind what) {
    const auto name = "m" + std::to_string(number);
    const from_agent report = versioned_report{.report = {/*is_whole=*/true, host_named(name)}};
    core.handle_session({what, link_id{number}, name, encode(report)}, now);
  };
  for (const std::uint64_t number : {1U, 2U, 3U}) tell(number, event_kind::data);
  tell(1, event_kind::silent);
  pass(seconds{3});
  tell(2, event_kind::silent);
  EXPECT_FALSE(core.reports().is_partitioned());
  tell(3, event_kind::silent);
  pass(seconds{60});
  EXPECT_TRUE(core.reports().is_partitioned());
  EXPECT_EQ(core.reports().current().size(), 3U);
  core.forget("m2");
  EXPECT_FALSE(core.reports().is_partitioned());
}

TEST_F(a_replica_with_agents, rejects_agents_unless_it_is_set_to_accept_them) {
  core = agent_sessions{daemon::service_settings{}};
  connect();
  EXPECT_EQ(count_sent<rejection>(), 1U);
  EXPECT_EQ(status_of("web"), std::nullopt);
}

TEST_F(a_replica_with_agents, rejects_a_session_that_does_not_begin_with_a_whole_report) {
  receive(subscribe{});
  EXPECT_EQ(count_sent<rejection>(), 1U);
  connect();
  EXPECT_EQ(status_of("web"), std::nullopt);
  happen(event_kind::closed);
  connect();
  EXPECT_EQ(status_of("web"), health::passing);
}

TEST_F(a_replica_with_agents, ends_the_calls_and_the_presence_of_an_agent_that_sends_a_malformed_message) {
  connect();
  receive(http_call{.id = 7});
  EXPECT_EQ(std::get<http_call>(last.forwarded.at(0).content).id, 7U);
  happen(event_kind::data, {0xff});
  EXPECT_EQ(std::get<http_cancel>(last.forwarded.at(0).content).id, 0U);
  pass(report_table::grace);
  EXPECT_EQ(status_of("web"), health::critical);
}

TEST_F(a_replica_with_agents, files_a_report_under_the_name_of_its_session_and_skips_invalid_instances) {
  receive_report({/*is_whole=*/true, host_named("b"), {record_of("web"), record_of("")}});
  EXPECT_TRUE(builder.current().find_host("a") && !builder.current().find_host("b"));
  EXPECT_EQ(builder.current().by_name.size(), 1U);
}

TEST(a_message_to_an_agent, is_refused_if_it_is_cut_short_or_names_a_missing_owner) {
  topic_update update{.owners = {host_named("a")}, .changed = {{.record = record_of("web"), .owner = 0}}};
  const auto whole = encode(to_agent{update});
  EXPECT_TRUE(decode_to_agent(whole));
  for (std::size_t size = 0; size < whole.size(); ++size) EXPECT_FALSE(decode_to_agent({whole.data(), size})) << size;
  update.owners.clear();
  EXPECT_FALSE(decode_to_agent(encode(to_agent{update})));
}

}  // namespace
}  // namespace muster::grid::services::agents
