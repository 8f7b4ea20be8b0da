#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

/// In these tests a replica's report is the version that it announces.
struct a_replica_of_an_old_release : ::testing::Test {
  static options options_of(const std::string& name, role own_role, std::string_view version) {
    auto out = cluster::defaults(name, own_role);
    out.report = text(std::string{version});
    if (version != "0.10.0") return out;  // only this release checks its peers
    out.read_version = [](byte_view report) { return std::string{report.begin(), report.end()}; };
    return out;
  }
  void start(std::string_view master_version, std::string_view slave_version) {
    grid.start(options_of("M", role::master, master_version));
    grid.start(options_of("A", role::slave, slave_version));
    grid.run(30s);
  }
  void announce(const std::string& name, std::string_view version) {
    grid.at(name).replica->handle_report(text(std::string{version}), grid.now());
    grid.barrier(name);  // performs the effects
    grid.run(30s);
  }
  void expect_one_refusal(const std::string& at, event_kind kind, const std::string& old_replica) {
    EXPECT_EQ(std::ranges::count(grid.at(at).events, kind, &event::kind), 1);
    EXPECT_THAT(grid.last_event_message(at, kind), HasSubstr(old_peer_refusal(old_replica, "0.8.0").message));
    EXPECT_FALSE(grid.is("A", phase::active));
  }

  cluster grid;
};

TEST_F(a_replica_of_an_old_release, is_refused_as_a_slave_until_it_is_upgraded) {
  start("0.10.0", "0.8.0");
  expect_one_refusal("M", event_kind::slave_refused, "A");
  grid.stop("A");
  grid.start(options_of("A", role::slave, "0.9.0"));
  EXPECT_TRUE(grid.run_until([&] { return grid.is("A", phase::active); }, 30s));
}

TEST_F(a_replica_of_an_old_release, is_refused_as_a_master_without_filling_its_log) {
  start("0.8.0", "0.10.0");
  expect_one_refusal("A", event_kind::refused_master, "M");
  expect_one_refusal("M", event_kind::slave_dropped, "M");
  EXPECT_TRUE(grid.is("A", phase::refused));
  announce("M", "0.9.0");
  EXPECT_TRUE(grid.is("A", phase::active));
}

TEST_F(a_replica_of_an_old_release, is_refused_as_a_slave_once_it_announces_its_version) {
  start("0.10.0", /*slave_version=*/"");
  ASSERT_TRUE(grid.is("A", phase::active));
  announce("A", "0.8.0");
  expect_one_refusal("M", event_kind::slave_refused, "A");
}

TEST_F(a_replica_of_an_old_release, is_refused_as_a_master_once_it_announces_its_version) {
  start(/*master_version=*/"", "0.10.0");
  ASSERT_TRUE(grid.is("A", phase::active));
  announce("M", "0.8.0");
  expect_one_refusal("A", event_kind::refused_master, "M");
}

}  // namespace
}  // namespace muster::grid::replication::testing
