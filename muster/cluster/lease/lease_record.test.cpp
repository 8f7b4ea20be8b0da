#include "muster/cluster/lease/lease_record.hpp"

#include <gtest/gtest.h>

namespace muster::cluster {
namespace {

// Arbiters store this text, so it never changes.
const std::string record_of_version_1 =
    "muster-roster 1\nstamp 7\nholder bert\nroll-call\nevicted anna 11 5 10000\nactive bert 12 6 2500\n";

TEST(lease_record, reads_and_writes_version_1) {
  using std::chrono::milliseconds;
  const lease_record content{
      .stamp = lease_record_stamp{7},
      .has_roll_call = true,
      .entries = {{{"anna", node_incarnation{11}}, lease_record_stamp{5}, milliseconds{10'000}, true},
                  {{"bert", node_incarnation{12}}, lease_record_stamp{6}, milliseconds{2500}, false}}};
  EXPECT_EQ(to_text(content), record_of_version_1);
  EXPECT_EQ(parse_lease_record(record_of_version_1), content);
  EXPECT_EQ(parse_lease_record("muster-roster 1\nstamp 0\nnew\n"), lease_record{.is_new = true});
}

TEST(lease_record, refuses_any_other_text) {
  EXPECT_FALSE(parse_lease_record("muster-roster 2\nstamp 0\n"));
  for (const char* line : {"paused\n", "active carl 13\n", "active carl -1 8 2500\n", "active carl 13 8 0\n"}) {
    EXPECT_FALSE(parse_lease_record(record_of_version_1 + line)) << line;
  }
}

}  // namespace
}  // namespace muster::cluster
