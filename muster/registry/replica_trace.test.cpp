#include "muster/registry/replica_trace.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace muster::registry {
namespace {

using replication::message;

bool is_shown(const message& message, int level) {
  return trace_of(message, message_direction::sent, replication::peer_id{7}, level).has_value();
}

TEST(replica_trace, shows_the_opening_and_closing_of_sessions_from_level_2_on_and_keep_alives_at_level_3) {
  const std::vector<message> attempts{replication::open{}, replication::opened{}, replication::refused{},
                                      replication::closed{}};
  const std::vector<message> alive{replication::append{}, replication::appended{}};
  for (const auto& message : attempts) {
    EXPECT_FALSE(is_shown(message, 1)) << message.index();
    EXPECT_TRUE(is_shown(message, 2)) << message.index();
  }
  for (const auto& message : alive) {
    EXPECT_FALSE(is_shown(message, 2)) << message.index();
    EXPECT_TRUE(is_shown(message, 3)) << message.index();
  }
}

TEST(replica_trace, omits_messages_that_carry_changes_or_snapshots) {
  replication::append some;
  some.entries.push_back({replication::serial{1}, replication::shared_bytes{bytes{1}}});
  EXPECT_FALSE(is_shown(some, 9));
  EXPECT_FALSE(is_shown(replication::snapshot_chunk{}, 9));
}

TEST(replica_trace, names_the_refusing_replica_and_the_reason) {
  replication::refused denial;
  denial.from.name = "Master";
  denial.reason = replication::refusal::other_database;
  const auto line = trace_of(denial, message_direction::received, replication::peer_id{7}, 2);
  ASSERT_TRUE(line);
  EXPECT_EQ(line->name, "replica_message_received");
  std::map<std::string_view, std::string> said;
  for (const auto& field : line->fields) said[field.key] = field.value;
  EXPECT_EQ(said["what"], "refuses a session");
  EXPECT_EQ(said["peer"], "7");
  EXPECT_EQ(said["replica"], "Master");
  EXPECT_EQ(said["reason"], to_string(replication::refusal::other_database));
}

}  // namespace
}  // namespace muster::registry
