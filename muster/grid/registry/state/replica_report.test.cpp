#include "muster/grid/registry/state/replica_report.hpp"

#include <gtest/gtest.h>

#include <string>

#include "tests/support/golden.hpp"

namespace muster::grid::registry {
namespace {

using node::protocol::certificate_fault;
using node::protocol::disk_fault;

/// A release's bytes decode to the sample. Today's bytes begin with them, so that release reads them too.
void expect_golden_report(const std::string& name, const replica_report& sample) {
  SCOPED_TRACE(name);
  const bytes released = tests::golden("replica-endpoints-1").at(name);
  EXPECT_EQ(decode_replica_report(released).value(), sample);
  auto start = encode(sample);
  start.resize(released.size());
  EXPECT_EQ(tests::as_hex(start), tests::as_hex(released));
}

TEST(a_replicas_report, has_the_golden_bytes_with_each_appended_part) {
  const auto proxy_of = [](std::string_view name) { return catalog::encoded_proxy::indirect({name, ""}, "A"); };
  replica_report sample;
  sample.published = {.name = "r",
                      .client = proxy_of("c"),
                      .server = proxy_of("s"),
                      .internal = proxy_of("i"),
                      .session_manager = proxy_of("m"),
                      .admin_session_manager = proxy_of("a"),
                      .has_user_account_mapper = true};
  sample.host = "h";
  sample.condition.version = "0.1.0";
  expect_golden_report("endpoints", sample);

  sample.condition = {
      .version = "v", .disk = {disk_fault::filling, "d"}, .certificate = {certificate_fault::expiring, "e"}};
  sample.rollouts = {{.row_key = 7, .user = "b"}};
  sample.pauses_removal = true;
  sample.url = "u";
  expect_golden_report("with_condition", sample);

  sample.refuses_changes = true;
  expect_golden_report("with_refusal", sample);

  sample.refuses_changes = false;
  sample.slaves = {{"s", "w"}};
  sample.known_agents = {.started_ms = 300, .lost = {{"l", 5}}, .forgotten = {"f"}};
  expect_golden_report("with_members", sample);

  sample.conflicts = {{"x", "y"}};
  expect_golden_report("with_disputes", sample);
}

TEST(a_replicas_report, ends_as_in_0_8_0_before_the_newer_fields) {
  replica_report report;
  report.undecided_tail = "t";
  report.full_slaves = {"s"};
  report.rollouts = {{.id = "i", .wait = "w"}};
  const auto encoded = encode(report);
  const bytes end{1,
                  't',
                  1,
                  1,
                  's',
                  1,
                  1,
                  'i',
                  1,
                  'w',
                  /*problems*/ 0,
                  /*unreachable*/ 0,
                  /*settings*/ 0,
                  /*active_slaves_min*/ 0,
                  /*requires_token*/ 0};
  EXPECT_EQ(bytes(encoded.end() - std::ssize(end), encoded.end()), end);
}

TEST(a_replicas_report, ignores_the_fields_of_a_later_release) {
  replica_report report;
  report.problems = {{"a_later_kind", "node", "n", "it is broken", 5}};
  report.unreachable = {{"c", "10.0.0.3:4063"}};
  report.settings = {{"Muster.Registry.Arbiter", "etcd"}};
  report.active_slaves_min = 1;
  report.requires_token = true;
  auto encoded = encode(report);
  encoded.insert(encoded.end(), {3, 'n', 'e', 'w'});
  EXPECT_EQ(decode_replica_report(encoded).value(), report);
}

TEST(a_replicas_report, has_its_revocations_before_it_has_a_version) {
  replica_report report;
  report.revoked = {{"stolen", 1000}};
  EXPECT_EQ(decode_replica_report(encode(report)).value().revoked, report.revoked);
}

TEST(a_replicas_report, keeps_the_fault_of_each_warning) {
  replica_report report;
  for (const auto disk : {disk_fault::filling, disk_fault::failing}) {
    for (const auto chain : {certificate_fault::expiring, certificate_fault::lapsed, certificate_fault::unusable}) {
      report.condition = {"0.9.0", {disk, "one cause"}, {chain, "another cause"}};
      EXPECT_EQ(decode_replica_report(encode(report)).value().condition, report.condition);
    }
  }
}

TEST(a_replicas_report, is_corrupt_without_its_endpoints) {
  EXPECT_EQ(decode_replica_report(bytes{1, 1, 'r'}).error().code, errc::corrupt);
}

}  // namespace
}  // namespace muster::grid::registry
