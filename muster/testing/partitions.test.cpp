#include <gmock/gmock.h>

#include "muster/testing/callers.test.hpp"

namespace muster::testing {
namespace {

using ::testing::HasSubstr;

class a_caller_in_the_minority : public servers_and_either_caller {};
INSTANTIATE_TEST_SUITE_P(as, a_caller_in_the_minority, ::testing::Bool(), caller_kind);

TEST_P(a_caller_in_the_minority, gets_an_error_that_names_the_cause_instead_of_a_second_instance) {
  const service_host caller = add_caller("tool", GetParam());
  const entities<page> trays{caller.system(), caller.cluster(), "trays"};
  const cluster::singleton chief{caller.system(), caller.cluster(), caller.receptionist(), chief_key};
  ASSERT_EQ(nodes_->ask("tool", chief.ref(), page{}), "a");
  const std::string tray_key = tray_key_on("a");
  ASSERT_TRUE(find_printers(caller));
  const actor_ref<page> own_printer = printer_on(caller, "a");
  nodes_->partition({"a", "tool"});
  nodes_->advance(70s);  // the sides have removed each other

  for (const actor_ref<page>& target : {chief.ref(), trays.ref(tray_key)}) {
    const auto answer = nodes_->ask("tool", target, page{}, 50ms);
    ASSERT_FALSE(answer);
    EXPECT_EQ(answer.error().code, errc::unavailable);
    EXPECT_THAT(answer.error().message, HasSubstr("no majority of the hosts"));
    EXPECT_THAT(answer.error().message, HasSubstr("'b', 'c'"));
    EXPECT_TRUE(is_safe_to_repeat(answer.error()));
  }
  EXPECT_EQ(nodes_->ask("tool", own_printer, page{}), "a") << "other actors stay available";
  EXPECT_NE(nodes_->ask("b", trays_of_.at("b").ref(tray_key), page{}).value(), "a");

  nodes_->heal();
  nodes_->advance(30s);
  EXPECT_TRUE(nodes_->ask("tool", chief.ref(), page{}));
  EXPECT_TRUE(nodes_->ask("tool", trays.ref(tray_key), page{}));
}

using a_paused_host = servers_and_callers;

TEST_F(a_paused_host, does_not_handle_its_mailbox_after_its_successor_has_started) {
  start_servers();
  const std::string key = tray_key_on("a");
  ASSERT_EQ(nodes_->ask("a", trays_of_.at("a").ref(key), page{.number = 1}), "a");
  trays_of_.at("a").tell(key, page{.number = 2});
  nodes_->pause("a", 20s);
  nodes_->advance(15s);
  EXPECT_NE(nodes_->ask("b", trays_of_.at("b").ref(key), page{}).value(), "a");
  nodes_->advance(15s);
  EXPECT_EQ(printed_["a"], std::vector{1});
  EXPECT_EQ(nodes_->ask("b", trays_of_.at("b").ref(key), page{}), "a");
}

}  // namespace
}  // namespace muster::testing
