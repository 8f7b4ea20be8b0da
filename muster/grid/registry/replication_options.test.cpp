#include "muster/grid/registry/replica/replication_options.hpp"

#include <gtest/gtest.h>

namespace muster::grid::registry {
namespace {

using std::chrono::milliseconds;

TEST(replication_options, follow_the_settings) {
  daemon::registry_settings settings;
  settings.replica_name = "S";
  settings.start = {};
  settings.replication = {.acknowledge_timeout = milliseconds{1},
                          .heartbeat_interval = milliseconds{2},
                          .master_silence_timeout = milliseconds{3},
                          .discovery_timeout = milliseconds{4},
                          .active_slaves_min = 5,
                          .slaves_max = 6,
                          .log_changes_max = 7,
                          .log_bytes_max = 8,
                          .snapshot_chunk_bytes = 9,
                          .in_flight_bytes_max = 10,
                          .batch_changes_max = 11};
  settings.requests.changes_waiting_max = 12;
  const auto options = to_replication_options(settings);
  EXPECT_EQ(options.name, "S");
  EXPECT_EQ(options.role, replication::role::slave);
  EXPECT_EQ(options.acknowledge_timeout, milliseconds{1});
  EXPECT_EQ(options.heartbeat_interval, milliseconds{2});
  EXPECT_EQ(options.master_silence_timeout, milliseconds{3});
  EXPECT_EQ(options.startup_check_timeout, milliseconds{4});
  EXPECT_EQ(options.search_timeout, milliseconds{4});
  EXPECT_EQ(options.active_slaves_min, 5U);
  EXPECT_EQ(options.sessions_max, 6U);
  EXPECT_EQ(options.log_entries_max, 7U);
  EXPECT_EQ(options.log_bytes_max, 8U);
  EXPECT_EQ(options.message_bytes_max, 9U);
  EXPECT_EQ(options.batch_changes_max, 11U);
  EXPECT_EQ(options.proposals_max, 12U);
}

}  // namespace
}  // namespace muster::grid::registry
