// Tests of a grid whose master changes the arbiter's record only if it has a reason.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

/// The master "a" and the slaves "b" and "c", with an arbiter that keeps the version of an unchanged value.
struct an_idle_grid : ::testing::Test, cluster {
  an_idle_grid() {
    serve_arbiter = [this](const std::string& caller, const arbiter::request& request) {
      return serve(caller, request);
    };
    for (const auto* name : {"a", "b", "c"}) {
      boot(name);
      run(10s);
    }
    EXPECT_THAT(record().names(), ::testing::ElementsAre("a", "b", "c"));
  }

  void boot(const std::string& name) {
    auto settings = defaults(name, role::slave);
    settings.has_arbiter = settings.may_idle = true;
    settings.do_replicas_run = [this](release needed) { return oldest_release >= needed; };
    settings.retry_delay_max = 1s;
    start(settings);
  }
  result<arbiter::record> serve(const std::string& caller, const arbiter::request& request) {
    if (cut_off.contains(caller)) return fail(errc::unavailable, "no route");
    if (!request.replacement) return stored;
    if (is_full) return fail(errc::unavailable, "no space");
    if (request.replacement->version != stored.version) return fail(errc::conflict, "changed");
    if (request.replacement->value != stored.value) stored = {std::to_string(++revisions), request.replacement->value};
    return stored;
  }
  [[nodiscard]] grid_record record() const { return parse_grid_record(stored.value).value(); }
  int revisions_within(duration time) {
    const int before = revisions;
    run(time);
    return revisions - before;
  }
  bool fails_over_within(duration time) {
    return run_until([this] { return is("b", phase::serving) || is("c", phase::serving); }, time);
  }

  arbiter::record stored;
  int revisions{0};
  std::set<std::string> cut_off;
  bool is_full{false};
  release oldest_release{0, 10};
};

TEST_F(an_idle_grid, does_not_fill_the_arbiter) {
  EXPECT_EQ(revisions_within(10min), 0);
  crash("c");
  EXPECT_EQ(revisions_within(10min), 1);
  EXPECT_TRUE(is("a", phase::serving));
}

TEST_F(an_idle_grid, writes_the_serial_of_a_change_once) {
  propose("a", "x=1");
  EXPECT_EQ(revisions_within(1min), 1);
  EXPECT_EQ(record().acknowledged, serial{1});
}

TEST_F(an_idle_grid, renews_periodically_while_a_replica_runs_an_old_release) {
  oldest_release = {0, 9};
  EXPECT_GE(revisions_within(1min), 59);
  EXPECT_EQ(record().mode, renewal_mode::periodic);
  oldest_release = {0, 10};
  EXPECT_EQ(revisions_within(1min), 1);
}

TEST_F(an_idle_grid, answers_an_old_release_that_writes_the_record_back) {
  auto probe = record();
  probe.mode = renewal_mode::periodic;
  stored = {std::to_string(++revisions), to_text(probe)};
  EXPECT_EQ(revisions_within(1100ms), 1);
  EXPECT_EQ(record().mode, renewal_mode::idle);
}

TEST_F(an_idle_grid, replaces_a_hanging_master_within_the_timeout) {
  pause("a");
  EXPECT_FALSE(run_until(
      [this] {
        return at("b").replica->basic_status().is_partitioned || at("c").replica->basic_status().is_partitioned;
      },
      4s));
  EXPECT_EQ(record().holder.name, "a");
  EXPECT_TRUE(fails_over_within(1100ms));
}

TEST_F(an_idle_grid, replaces_a_master_that_only_loses_the_arbiter) {
  cut_off = {"a"};
  EXPECT_FALSE(fails_over_within(5s));
  EXPECT_TRUE(fails_over_within(4s));
}

TEST_F(an_idle_grid, keeps_a_master_that_answers_the_challenges_of_a_partitioned_slave) {
  cut("a", "b");
  EXPECT_TRUE(run_until([this] { return at("b").replica->basic_status().is_partitioned; }, 3500ms));
  const int before = revisions;
  EXPECT_FALSE(
      run_until([this] { return !at("b").replica->basic_status().is_partitioned || !is("a", phase::serving); }, 1min));
  EXPECT_LE(revisions - before, 62);
  heal_all();
  run(10s);
  EXPECT_EQ(revisions_within(1min), 0);
}

TEST_F(an_idle_grid, reports_an_arbiter_that_rejects_writes_only_while_it_does) {
  is_full = true;
  EXPECT_FALSE(fails_over_within(1min));
  for (auto& [name, one] : nodes()) EXPECT_THAT(one.replica->status().status_message, HasSubstr("no space")) << name;
  is_full = false;
  EXPECT_FALSE(fails_over_within(20s));
  for (auto& [name, one] : nodes()) EXPECT_EQ(one.replica->status().status_message, "") << name;
  EXPECT_EQ(revisions_within(1min), 0);
}

TEST_F(an_idle_grid, does_not_flood_an_arbiter_whose_record_is_unreadable) {
  stored = {std::to_string(++revisions), "garbage"};
  int calls = 0;
  serve_arbiter = [&](const std::string& caller, const arbiter::request& request) {
    ++calls;
    return serve(caller, request);
  };
  run(10s);
  EXPECT_LE(calls, 40);
  EXPECT_EQ(stored.value, "garbage");
}

TEST_F(an_idle_grid, does_not_let_a_write_that_has_timed_out_list_a_slave_that_has_left) {
  crash("c");
  run(5s);
  std::optional<arbiter::request> late;
  serve_arbiter = [&](const std::string& caller, const arbiter::request& request) -> result<arbiter::record> {
    if (late || !request.replacement || !request.replacement->value.contains("slave c")) return serve(caller, request);
    late = request;
    return fail(errc::outcome_unknown, "timeout");
  };
  boot("c");
  ASSERT_TRUE(run_until([&] { return late.has_value(); }, 10s));
  crash("c");
  cut_off = {"b"};  // so that only the master can change the record
  run(5s);
  EXPECT_FALSE(serve("a", *late));
}

}  // namespace
}  // namespace muster::grid::replication::testing
