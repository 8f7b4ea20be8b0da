#include "muster/grid/registry/state/grid_problems.hpp"

#include <gtest/gtest.h>

#include "muster/grid/registry/replica/replica_directory.test.hpp"
#include "muster/grid/services/problems/problem_selection.hpp"
#include "muster/grid/services/problems/redaction.hpp"

namespace muster::grid::registry {
namespace {

using services::problems::kind;
using services::problems::problem;
using services::problems::problem_selection;

void add(services::problems::problem_map& found, kind which, const std::string& subject,
         const std::string& message = "broken", const std::string& secret_detail = {}) {
  found.set(catalog::ref<problem>{
      new problem{problem::key_of(which, "node", subject), {which, message, secret_detail}, "node", subject, 1}});
}

/// The slave "b" reports to the master "a".
struct a_slaves_problem : testing::Test {
  std::vector<grid_problem> seen_at_master_after(duration time) {
    selection.update(at_slave, now);
    now += time;
    selection.update(at_slave, now);
    auto report = report_of("b");
    report.problems = selection.selected();
    master.replicas =
        std::make_shared<const replica_list>(replica_list{{decode_replica_report(encode(report)).value()}});
    return grid_problems_of(master);
  }

  services::problems::problem_map at_slave;
  problem_selection selection;
  published_state master = state_of_master();
  instant now{};
};

TEST_F(a_slaves_problem, of_each_kind_is_listed_at_the_master_until_it_ends) {
  for (std::size_t number = 0; number < services::problems::kind_names.size(); ++number) {
    add(at_slave, static_cast<kind>(number), "n");
    const auto listed = seen_at_master_after(problem_selection::interval);
    ASSERT_EQ(listed.size(), 1U);
    EXPECT_EQ(listed.front().problem.kind, services::problems::kind_names.at(number));
    EXPECT_EQ(listed.front().replicas, std::vector<std::string>{"b"});
    at_slave = {};
    EXPECT_TRUE(seen_at_master_after(duration{}).empty());
    seen_at_master_after(problem_selection::interval);
  }
}

TEST_F(a_slaves_problem, is_not_reported_before_it_has_lasted) {
  add(at_slave, kind::node_down, "n");
  EXPECT_TRUE(seen_at_master_after(problem_selection::interval / 2).empty());
  add(at_slave, kind::node_down, "later");
  EXPECT_EQ(seen_at_master_after(problem_selection::interval / 2).size(), 1U);
  EXPECT_EQ(seen_at_master_after(problem_selection::interval).size(), 2U);
  EXPECT_EQ(selection.next_deadline(), instant_never);
}

TEST_F(a_slaves_problem, is_listed_once_if_the_master_has_it_too) {
  add(at_slave, kind::node_down, "n", "as the slave sees it");
  add(master.problems, kind::node_down, "n", "as the master sees it");
  const auto listed = seen_at_master_after(problem_selection::interval);
  ASSERT_EQ(listed.size(), 1U);
  EXPECT_EQ(listed.front().problem.message, "as the master sees it");
  EXPECT_EQ(listed.front().replicas, (std::vector<std::string>{"a", "b"}));
}

TEST_F(a_slaves_problem, is_not_crowded_out_by_its_consequences) {
  for (int number = 0; number < 1000; ++number) {
    add(at_slave, kind::service_unavailable, std::to_string(number), std::string(5000, 'x'));
  }
  add(at_slave, kind::node_down, "n");
  const auto listed = seen_at_master_after(problem_selection::interval);
  ASSERT_EQ(listed.size(), problem_selection::problems_max);
  EXPECT_EQ(listed.front().problem.kind, "node_down");
  EXPECT_EQ(listed.back().problem.message.size(), problem_selection::text_bytes_max);
}

TEST_F(a_slaves_problem, travels_without_a_programs_output) {
  add(at_slave, kind::server_crashing, "web-1", "it crashes", services::problems::output_detail("password=secret"));
  const auto listed = seen_at_master_after(problem_selection::interval).at(0);
  EXPECT_EQ(listed.problem.message, "it crashes");
  EXPECT_EQ(listed.secret_detail, "");
}

TEST_F(a_slaves_problem, is_split_if_it_arrives_with_a_secret_detail) {
  add(at_slave, kind::installation_failed, "web-1", "it cannot be installed: secret");
  const auto listed = seen_at_master_after(problem_selection::interval).at(0);
  EXPECT_EQ(listed.problem.message, "it cannot be installed");
  EXPECT_EQ(listed.secret_detail, ": secret");
}

}  // namespace
}  // namespace muster::grid::registry
