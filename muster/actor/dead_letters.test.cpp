#include "muster/actor/dead_letters.hpp"

#include <gtest/gtest.h>

#include <variant>
#include <vector>

#include "muster/actor/test_system.hpp"

namespace muster::testing {
namespace {

using namespace std::chrono_literals;

struct order {
  static constexpr std::string_view message_name = "shop.order";
  int number{0};
};

class dead_letter_reporting : public ::testing::Test {
 protected:
  dead_letter_reporting() {
    env_.system.stop(stopped_.ref());
    env_.run();
  }
  test_system env_;
  probe<order> stopped_{env_.system, {.name = "gone"}};
};

TEST_F(dead_letter_reporting, reports_recipient_type_and_reason_to_subscribers) {
  probe<dead_letter> subscriber{env_.system};
  env_.system.dead_letters().subscribe(subscriber.ref());
  env_.system.dead_letters().subscribe(subscriber.ref());
  stopped_.ref().tell({1});
  env_.run();
  ASSERT_EQ(subscriber.messages().size(), 1U) << "a second subscription has no effect";
  EXPECT_EQ(subscriber.messages()[0].to, stopped_.ref());
  EXPECT_EQ(subscriber.messages()[0].type, "shop.order");
  EXPECT_EQ(subscriber.messages()[0].reason, dead_letter_reason::stopped);
  env_.system.dead_letters().unsubscribe(subscriber.ref());
  stopped_.ref().tell({2});
  env_.run();
  EXPECT_EQ(subscriber.messages().size(), 1U);
  EXPECT_EQ(env_.system.dead_letters().count(), 2U);
}

TEST_F(dead_letter_reporting, names_the_alternative_that_a_variant_held) {
  probe<dead_letter> subscriber{env_.system};
  env_.system.dead_letters().subscribe(subscriber.ref());
  const auto ref = env_.system.spawn<std::variant<int, order>>("v", [](const std::variant<int, order>&) {});
  env_.run();
  ref.tell(order{1});
  env_.system.stop(ref, stop_when::now);
  env_.run();
  ASSERT_EQ(subscriber.messages().size(), 1U);
  EXPECT_EQ(subscriber.messages()[0].type, "shop.order");
}

TEST_F(dead_letter_reporting, does_not_loop_when_a_subscriber_has_stopped_or_its_mailbox_is_full) {
  probe<dead_letter> subscriber{env_.system};
  env_.system.dead_letters().subscribe(subscriber.ref());
  env_.system.stop(subscriber.ref());
  env_.run();
  stopped_.ref().tell({1});
  env_.run();
  EXPECT_EQ(env_.system.dead_letters().count(), 1U);

  probe<dead_letter> full{env_.system, {.name = "full", .mailbox = {.capacity = 1}}};
  env_.system.dead_letters().subscribe(full.ref());
  stopped_.ref().tell({2});
  stopped_.ref().tell({3});
  env_.run();
  EXPECT_EQ(full.messages().size(), 1U);
  EXPECT_EQ(env_.system.dead_letters().count(dead_letter_reason::mailbox_full), 1U);
}

// The default limit is 10 lines in 10 seconds.
TEST_F(dead_letter_reporting, limits_the_log_rate_and_reports_how_many_lines_it_left_out) {
  for (int i = 0; i < 1000; ++i) {
    stopped_.ref().tell({i});
  }
  env_.run();
  ASSERT_EQ(env_.log.values("dead_letter", "to").size(), 10U);
  EXPECT_EQ(env_.log.values("dead_letter", "to")[0], "test/user/gone#1");
  EXPECT_EQ(env_.log.values("dead_letter", "reason")[0], "stopped");
  env_.advance(10s);
  stopped_.ref().tell({1000});
  env_.run();
  EXPECT_EQ(env_.log.values("dead_letter", "to").size(), 11U);
  EXPECT_EQ(env_.log.values("dead_letter", "left_out_before"), std::vector<std::string>{"990"});
  EXPECT_EQ(env_.system.dead_letters().count(), 1001U);
}

}  // namespace
}  // namespace muster::testing
