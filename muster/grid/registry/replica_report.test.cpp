#include "muster/grid/registry/replica_report.hpp"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/golden.hpp"

namespace muster::registry {
namespace {

/// The struct has no `==`. But no two values have the same bytes, so a decoded one is right if it encodes to them
/// again.
void expect_golden_endpoints(const std::string& name, const replica_report& sample) {
  SCOPED_TRACE(name);
  const bytes expected = tests::golden("replica-endpoints-1").at(name);
  EXPECT_EQ(tests::as_hex(encode(sample)), tests::as_hex(expected));
  EXPECT_EQ(tests::as_hex(encode(decode_replica_report(expected).value())), tests::as_hex(expected));
}

TEST(the_endpoints_of_a_replica, have_the_golden_bytes_with_each_appended_part) {
  const auto proxy_of = [](std::string_view name) { return catalog::encoded_proxy::indirect({name, ""}, "A"); };
  replica_report sample{.published = {.name = "r",
                                      .client = proxy_of("c"),
                                      .server = proxy_of("s"),
                                      .internal = proxy_of("i"),
                                      .session_manager = proxy_of("m"),
                                      .admin_session_manager = proxy_of("a"),
                                      .has_user_account_mapper = true},
                        .host = "h"};
  expect_golden_endpoints("endpoints", sample);

  sample.condition = {.version = "v",
                      .disk = {node_protocol::disk_fault::filling, "d"},
                      .certificate = {node_protocol::certificate_fault::expiring, "e"}};
  sample.driven_rollouts = {7};
  sample.pauses_removal = true;
  sample.url = "u";
  sample.rollout_users = {"b"};
  expect_golden_endpoints("with_condition", sample);

  sample.refuses_changes = true;
  expect_golden_endpoints("with_refusal", sample);

  sample.refuses_changes = false;
  sample.slaves = {{"s", "w"}};
  sample.roster = {.started_ms = 300, .lost = {{"l", 5}}, .forgotten = {"f"}};
  expect_golden_endpoints("with_members", sample);

  sample.disputes = {{"x", "y"}};
  expect_golden_endpoints("with_disputes", sample);

  sample.full_slaves = {"s"};
  EXPECT_EQ(decode_replica_report(encode(sample)).value().full_slaves, sample.full_slaves);
}

}  // namespace
}  // namespace muster::registry
