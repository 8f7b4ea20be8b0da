#include "muster/grid/services/problems/redaction.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/services/problems/findings.hpp"

namespace muster::grid::services::problems::redaction_tests {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(redaction, recognises_the_failures_that_released_replicas_have_stored) {
  EXPECT_EQ(read_failure("application 'a' is invalid: secret").summary, "application 'a' is invalid");
  EXPECT_EQ(read_failure("server 's' cannot be installed: secret").summary, "server 's' cannot be installed");
  EXPECT_EQ(read_failure("status 1; its error output ends with: secret").summary, "status 1");
  EXPECT_EQ(read_failure("it has rejected a reload: secret").summary, "it has rejected a reload");
}

TEST(redaction, writes_the_failures_that_released_replicas_recognise) {
  EXPECT_EQ(write_failure({"status 1", output_detail("a\r\nb\n")}), "status 1; its error output ends with: a | b");
  EXPECT_EQ(write_failure({"server 's' cannot be installed", ": secret"}), "server 's' cannot be installed: secret");
}

TEST(redaction, does_not_write_a_detail_that_no_marker_would_protect) {
  EXPECT_EQ(write_failure({"its installation has failed", ": secret"}), "its installation has failed");
  EXPECT_EQ(write_failure({"it has failed", ": secret is invalid: x"}), "it has failed");
}

TEST(redaction, leaves_a_message_without_details_alone) {
  EXPECT_EQ(read_failure(write_failure({"server 's' fails its check: 503", output_detail("\n")})).summary,
            "server 's' fails its check: 503");
}

TEST(redaction, hides_the_installation_failure_and_the_output_of_a_server) {
  node::protocol::server_status status;
  status.id = "web";
  status.condition.install_failure = "secret";
  status.condition.fault = node::protocol::server_fault::keeps_crashing;
  status.condition.last_failure = {.cause = "status 1", .output = "first\nsecret\n"};
  const auto found = examine_server(deployment::reported_server{"a", status});
  ASSERT_EQ(found.size(), 2U);
  for (const auto& one : found) {
    EXPECT_THAT(one.secret_detail, HasSubstr("secret"));
    EXPECT_THAT(one.summary, HasSubstr("'web'"));
    EXPECT_THAT(one.summary, Not(HasSubstr("secret")));
    const auto stored = read_failure(write_failure({one.summary, one.secret_detail}));
    EXPECT_EQ(stored.summary, one.summary);
    EXPECT_EQ(stored.secret_detail, one.secret_detail);
  }
}

}  // namespace
}  // namespace muster::grid::services::problems::redaction_tests
