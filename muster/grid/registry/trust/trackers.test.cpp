// The lists of agents and machines that a replica keeps beside its database.

#include <gtest/gtest.h>

#include "muster/grid/registry/replica/replica_directory.test.hpp"
#include "muster/grid/registry/services/agent_tracker.hpp"
#include "muster/grid/registry/trust/machine_tracker.hpp"
#include "tests/support/event_recorder.hpp"

namespace muster::grid::registry {
namespace {

struct unused_strand final : executor {
  result<void> try_post(task) override { return {}; }
  bool post(task) override { return true; }
  void at_turn_end(task) override {}
  void wake_at(instant) override {}
  [[nodiscard]] instant now() const override { return {}; }
};

daemon::service_settings settings_with_agents() {
  daemon::service_settings out;
  out.accepts_agents = true;
  return out;
}

struct a_restarted_replica : testing::Test {
  state_store file() {
    return {disk, [this](const bytes& content) {
              disk = content;
              return result<void>{};
            }};
  }
  agent_tracker start_agent_tracker() { return {settings, file(), clock, sessions, log}; }
  machine_tracker start_machines() { return {file(), {log, audit, clock}}; }

  const daemon::service_settings settings = settings_with_agents();
  const std::function<std::int64_t()> clock = [] { return 100'000; };
  bytes disk;
  tests::event_recorder log;
  unused_strand strand;
  audit_trail audit{strand, audit_sink{}};
  services::agents::agent_sessions sessions{settings, "a"};
  published_state state = state_of_master();
};

TEST_F(a_restarted_replica, misses_an_agent_from_its_file_that_does_not_return) {
  auto before = start_agent_tracker();
  before.follow({{"n", services::agents::presence::heard}}, state, instant{});
  before.save();
  auto after = start_agent_tracker();
  EXPECT_EQ(after.expected(), std::set<std::string>{"n"});
  state.knows_services = true;
  after.follow({}, state, instant{});
  EXPECT_NE(after.lost().get("n"), nullptr);
}

TEST_F(a_restarted_replica, adopts_the_missing_agents_of_an_older_replica_except_its_own) {
  auto peer = report_of("b");
  peer.known_agents = {.started_ms = 1, .lost = {{"n", 99'000}, {"b", 99'000}}};
  state.replicas = std::make_shared<const replica_list>(replica_list{{peer}});
  state.knows_services = true;
  auto tracker = start_agent_tracker();
  tracker.follow({}, state, instant{});
  EXPECT_NE(tracker.lost().get("n"), nullptr);
  EXPECT_EQ(tracker.lost().get("b"), nullptr);
}

TEST_F(a_restarted_replica, still_knows_the_host_of_a_server) {
  auto before = start_machines();
  before.handle_replica("b", {.address = "10.0.0.2:50000"});
  before.save();
  EXPECT_EQ(start_machines().table().get("b").replica_host, "10.0.0.2");
}

TEST_F(a_restarted_replica, still_forgets_the_host_of_an_agent_that_a_peer_has_forgotten) {
  auto before = start_machines();
  before.handle_node({.node = "n", .origin = {.address = "10.0.0.3:50000"}});
  before.save();
  auto after = start_machines();
  ASSERT_EQ(after.table().get("n").node_host, "10.0.0.3");
  auto peer = report_of("b");
  peer.known_agents.forgotten = {"n"};
  state.replicas = std::make_shared<const replica_list>(replica_list{{peer}});
  after.follow(state, instant{});
  EXPECT_EQ(after.table().get("n").node_host, "");
}

}  // namespace
}  // namespace muster::grid::registry
