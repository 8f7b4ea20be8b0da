#include "muster/grid/services/monitor.hpp"

#include <gtest/gtest.h>
#include "muster/grid/catalog/apply.hpp"

namespace muster::grid::services {
namespace {

using namespace std::chrono_literals;
using catalog::health;

struct a_master : ::testing::Test {
  void commit(const proposal& proposed) {
    std::vector<catalog::row> rows;
    const auto applied = catalog::apply(stored, catalog::change_services{0, proposed.edit}, ++serial, rows);
    master.handle_outcome(proposed, applied.has_value(), now);
    master.handle_state(stored, /*is_master=*/true, now);
  }
  void request(const catalog::service_edit& edit) {
    if (const auto proposed = master.handle_request(edit, now)) commit(*proposed);
  }
  void add(const std::string& id, catalog::check_definition check = {.interval_ms = 10'000, .remove_after_ms = 1},
           const std::string& address = "host") {
    check.id = id;
    request(catalog::register_instance{{.instance = {"web", 80, address, id}, .checks = {{check, {health::passing}}}}});
  }
  void run(duration time) {
    for (const auto end = now + time; now < end;) {
      master.handle_tick(now += 100ms);
      for (auto ready = master.poll_ready(); !ready.probes.empty() || !ready.proposals.empty();
           ready = master.poll_ready()) {
        for (const auto& proposed : ready.proposals) commit(proposed);
        for (const auto& wanted : ready.probes)
          master.handle_probe(wanted, {.status = answer, .is_own_failure = lacks_files}, now);
      }
    }
  }
  [[nodiscard]] std::string_view status(const std::string& id) const {
    const auto* record = stored.services().find_instance(id);
    return record != nullptr ? to_string(record->status()) : "gone";
  }
  [[nodiscard]] std::string output(const std::string& id) const {
    return stored.services().find_instance(id)->checks.at(0).last.output;
  }

  monitor master{daemon::service_settings{.remove_after_min = 60s}};
  catalog::state stored;
  std::uint64_t serial{0};
  instant now{};
  health answer{health::critical};
  bool lacks_files{false};
};

TEST_F(a_master, removes_an_instance_no_sooner_than_the_minimum_after_its_ttl) {
  add("a");
  run(9900ms);
  EXPECT_EQ(status("a"), "passing");
  run(60s);
  EXPECT_EQ(status("a"), "critical");
  run(100ms);
  EXPECT_EQ(status("a"), "gone");
}

TEST_F(a_master, logs_a_renewal_that_follows_an_unsettled_expiry) {
  add("a");
  run(9900ms);
  master.handle_tick(now += 100ms);
  const auto expiry = master.poll_ready().proposals.at(0);
  const auto renewal = master.handle_request(catalog::report_check{"a"}, now).value();
  commit(expiry);
  commit(renewal);
  EXPECT_EQ(status("a"), "passing");
}

TEST_F(a_master, does_not_remove_an_instance_whose_recovery_could_not_be_stored) {
  add("a");
  run(69s);
  master.handle_outcome(master.handle_request(catalog::report_check{"a"}, now).value(), /*has_succeeded=*/false, now);
  run(9s);
  EXPECT_EQ(status("a"), "critical");
}

TEST_F(a_master, does_not_keep_the_first_output_of_a_check_that_fails_in_another_way) {
  add("a");
  request(catalog::report_check{"a", health::critical, "first"});
  request(catalog::report_check{"a", health::critical, "second"});
  EXPECT_EQ(master.unstored().get("a")->output, "second");
  run(2s);
  EXPECT_EQ(output("a"), "second");
  EXPECT_TRUE(master.unstored().empty());
  run(20s);
  EXPECT_EQ(output("a"), "second") << "the expiry keeps the program's last word";
}

TEST_F(a_master, does_not_ignore_the_output_of_a_check_that_was_registered_as_passing) {
  add("a", {.interval_ms = 100'000});
  request(catalog::report_check{"a", health::passing, "fine"});
  run(1min);
  EXPECT_EQ(output("a"), "fine");
}

TEST_F(a_master, rarely_stores_an_output_that_keeps_changing) {
  for (const auto& [status, writes_max] : {std::pair{health::critical, 65U}, {health::passing, 5U}}) {
    add("a", {.interval_ms = 10'000});
    const auto before = serial;
    for (int second = 0; second < 3600; ++second, run(1s)) {
      request(catalog::report_check{"a", status, std::to_string(second)});
    }
    EXPECT_LE(serial - before, writes_max);
    EXPECT_EQ(master.unstored().get("a")->output, "3599");
  }
}

TEST_F(a_master, does_not_show_the_output_of_a_failure_after_the_recovery) {
  add("a");
  for (const auto* text : {"first", "second"}) request(catalog::report_check{"a", health::critical, text});
  request(catalog::report_check{"a", health::passing, "fine"});
  EXPECT_TRUE(master.unstored().empty());
  run(5s);
  EXPECT_EQ(output("a"), "fine");
}

TEST_F(a_master, does_not_lose_an_output_that_returns_while_another_is_being_stored) {
  add("a");
  for (const auto* text : {"first", "second"}) request(catalog::report_check{"a", health::critical, text});
  for (int half = 0; half < 2; ++half) master.handle_tick(now += 1s);
  const auto write = master.poll_ready().proposals.at(0);
  const auto renewal = master.handle_request(catalog::report_check{"a", health::critical, "first"}, now).value();
  commit(write);
  commit(renewal);
  run(8s);
  EXPECT_EQ(output("a"), "first");
}

TEST_F(a_master, forgives_its_own_stall_but_not_for_ever) {
  add("a");
  for (const auto* expected : {"passing", "passing", "passing", "critical"}) {
    now += 20s;
    run(1s);
    EXPECT_EQ(status("a"), expected);
  }
}

TEST_F(a_master, continues_an_extended_ttl_and_lists_it_until_it_is_renewed_or_has_expired) {
  for (const auto* id : {"alive", "dead", "reloaded"}) add(id);
  master.resume({{"alive", 3000}, {"dead", 3000}, {"removed", 3000}}, ttl_scope::extended, now);
  master.resume({{"reloaded", 5000}}, ttl_scope::all, now);
  run(1s);
  request(catalog::report_check{"alive"});
  EXPECT_EQ(master.remainders(ttl_scope::extended, now), (ttl_remainders{{"dead", 2000}}));
  run(3s);
  EXPECT_EQ(status("dead"), "critical");
  EXPECT_EQ(master.remainders(ttl_scope::extended, now), ttl_remainders{});
  EXPECT_EQ(master.remainders(ttl_scope::all, now), (ttl_remainders{{"alive", 7000}, {"reloaded", 1000}}));
}

TEST_F(a_master, lets_another_host_take_an_id_only_after_its_expiry) {
  add("a");
  for (int second = 0; second <= 10; ++second, run(1s)) {
    add("a", {.interval_ms = 10'000}, "other");
    EXPECT_EQ(stored.services().find_instance("a")->address(), second < 10 ? "host" : "other");
  }
}

TEST_F(a_master, removes_nothing_during_an_outage_and_gives_the_last_instances_time_after_it) {
  for (const auto* id : {"a", "b", "c", "d", "e"}) add(id);
  run(10min);
  EXPECT_TRUE(master.pauses_removal());
  for (int round = 0; round < 13; ++round, run(5s)) {
    EXPECT_EQ(status("e"), "critical");
    request(catalog::report_check{"a"});
  }
  EXPECT_EQ(status("e"), "gone");
}

TEST_F(a_master, does_not_pile_up_the_instances_of_a_crash_loop) {
  for (int i = 0; i < 200; ++i, run(30s)) add(std::to_string(i), {.interval_ms = 1000, .remove_after_ms = 600'000});
  EXPECT_EQ(status("100"), "gone");
}

TEST_F(a_master, does_not_run_a_hundred_checks_at_once) {
  for (int number = 0; number < 100; ++number) {
    add(std::to_string(number), {.kind = catalog::check_kind::tcp, .interval_ms = 20'000, .target = "host:80"});
  }
  std::size_t count = 0;
  for (const auto end = now + 50s; now < end;) {
    master.handle_tick(now += 100ms);
    const auto probes = master.poll_ready().probes;
    EXPECT_LE(probes.size(), 6U);
    count += probes.size();
    for (const auto& wanted : probes) master.handle_probe(wanted, {health::passing}, now);
  }
  EXPECT_EQ(count, 300U);
}

TEST_F(a_master, does_not_blame_a_service_for_its_own_lack_of_files) {
  lacks_files = true;
  add("a", {.kind = catalog::check_kind::tcp, .interval_ms = 1000, .remove_after_ms = 1, .target = "host:80"});
  run(59s);
  EXPECT_EQ(status("a"), "passing");
  run(10min);
  EXPECT_EQ(status("a"), "warning");
  lacks_files = false;
  answer = health::passing;
  run(2s);
  EXPECT_EQ(status("a"), "passing");
}

TEST_F(a_master, changes_health_only_at_the_thresholds) {
  add("a", {.kind = catalog::check_kind::tcp,
            .interval_ms = 1000,
            .target = "host:80",
            .successes_before_passing = 2,
            .failures_before_warning = 2,
            .failures_before_critical = 3});
  for (int round = 0; const auto* expected : {"passing", "warning", "critical", "critical", "passing"}) {
    answer = round++ < 3 ? health::critical : health::passing;
    run(1s);
    EXPECT_EQ(status("a"), expected) << round;
  }
}

}  // namespace
}  // namespace muster::grid::services
