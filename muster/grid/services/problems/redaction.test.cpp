#include "muster/grid/services/problems/redaction.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/services/problems/findings.hpp"

namespace muster::problems::redaction_tests {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(redaction, recognises_the_failures_that_released_replicas_have_stored) {
  EXPECT_EQ(without_secrets("application 'a' is invalid: secret"), "application 'a' is invalid");
  EXPECT_EQ(without_secrets("server 's' cannot be installed: secret"), "server 's' cannot be installed");
  EXPECT_EQ(without_secrets("status 1; its error output ends with: secret"), "status 1");
}

TEST(redaction, leaves_a_message_without_details_alone) {
  EXPECT_EQ(without_secrets(with_output("server 's' fails its check: 503", "\n")), "server 's' fails its check: 503");
}

TEST(redaction, hides_the_installation_failure_and_the_output_of_a_server) {
  node_protocol::server_status status;
  status.id = "web";
  status.condition.install_failure = "secret";
  status.condition.fault = node_protocol::server_fault::keeps_crashing;
  status.condition.last_failure = {.cause = "status 1", .output = "first\nsecret\n"};
  const auto found = examine_server(deployment::reported_server{"a", status});
  ASSERT_EQ(found.size(), 2U);
  for (const auto& one : found) {
    EXPECT_THAT(one.message, HasSubstr("secret"));
    const std::string redacted{without_secrets(one.message)};
    EXPECT_THAT(redacted, HasSubstr("'web'"));
    EXPECT_THAT(redacted, Not(HasSubstr("secret")));
  }
}

}  // namespace
}  // namespace muster::problems::redaction_tests
