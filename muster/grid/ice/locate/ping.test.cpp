#include <gtest/gtest.h>

#include "muster/grid/ice/locate/ping.hpp"
#include "tests/support/running_replica.hpp"

namespace muster::grid::ice {
namespace {

TEST(ping, names_the_replica_that_answers_and_the_endpoint_that_does_not) {
  tests::running_replica replica;
  replica.wait_until_ready();
  const auto answers =
      ping_locator(replica.client_proxy("T/Locator") + ":tcp -h 127.0.0.1 -p 1", std::chrono::seconds{5}, os::now);
  ASSERT_TRUE(answers) << answers.error().message;
  ASSERT_EQ(answers->size(), 2U);
  EXPECT_TRUE(answers->front().is_up) << answers->front().failure;
  EXPECT_EQ(answers->front().registry, "T/Registry");
  EXPECT_GT(answers->front().round_trip, duration{});
  EXPECT_FALSE(answers->back().is_up);
  EXPECT_FALSE(answers->back().failure.empty());
  EXPECT_EQ(answers->back().failure.find('\n'), std::string::npos);
}

TEST(ping, gives_up_on_a_silent_endpoint_after_the_timeout) {
  const Ice::CommunicatorHolder holder{Ice::InitializationData{}};
  // This adapter listens, but never dispatches a request.
  const auto silent = holder->createObjectAdapterWithEndpoints("", "tcp -h 127.0.0.1");
  const auto text = holder->proxyToString(silent->createProxy({"Locator", "T"}));
  const auto start_time = os::now();
  const auto answers = ping_locator(text, std::chrono::milliseconds{200}, os::now);
  ASSERT_TRUE(answers);
  EXPECT_FALSE(answers->front().is_up);
  EXPECT_LT(os::now() - start_time, std::chrono::seconds{20});
}

TEST(ping, needs_a_proxy_with_endpoints) {
  for (const std::string text : {"", "T/Locator", "T/Locator @ Adapter", "T/Locator:tcp -p"}) {
    const auto answers = ping_locator(text, std::chrono::seconds{1}, os::now);
    ASSERT_FALSE(answers) << text;
    EXPECT_EQ(answers.error().code, errc::invalid_argument);
  }
}

}  // namespace
}  // namespace muster::grid::ice
