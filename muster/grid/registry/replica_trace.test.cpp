#include "muster/grid/registry/replica/replica_trace.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace muster::grid::registry {
namespace {

using replication::message;

bool is_shown(const message& message, int level) {
  return trace_of(message, message_direction::sent, replication::peer_id{7}, level).has_value();
}

TEST(replica_trace, shows_the_opening_and_closing_of_sessions_from_level_2_on_and_keep_alives_at_level_3) {
  const std::vector<message> session_messages{replication::open{}, replication::opened{}, replication::refused{},
                                              replication::closed{}};
  const std::vector<message> keep_alive_and_ack{replication::append{}, replication::appended{}};
  for (const auto& message : session_messages) {
    EXPECT_FALSE(is_shown(message, /*level=*/1)) << message.index();
    EXPECT_TRUE(is_shown(message, /*level=*/2)) << message.index();
  }
  for (const auto& message : keep_alive_and_ack) {
    EXPECT_FALSE(is_shown(message, /*level=*/2)) << message.index();
    EXPECT_TRUE(is_shown(message, /*level=*/3)) << message.index();
  }
}

TEST(replica_trace, omits_messages_that_carry_changes_or_snapshots) {
  replication::append with_change;
  with_change.entries.push_back({lineage::serial{1}, replication::shared_bytes{bytes{1}}});
  EXPECT_FALSE(is_shown(with_change, /*level=*/9));
  EXPECT_FALSE(is_shown(replication::snapshot_chunk{}, /*level=*/9));
}

TEST(replica_trace, names_the_refusing_replica_and_the_reason) {
  replication::refused refusal;
  refusal.from.name = "Master";
  refusal.reason = replication::refusal::other_database;
  const auto line = trace_of(refusal, message_direction::received, replication::peer_id{7}, /*level=*/2);
  ASSERT_TRUE(line);
  EXPECT_EQ(line->name, "replica_message_received");
  std::map<std::string_view, std::string> fields;
  for (const auto& field : line->fields) fields[field.key] = field.value;
  EXPECT_EQ(fields["what"], "refuses a session");
  EXPECT_EQ(fields["peer"], "7");
  EXPECT_EQ(fields["replica"], "Master");
  EXPECT_EQ(fields["reason"], to_string(replication::refusal::other_database));
}

}  // namespace
}  // namespace muster::grid::registry
