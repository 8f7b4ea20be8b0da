#include "muster/cluster/dial_plan.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace muster::cluster {
namespace {

struct failing_endpoint {
  dial_plan::endpoint history;
  dial_plan::failure failure{};
};

constexpr dial_plan::endpoint far_and_new{};
constexpr dial_plan::endpoint far_and_used{.has_accepted = true};
constexpr dial_plan::endpoint near_and_new{.is_on_this_machine = true};
constexpr dial_plan::endpoint near_and_used{.is_on_this_machine = true, .has_accepted = true};
constexpr auto refuses = dial_plan::failure::refused;
constexpr auto is_silent = dial_plan::failure::no_answer;
constexpr auto has_wrong_peer = dial_plan::failure::wrong_peer;

/// Returns the indexes of the endpoints that are tried, and the result. For example: "1 0 refused".
std::string course_of_dial(const std::vector<failing_endpoint>& endpoints) {
  std::vector<dial_plan::endpoint> histories;
  histories.reserve(endpoints.size());
  for (const auto& endpoint : endpoints) histories.push_back(endpoint.history);
  dial_plan plan{histories};
  std::string out;
  while (const auto index = plan.current()) {
    out += std::to_string(*index) + ' ';
    plan.handle_failure(endpoints[*index].failure);
  }
  return out + (plan.is_refused() ? "refused" : "lost");
}

TEST(dial_plan, a_silent_member_is_not_taken_for_dead_because_of_a_shared_address) {
  for (const auto at_shared_address : {refuses, has_wrong_peer, is_silent}) {
    EXPECT_EQ(course_of_dial({{far_and_used, is_silent}, {near_and_new, at_shared_address}}), "0 lost");
    EXPECT_EQ(course_of_dial({{far_and_used, is_silent}, {far_and_new, at_shared_address}}), "0 1 lost");
    EXPECT_EQ(course_of_dial({{far_and_new, at_shared_address}, {far_and_used, is_silent}}), "0 1 lost");
    EXPECT_EQ(course_of_dial({{far_and_new, is_silent}, {near_and_new, at_shared_address}}), "0 1 lost");
  }
}

TEST(dial_plan, a_killed_member_is_refused_without_waiting_for_its_other_endpoints) {
  EXPECT_EQ(course_of_dial({{far_and_used, refuses}, {far_and_new, is_silent}}), "0 refused");
  EXPECT_EQ(course_of_dial({{near_and_new, is_silent}, {far_and_used, refuses}}), "1 refused");
  EXPECT_EQ(course_of_dial({{near_and_used, refuses}, {near_and_new, is_silent}}), "0 refused");
}

TEST(dial_plan, every_endpoint_that_has_accepted_a_connection_must_refuse) {
  EXPECT_EQ(course_of_dial({{far_and_used, refuses}, {near_and_used, is_silent}}), "0 1 lost");
  EXPECT_EQ(course_of_dial({{far_and_used, refuses}, {near_and_used, refuses}}), "0 1 refused");
}

TEST(dial_plan, an_answer_from_somebody_else_is_no_refusal) {
  EXPECT_EQ(course_of_dial({{near_and_new, has_wrong_peer}}), "0 lost");
  EXPECT_EQ(course_of_dial({{far_and_used, has_wrong_peer}}), "0 lost");
  EXPECT_EQ(course_of_dial({{near_and_new, has_wrong_peer}, {far_and_new, refuses}}), "1 0 refused");
}

}  // namespace
}  // namespace muster::cluster
