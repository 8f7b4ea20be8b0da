#include "muster/grid/node/server/installer.hpp"

#include <memory>
#include <string>
#include <utility>
#include <variant>

#include <gtest/gtest.h>

#include "muster/grid/node/test_node.hpp"

namespace muster::grid::node {
namespace {

shared_plan plan_of_user(std::string user) {
  auto plan = std::make_shared<catalog::descriptor::server_plan>(test_plan());
  plan->user = std::move(user);
  return plan;
}

TEST(an_installer, installs_the_plan_itself_if_the_node_maps_no_users) {
  test_context around;
  installer tested{around.effects};
  const auto plan = plan_of_user("web");
  const auto step = tested.begin(plan);
  EXPECT_EQ(step.what, pending_step::kind::installing);
  ASSERT_EQ(around.shared.effects.actions.size(), 1U);
  EXPECT_EQ(around.shared.effects.actions[0].ticket, step.ticket);
  EXPECT_EQ(std::get<install_server>(around.shared.effects.actions[0].content).plan, plan);
  EXPECT_TRUE(tested.has_begun(plan));
}

TEST(an_installer, maps_the_user_first_and_installs_a_copy_of_the_plan_with_the_account) {
  test_context around{{.maps_users = true}};
  installer tested{around.effects};
  const auto plan = plan_of_user("web");
  EXPECT_EQ(tested.begin(plan).what, pending_step::kind::mapping);
  EXPECT_EQ(std::get<map_user>(around.shared.effects.calls.at(0).content).user, "web");
  EXPECT_TRUE(around.shared.effects.actions.empty());

  EXPECT_EQ(tested.install_as("www-data").what, pending_step::kind::installing);
  EXPECT_EQ(std::get<install_server>(around.shared.effects.actions.at(0).content).plan->user, "www-data");
  EXPECT_EQ(tested.mapped_plan()->user, "www-data");
  EXPECT_TRUE(tested.has_begun(plan));
}

TEST(an_installer, erases_each_name_once_and_then_needs_a_new_installation) {
  test_context around;
  installer tested{around.effects};
  const auto plan = plan_of_user("");
  (void)tested.begin(plan);
  for (const char* service : {"cache", "", "cache"}) tested.remove_data(service);
  EXPECT_EQ(tested.erase_next().what, pending_step::kind::erasing_all);
  EXPECT_EQ(tested.erase_next().what, pending_step::kind::erasing);
  EXPECT_EQ(std::get<erase_data>(around.shared.effects.actions.back().content).service, "cache");
  EXPECT_FALSE(tested.has_data_to_erase());
  EXPECT_FALSE(tested.has_begun(plan));
}

TEST(an_installer, retries_only_a_failed_installation_and_reports_the_failure_until_a_success) {
  test_context around;
  installer tested{around.effects};
  const auto plan = plan_of_user("");
  (void)tested.begin(plan);
  tested.retry_if_failed();
  EXPECT_TRUE(tested.has_begun(plan));

  tested.note_failure({errc::storage_full, "full"}, /*has_process=*/false);
  EXPECT_EQ(tested.failure(), "full");
  tested.retry_if_failed();
  EXPECT_FALSE(tested.has_begun(plan));

  (void)tested.begin(plan);
  EXPECT_FALSE(tested.has_failed());
  EXPECT_EQ(tested.reported_failure(), "full");
  tested.note_success();
  EXPECT_EQ(tested.reported_failure(), "");
}

TEST(an_installer, logs_a_repeated_failure_only_if_the_server_has_no_process) {
  test_context around;
  installer tested{around.effects};
  const auto& events = around.shared.effects.events;
  tested.note_failure({errc::storage_full, "full"}, /*has_process=*/true);
  tested.note_failure({errc::storage_full, "full"}, /*has_process=*/true);
  EXPECT_EQ(events.size(), 1U);
  tested.note_failure({errc::io_error, "broken"}, /*has_process=*/true);
  EXPECT_EQ(events.size(), 2U);
  tested.note_failure({errc::io_error, "broken"}, /*has_process=*/false);
  EXPECT_EQ(events.size(), 3U);
}

}  // namespace
}  // namespace muster::grid::node
