#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <variant>

#include "muster/grid/catalog/change.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/grid/services/agents/messages.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::services::agents {
namespace {

// The values are arbitrary, but must match the bytes in tests/golden. Neighbouring members have different values, so
// the bytes change if two members swap places.

catalog::service_check golden_http_check() {
  return {{.id = "c",
           .name = "n",
           .notes = "o",
           .kind = catalog::check_kind::http,
           .interval_ms = 300,
           .remove_after_ms = 2,
           .target = "t",
           .timeout_ms = 3,
           .successes_before_passing = 4,
           .failures_before_warning = 5,
           .failures_before_critical = 6,
           .origin = {.address = "a", .machine = "m"},
           .method = "PUT",
           .headers = {"K: v"},
           .body = "b",
           .verifies_tls = false,
           .follows_redirects = true},
          {.status = catalog::health::warning, .output = "w", .is_initial = false}};
}

catalog::service_check golden_check(catalog::check_kind kind, catalog::health status) {
  return {{.kind = kind, .follows_redirects = false}, {.status = status}};
}

catalog::registration golden_registration() {
  return {.instance = {.name = "web", .port = 80, .address = "a", .id = "i", .tags = {"t"}, .meta = {{"k", "v"}}},
          .caller = "c",
          .passing_weight = 3,
          .warning_weight = 2,
          .allows_tag_override = true,
          .checks = {golden_http_check()},
          .since_ms = 1'700'000'000'000,
          .tagged_addresses = {{"wan", {.address = "w", .port = 443}}}};
}

catalog::host golden_host() {
  using enum catalog::check_kind;
  using enum catalog::health;
  return {.name = "n",
          .address = "a",
          .id = "i",
          .meta = {{"k", "v"}},
          .tagged_addresses = {{"wan", "w"}},
          .checks = {golden_check(ttl, passing), golden_check(tcp, warning), golden_check(maintenance, critical),
                     golden_check(grpc, passing), golden_check(external, passing)},
          .role = catalog::host_role::server};
}

std::map<std::string, from_agent> golden_from_agent() {
  return {{"machine_report_whole",
           machine_report{.is_whole = true, .host = golden_host(), .changed = {golden_registration()}}},
          {"machine_report_changes", machine_report{.removed = {"i", "j"}}},
          {"farewell", leave_notice{}},
          {"subscribe", subscribe{.topics = {"web", std::string{everything}, std::string{all_hosts}}}},
          {"unsubscribe", unsubscribe{}},
          {"change_topics", change_topics{.dropped = {"d"}, .added = {"a"}}},
          {"sync_mark_from_agent", sync_mark{.number = 300}},
          {"http_call", http_call{.id = 7,
                                  .method = "PUT",
                                  .target = "/t",
                                  .body = "b",
                                  .authorization = "u",
                                  .address = "a",
                                  .granted = "g"}},
          {"http_cancel", http_cancel{.id = 7}},
          {"wake_request", wake_request{.service = "web", .tags = {"t"}}}};
}

topic_update golden_whole_topic() {
  using enum source;
  return {.topic = "web",
          .is_whole = true,
          .owners = {{.name = "e"}, {.name = "n", .role = catalog::host_role::agent}},
          .changed = {{.key = "k",
                       .source = registered,
                       .record = golden_registration(),
                       .verdict = {.status = catalog::health::warning, .reason = "r"},
                       .owner = 1},
                      {.source = ice, .verdict = {.is_idle = true}},
                      {.source = deployed, .verdict = {.can_wake = true}, .node = "n", .server = "s"},
                      {.source = actors},
                      {.source = replicas}}};
}

std::map<std::string, to_agent> golden_to_agent() {
  return {
      {"rejection", rejection{.reason = "r"}},
      {"census_of_a_small_grid", replica_summary{.agents_heard = 3, .knows_services = true, .is_small = true}},
      {"census_with_a_master", replica_summary{.agents_heard = 300, .knows_services = true, .knows_master = true}},
      {"grid_facts", grid_facts{.knows_master = true,
                                .leader = "l",
                                .peers = {"p", "q"},
                                .tokens = {{.name = "n", .right = "read", .hash = "h"}},
                                .arbiter_endpoints = {"u"}}},
      {"outline_update_whole",
       summary_update{.is_whole = true, .changed = {{.name = "web", .tags = {"t"}, .is_claimed = true}}}},
      {"outline_update_changes", summary_update{.removed = {"db"}}},
      {"topic_update_whole", golden_whole_topic()},
      {"topic_update_changes", topic_update{.topic = std::string{everything},
                                            .removed = {{.service = "web", .key = "k"}},
                                            .changed_hosts = {golden_host()},
                                            .removed_hosts = {"m"}}},
      {"sync_mark_to_agent", sync_mark{.number = 300}},
      {"http_answer",
       http_answer{.id = 7, .status = 404, .content_type = "c", .body = "b", .headers = {{.name = "K", .value = "v"}}}},
      {"http_answer_event", http_answer{.id = 7, .is_event = true, .body = "e"}}};
}

std::map<std::string, from_agent> golden_to_confirmer() {
  return {{"versioned_report", versioned_report{{.incarnation = 300, .counter = 2}, {.removed = {"i"}}}},
          {"change_inquiries", change_machine_watches{.dropped = {"d"}, .added = {"a"}}},
          {"roll_call", live_agents_request{}}};
}

std::map<std::string, to_agent> golden_from_confirmer() {
  const machine_version version{.incarnation = 300, .counter = 3};
  return {{"attendance", live_agents_digest{.digest = 300, .is_partitioned = true}},
          {"roll", live_agents{.heard = {"m", "n"}}},
          {"stamped_update",
           stamped_update{{.topic = "w"}, {{"m", contact_state::heard, version}, {"n", contact_state::silent}}}},
          {"testimony", machine_status{{"m", contact_state::absent}, {.is_whole = true}}}};
}

std::map<std::string, to_agent> golden_staleness() { return {{"standing", staleness_notice{.is_stale = true}}}; }

/// Most messages have no `==`. But no two have the same bytes, so a decoded one is right if it encodes to them again.
template <typename Message>
void expect_golden_bytes(const std::string& file_name, const std::map<std::string, Message>& messages,
                         bytes (*write)(const Message&), result<Message> (*read)(byte_view)) {
  const auto file = tests::golden(file_name);
  for (const auto& [name, message] : messages) {
    SCOPED_TRACE(name);
    const bytes& expected = file.at(name);
    EXPECT_EQ(tests::as_hex(write(message)), tests::as_hex(expected));
    const auto decoded = read(expected);
    ASSERT_TRUE(decoded) << decoded.error().message;
    EXPECT_EQ(tests::as_hex(write(*decoded)), tests::as_hex(expected));
    for (std::size_t size = 0; size != expected.size(); ++size) {
      EXPECT_FALSE(read(byte_view{expected}.first(size))) << "cut to " << size;
    }
  }
}

template <typename Message>
std::size_t count_kinds(const std::map<std::string, Message>& messages) {
  std::set<std::size_t> kinds;
  for (const auto& entry : messages) kinds.insert(entry.second.index());
  return kinds.size();
}

TEST(agent_wire, each_message_from_an_agent_has_the_bytes_of_version_1_and_is_refused_if_truncated) {
  expect_golden_bytes<from_agent>("agents-1", golden_from_agent(), encode, decode_from_agent);
}

TEST(agent_wire, each_message_to_an_agent_has_the_bytes_of_version_1_and_is_refused_if_truncated) {
  expect_golden_bytes<to_agent>("agents-1", golden_to_agent(), encode, decode_to_agent);
}

TEST(agent_wire, the_messages_of_confirmers_have_the_bytes_of_version_2) {
  expect_golden_bytes<from_agent>("agents-2", golden_to_confirmer(), encode, decode_from_agent);
  expect_golden_bytes<to_agent>("agents-2", golden_from_confirmer(), encode, decode_to_agent);
}

TEST(agent_wire, a_staleness_notice_has_the_bytes_of_version_8_of_the_session) {
  expect_golden_bytes<to_agent>("nodes-8", golden_staleness(), encode, decode_to_agent);
}

TEST(agent_wire, the_hash_of_a_name_in_a_digest_is_the_same_in_every_release) {
  EXPECT_EQ(hash_of_name("node-1"), 0x7a49fc358300ae44U);
}

TEST(agent_wire, stored_snapshot_has_the_bytes_of_format_1) {
  const stored_snapshot stored{.saved_at_ms = 300,
                               .last_contact_ms = 2,
                               .is_handed_over = true,
                               .ttls = {{"c", 7}},
                               .facts = grid_facts{.leader = "l"},
                               .topics = {"w"},
                               .content = {.stamps = {{"m", contact_state::heard, {4, 5}}}}};
  expect_golden_bytes<stored_snapshot>("agents-2", {{"stored_knowledge", stored}}, encode, decode_stored_snapshot);
}

TEST(agent_wire, stored_ttls_have_the_bytes_of_format_1) {
  const stored_ttls stored{.extended = {{"c", 7}}};
  expect_golden_bytes<stored_ttls>("alive-1", {{"extended_ttls", stored}}, encode, decode_stored_ttls);
}

TEST(agent_wire, every_kind_of_message_and_every_golden_message_has_a_sample) {
  EXPECT_EQ(count_kinds(golden_from_agent()) + count_kinds(golden_to_confirmer()), std::variant_size_v<from_agent>);
  EXPECT_EQ(count_kinds(golden_to_agent()) + count_kinds(golden_from_confirmer()) + count_kinds(golden_staleness()),
            std::variant_size_v<to_agent>);
  EXPECT_EQ(tests::golden("agents-1").size(), golden_from_agent().size() + golden_to_agent().size());
}

TEST(agent_wire, a_nodes_session_carries_the_messages_as_agent_data) {
  const node::protocol::agent_data data{{0x06, 0x07}};
  expect_golden_bytes<node::protocol::to_replica>("agent-data-1", {{"to_replica", data}}, node::protocol::encode,
                                                  node::protocol::decode_to_replica);
  expect_golden_bytes<node::protocol::to_node>("agent-data-1", {{"to_node", data}}, node::protocol::encode,
                                               node::protocol::decode_to_node);
}

TEST(agent_wire, the_changes_of_tokens_have_their_golden_bytes) {
  expect_golden_bytes<catalog::change>("tokens-1",
                                       {{"put_token", catalog::put_token{{.name = "n", .right = "read", .hash = "h"}}},
                                        {"remove_token", catalog::remove_token{.name = "n"}}},
                                       catalog::encode, catalog::decode);
}

}  // namespace
}  // namespace muster::grid::services::agents
