#include "sim/peers/scale.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace muster::sim::peers {
namespace {

TEST(scale_run, spreads_every_change_without_false_alarms) {
  const scale_report report = run_scale({.nodes = 60, .seed = 3});
  EXPECT_EQ(report.nodes, 60U);
  ASSERT_EQ(report.phases.size(), 6U);
  for (const scale_phase& phase : report.phases) {
    EXPECT_TRUE(phase.has_converged) << phase.label;
    EXPECT_GT(phase.frames, 0U) << phase.label;
    EXPECT_EQ(phase.false_alarms, 0U) << phase.label;
    EXPECT_TRUE(std::ranges::is_sorted(phase.spread, {}, &spread_point::share)) << phase.label;
    EXPECT_EQ(phase.has_change, !phase.spread.empty()) << phase.label;
  }
}

TEST(scale_run, of_the_same_seed_gives_the_same_figures) {
  const auto traffic_of = [](const scale_report& report) {
    std::vector<std::uint64_t> out{report.events};
    for (const scale_phase& phase : report.phases) {
      out.insert(out.end(), {phase.frames, phase.bytes, phase.bytes_of_busiest});
    }
    return out;
  };
  EXPECT_EQ(traffic_of(run_scale({.nodes = 30})), traffic_of(run_scale({.nodes = 30})));
}

TEST(scale_run, is_shown_as_a_table_and_a_picture) {
  const scale_report report = run_scale({.nodes = 20});
  // "one registers" and "one joins" are labels of phases: one node registers a service, and one new node joins.
  EXPECT_NE(markdown_table(report).find("| one registers |"), std::string::npos);
  EXPECT_NE(plot_spread({report}).find("one joins of 20 nodes"), std::string::npos);
}

}  // namespace
}  // namespace muster::sim::peers
