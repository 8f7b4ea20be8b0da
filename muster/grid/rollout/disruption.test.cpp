#include "muster/grid/rollout/disruption.hpp"

#include <gtest/gtest.h>

namespace muster::grid::rollout {
namespace {

constexpr auto a_restart = disruption::kind::restart;
constexpr auto a_removal = disruption::kind::removal;

/// The instances belong to the servers `a`, `b` and so on.
std::vector<outage> outages_among(const std::vector<availability>& states, const disruption& wanted,
                                  const pending_stops& pending = {}) {
  protected_service service{"web"};
  std::string name = "a";
  for (const auto state : states) {
    service.instances.push_back({name, state, "is away"});
    ++name.front();
  }
  return find_outages({&service, 1}, wanted, pending);
}

TEST(a_disruption, needs_another_instance_that_is_available) {
  using enum availability;
  for (const auto what : {a_restart, a_removal}) {
    for (const auto own : {available, withdrawn}) {
      for (const auto other : {unavailable, idle, starting, withdrawn}) {
        EXPECT_EQ(outages_among({own, other}, {what, {"a"}}).at(0).is_temporary(),
                  other == starting || other == withdrawn);
      }
      EXPECT_TRUE(outages_among({own, unavailable, available}, {what, {"a"}}).empty());
    }
  }
}

TEST(a_disruption, does_not_rely_on_an_instance_that_another_operation_is_about_to_stop) {
  const std::vector both(2, availability::available);
  EXPECT_FALSE(outages_among(both, {a_removal, {"a"}}, {{"b", a_removal}}).at(0).is_temporary());
  EXPECT_TRUE(outages_among(both, {a_removal, {"a"}}, {{"b", a_restart}}).at(0).is_temporary());
  EXPECT_TRUE(outages_among(both, {a_removal, {"a"}}, {{"a", a_removal}}).empty());
}

TEST(a_disruption, may_restart_all_servers_in_turn_but_not_remove_them) {
  for (const std::size_t count : {1U, 2U}) {
    const std::vector all(count, availability::available);
    EXPECT_TRUE(outages_among(all, {a_restart, {"a", "b"}}).empty());
    EXPECT_EQ(outages_among(all, {a_removal, {"a", "b"}}).size(), 1U);
  }
}

TEST(a_disruption, may_repair_a_service_that_is_down_but_not_end_its_recovery) {
  using enum availability;
  EXPECT_TRUE(outages_among({starting, unavailable}, {a_restart, {"a"}}).empty());
  EXPECT_TRUE(outages_among({unavailable, unavailable}, {a_removal, {"a"}}).empty());
  EXPECT_TRUE(outages_among({starting, starting}, {a_removal, {"a"}}).empty());
  EXPECT_EQ(outages_among({starting, unavailable}, {a_removal, {"a"}}).size(), 1U);
}

TEST(an_outage, names_at_most_five_unavailable_instances) {
  std::vector states(8, availability::unavailable);
  states.front() = availability::available;
  EXPECT_EQ(to_string(outages_among(states, {a_restart, {"a"}}).at(0)),
            "stopping server 'a' would leave 'web' without an available instance ('b' is away, 'c' is away, "
            "'d' is away, 'e' is away, 'f' is away, and 2 more are unavailable)");
}

}  // namespace
}  // namespace muster::grid::rollout
