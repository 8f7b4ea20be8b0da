// Replaces the master after each effect of each kind of rollout, and then again after each later one.

#include "muster/grid/rollout/scripted_grid.test.hpp"

namespace muster::grid::rollout {
namespace {

struct rollout_case {
  catalog::rollout_kind kind;
  scripted_grid::names target;
  std::string expected;
  std::set<std::string> broken{};
  std::string undone_at{};  ///< from this effect on, an operator asks each master for an undo
};

/// Returns the number of effects.
int run_with_failovers(const rollout_case& tried, const std::set<int>& failovers) {
  SCOPED_TRACE(fmt::format("{} to {}, with failovers at {}", to_string(tried.kind), tried.expected, failovers));
  scripted_grid grid{{"a", "b", "c"}, tried.target};
  grid.broken = tried.broken;
  grid.begin({.kind = tried.kind, .stable_time = std::chrono::seconds{1}});
  bool is_undone = false;
  int count = 0;
  while (!grid.peek().empty()) {
    is_undone |= grid.peek() == tried.undone_at;
    if (is_undone) grid.master->handle_request(goal::undo, "ann");
    grid.step();
    EXPECT_GE(std::ranges::count(grid.summary(), ' '), 2) << "more than one server is away: " << grid.summary();
    if (failovers.contains(++count)) grid.replace_master();
  }
  EXPECT_EQ(grid.summary(), tried.expected);
  for (const auto& id : tried.target) {
    const int starts = grid.servers.at(id).starts;
    EXPECT_TRUE(tried.expected.starts_with("complete") ? starts == 1 : starts <= 2) << id << " starts " << starts;
  }
  return count;
}

TEST(any_rollout, ends_in_the_same_way_wherever_its_master_is_replaced) {
  using enum catalog::rollout_kind;
  const scripted_grid::names same{"a", "b", "c"};
  const scripted_grid::names others{"x", "y", "z"};
  std::vector<rollout_case> cases{{restart, same, "complete a1 b1 c1"},
                                  {restart, same, "failed a1 c1", {"b1"}},
                                  {restart, same, "failed a1 b1 c1", {}, "restart b"}};
  for (const auto kind : {update, rollback, undo}) {
    cases.insert(cases.end(), {{kind, same, "complete a2 b2 c2"},
                               {kind, others, "complete x2 y2 z2"},
                               {kind, {"a", "b", "x"}, "complete a2 b2 x2"},
                               {kind, same, "failed a1 b1 c1", {"c2"}},
                               {kind, others, "failed a1 b1 c1", {"y2"}},
                               {kind, same, "interrupted a2 c1", {"b1", "b2"}},
                               {kind, same, "failed a1 b1 c1", {}, "withdraw c"},
                               {kind, same, "failed a1 b1 c1", {}, "store 2"},
                               {kind, others, "failed a1 b1 c1", {}, "withdraw a b c"}});
  }
  for (const auto& tried : cases) {
    for (int first = run_with_failovers(tried, {}); first > 0 && !HasFailure(); --first) {
      for (int second = run_with_failovers(tried, {first}); second > first; --second) {
        run_with_failovers(tried, {first, second});
      }
    }
  }
}

}  // namespace
}  // namespace muster::grid::rollout
