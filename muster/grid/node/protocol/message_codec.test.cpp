#include "muster/grid/node/protocol/message_codec.hpp"

#include <gtest/gtest.h>

#include <limits>

#include "muster/grid/node/protocol/envelope.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::node::protocol {
namespace {

using namespace std::chrono_literals;

const auto proxy = catalog::encoded_proxy::indirect({"name", "category"}, "adapter");
const uuid id{{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16}};
const position sample_position{.database = id, .term = 2, .serial = 300};

// The values in the sample messages are arbitrary, but must match the bytes in tests/golden/nodes-1.hex.
std::map<std::string, to_replica> messages_to_replica() {
  return {{"hello", hello{1, 2, id, {"n", "os", "host", "release", "version", "machine", "/data", 8, 2}, {1, 2, 0.5}}},
          {"pong", pong{{1, 2, 0.5}}},
          {"subscription", subscription{/*is_wanted=*/true}},
          {"applied", applied{/*number=*/3, {"failure"}}},
          {"facet_reply", make_reply(5, inspection_result{facet_reply{/*is_ok=*/true, {200}}})},
          {"file_chunk", make_reply(6, inspection_result{file_chunk{"t", {{1}, 2, {3}}, /*is_at_end=*/true}})},
          {"reply", reply{4, error{errc::timed_out, "late"}}}};
}

std::map<std::string, to_node> messages_to_node() {
  const replica_status status{/*is_master=*/true, sample_position, {{"Master", proxy}}};
  const catalog::descriptor::server_plan plan{.id = "s",
                                              .application = "app",
                                              .executable = "exe",
                                              .options = {"-o"},
                                              .environment = {"A=b"},
                                              .working_directory = "/pwd",
                                              .user = "user",
                                              .activation = catalog::descriptor::activation_mode::always,
                                              .activation_timeout_s = 10,
                                              .deactivation_timeout_s = 20,
                                              .ice_version = 30603,
                                              .registers_process = true,
                                              .adapters = {{"a", "A", "group", /*has_server_lifetime=*/false}},
                                              .communicators = {{"service", {{"P", "v"}}}},
                                              .databases = {{"db", {{"Q", "w"}}}},
                                              .logs = {"log"},
                                              .allocation = 9};
  return {{"refusal", refusal{{errc::already_exists, "taken"}}},
          {"welcome", welcome{/*version=*/1, "Master", 30s, status}},
          {"replica_status", status},
          {"ping", ping{sample_position}},
          {"assignment",
           assignment{3, sample_position, /*is_complete=*/true, {plan}, {"dropped"}, {{"removed", "service"}}}},
          {"activate_adapter", request{1, activate_adapter{"s", "a"}}},
          {"start_server", request{2, start_server{"s"}}},
          {"stop_server", request{3, stop_server{"s"}}},
          {"signal_server", request{4, signal_server{"s", "SIGHUP"}}},
          {"enable_server", request{5, enable_server{"s", /*is_enabled=*/false}}},
          {"register_adapter", request{6, register_adapter{"s", "a", proxy}}},
          {"register_process", request{7, register_process{"s", proxy}}},
          {"facet_call", request{10, inspect{"s", facet_call{"f", "o", call_mode::idempotent, {{"k", "v"}}, {200}}}}},
          {"file_read", request{11, inspect{"s", file_read{file_kind::log, "l", file_position{{1}, 2, {3}}, 4, 5}}}},
          {"ping_node", request{8, ping_node{}}},
          {"shut_down_node", request{9, shut_down_node{}}}};
}

template <typename Message>
void expect_golden_bytes(const std::string& golden_file, const std::map<std::string, Message>& messages,
                         result<Message> (*decode)(byte_view)) {
  auto file = tests::golden(golden_file);
  for (const auto& [kind, message] : messages) {
    const auto encoded = encode(message);
    EXPECT_TRUE(encoded == file[kind]) << "[" << kind << "] " << tests::as_hex(encoded);
    EXPECT_EQ(encode(decode(encoded).value()), encoded) << kind;
    for (std::size_t size = 0; size != encoded.size(); ++size) {
      EXPECT_FALSE(decode(byte_view{encoded}.first(size))) << kind << " cut to " << size;
    }
  }
}

/// Each version has appended its fields to a report, so the golden report of an earlier version is the start of
/// today's.
void expect_golden_start(const std::string& golden_file, const report& sent) {
  const auto start = tests::as_hex(tests::golden(golden_file).at("report"));
  EXPECT_EQ(tests::as_hex(encode(sent)).substr(0, start.size()), start);
  const auto received = std::get<report>(decode_to_replica(encode(sent)).value());
  EXPECT_EQ(received.servers, sent.servers);
  EXPECT_EQ(received.node, sent.node);
  EXPECT_EQ(received.runs_programs, sent.runs_programs);
}

TEST(wire, each_message_has_the_bytes_of_version_1_and_is_refused_if_truncated) {
  expect_golden_bytes("nodes-1", messages_to_replica(), decode_to_replica);
  expect_golden_bytes("nodes-1", messages_to_node(), decode_to_node);
  const report sent{{{"s",
                      server_state::active,
                      /*pid=*/4711,
                      /*is_enabled=*/true,
                      /*starts_on_demand=*/false,
                      10s,
                      20s,
                      {{"a", proxy}}}}};
  expect_golden_start("nodes-1", sent);
  const auto encoded = encode(sent);
  for (std::size_t size = 0; size != encoded.size(); ++size) {
    EXPECT_FALSE(decode_to_replica(byte_view{encoded}.first(size))) << size;
  }
}

TEST(wire, version_2_adds_the_removal_notice) {
  expect_golden_bytes<to_node>("nodes-2", {{"removal_notice", removal_notice{{"s"}}}}, decode_to_node);
}

TEST(wire, version_3_adds_the_update_notice) {
  expect_golden_bytes<to_node>("nodes-3", {{"update_notice", update_notice{{"s"}, {"t"}}}}, decode_to_node);
}

TEST(wire, version_4_adds_draining_and_appends_conditions_to_a_report) {
  expect_golden_bytes<to_node>("nodes-4",
                               {{"drain_node", request{1, drain_node{true, 2ns}}},
                                {"withdraw_server", request{1, withdraw_server{"s", 2ns}}},
                                {"prove_server", request{1, await_server_ready{"s"}}}},
                               decode_to_node);
  expect_golden_bytes<to_replica>("nodes-4", {{"reload_notice", reload_notice{}}}, decode_to_replica);
  const server_condition condition{1, 2, server_fault::keeps_crashing, {3, "c", "o"}, "i", "k"};
  const report sent{
      {{.id = "s", .condition = condition}},
      node_condition{{"v", {disk_fault::filling, "d"}, {certificate_fault::expiring, "c"}}, /*is_drained=*/true}};
  expect_golden_start("nodes-4", sent);
}

TEST(wire, version_5_appends_ports_to_a_report) { expect_golden_start("nodes-5", {{{.id = "s", .port = {300}}}}); }

TEST(wire, version_6_adds_the_member_list_and_the_problem_report) {
  expect_golden_bytes<to_node>("nodes-6", {{"member_list", member_list{{{{"a"}}}}}}, decode_to_node);
  expect_golden_bytes<to_node>("nodes-6", {{"server_notice", server_notice{{{}}, {"s"}}}}, decode_to_node);
  expect_golden_bytes<to_replica>("nodes-6", {{"complaint", problem_report{"t"}}}, decode_to_replica);
}

TEST(wire, version_6_appends_the_terms_to_a_status) {
  const replica_status sent{.terms = {{1, id, 2, /*is_begun_by_copy=*/true}}};
  EXPECT_EQ(encode(sent), tests::golden("nodes-6")["replica_status"]);
  EXPECT_EQ(std::get<replica_status>(decode_to_node(encode(sent)).value()).terms, sent.terms);
}

TEST(wire, version_6_appends_warnings_to_a_report) {
  expect_golden_start("nodes-6-warnings", {{{.id = "s", .port = {300}, .warning = {"w"}}}});
}

TEST(wire, version_7_adds_the_missing_changes) {
  const missing_changes sent{{{{1, id, 2}}, /*serial=*/3}, {"s"}, {{"t", "a"}}};
  expect_golden_bytes<to_replica>("nodes-7", {{"missing_changes", sent}}, decode_to_replica);
}

TEST(wire, version_7_adds_the_revocation_list) {
  const revocation_list sent{{{"b", 300}}};
  expect_golden_bytes<to_replica>("nodes-7", {{"revocation_list_to_replica", sent}}, decode_to_replica);
  expect_golden_bytes<to_node>("nodes-7", {{"revocation_list_to_node", sent}}, decode_to_node);
}

TEST(a_known_grid, may_end_with_the_history_of_its_servers) {
  const known_grid stored{.database = id, .servers = server_history{{{"s", 3}}, {{"t", "a"}}}};
  EXPECT_EQ(envelope::open(encode_known_grid(stored))->content, tests::golden("nodes-7")["known_grid"]);
  EXPECT_EQ(decode_known_grid(encode_known_grid(stored)), stored);
}

TEST(wire, version_8_has_the_names_of_kept_servers) {
  const server_names names{.application = "a", .adapters = {{"i", "n", "g"}}, .service = {{"P", "v"}}};
  const missing_changes sent{.kept_servers = {{"t", "a"}}, .kept_names = {{"t", names}}};
  const auto expected = tests::golden("nodes-8")["missing_changes"];
  EXPECT_EQ(encode(sent), expected);
  EXPECT_EQ(std::get<missing_changes>(decode_to_replica(expected).value()), sent);
  const known_grid stored{.servers = server_history{}, .details = {{{"t", {5}}}, 2, {"b"}}};
  EXPECT_EQ(envelope::open(encode_known_grid(stored))->content, tests::golden("nodes-8")["known_grid"]);
  EXPECT_EQ(decode_known_grid(encode_known_grid(stored)), stored);
}

TEST(wire, version_8_has_usage_unexpected_exits_and_named_ports) {
  EXPECT_EQ(encode(usage_report{{{"s", {2, 3, 4}}}}), tests::golden("nodes-8")["usage_report"]);
  const report sent{{{.id = "s", .port = {300, {{"p", 80}}}, .warning = {"w"}, .ends = {2, 3, "c"}}}};
  auto expected = tests::golden("nodes-6-warnings").at("report");
  expected.append_range(bytes{1, 2, 3, 1, 'c', 1, 1, 'p', 80});
  EXPECT_EQ(encode(sent), expected);
  EXPECT_EQ(std::get<report>(decode_to_replica(expected).value()).servers, sent.servers);
}

TEST(wire, version_9_ends_a_report_with_a_refused_reload) {
  const report sent{.node = {.reload_refusal = "r"}};
  const auto expected = tests::golden("nodes-9")["report"];
  EXPECT_EQ(encode(sent), expected);
  EXPECT_EQ(std::get<report>(decode_to_replica(expected).value()).node, sent.node);
}

TEST(wire, version_9_ends_missing_changes_with_the_fingerprints_of_kept_servers) {
  const missing_changes sent{.kept_servers = {{"t", "a"}}, .kept_names = {{"t", {}}}, .kept_fingerprints = {{"t", 7}}};
  const auto expected = tests::golden("nodes-9-fingerprints")["missing_changes"];
  EXPECT_EQ(tests::as_hex(encode(sent)), tests::as_hex(expected));
  EXPECT_EQ(std::get<missing_changes>(decode_to_replica(expected).value()), sent);
}

TEST(wire, version_10_adds_the_unreached_replicas) {
  const unreached_replicas sent{{{"b", replica_port::client}, {"c", replica_port::internal}}};
  expect_golden_bytes<to_replica>("nodes-10", {{"unreached_replicas", sent}}, decode_to_replica);
}

TEST(wire, version_10_adds_the_log_notice) {
  expect_golden_bytes<to_replica>("nodes-10-logs", {{"log_notice", log_notice{"s"}}}, decode_to_replica);
}

TEST(an_inspection_of_a_slave, has_its_golden_bytes) {
  const std::map<std::string, inspection> samples{
      {"facet_call", facet_call{"f", "o", call_mode::idempotent, {{"k", "v"}}, {200}}},
      {"file_read", file_read{file_kind::log, "l", file_position{{1}, 2, {3}}, 4, 5}}};
  for (const auto& [name, sent] : samples) {
    const auto expected = tests::golden("inspections-1").at(name);
    EXPECT_EQ(tests::as_hex(encode_inspection(sent)), tests::as_hex(expected));
    EXPECT_EQ(encode_inspection(decode_inspection(expected).value()), expected);
  }
}

TEST(a_known_grid, is_stored_in_format_1) {
  const known_grid grid{.configured = {"h:1"}, .replicas = {{{"a"}}}};
  const auto stored = tests::golden("nodes-6")["known_grid"];
  EXPECT_EQ(encode_known_grid(grid), envelope::seal(grid.database, stored));
  EXPECT_EQ(decode_known_grid(stored).value(), grid);
  EXPECT_FALSE(decode_known_grid(encode_known_grid({.format = 2})));
}

TEST(a_running_server, is_stored_in_format_1) {
  const running_server server{1, {.id = "s"}, {.id = "t"}, {{"f", {{"P", "v"}}}}, 2, {}, {{"a", {}}}, 3, 4, "c", true};
  const auto stored = tests::golden("nodes-4")["running_server"];
  EXPECT_EQ(encode_running_server(server), envelope::seal(uuid{}, stored));
  EXPECT_EQ(encode_running_server(decode_running_server(stored).value()), encode_running_server(server));
  EXPECT_FALSE(decode_running_server(encode_running_server({.format = 2})));
}

TEST(stored_plans, with_a_flipped_bit_do_not_run_another_command) {
  const auto file = encode_stored_plans({.database = uuid{{7}}, .servers = {{.id = "s"}}});
  EXPECT_EQ(decode_stored_plans(file).value().servers.at(0).id, "s");
  for (std::size_t bit = 0; bit < 8 * file.size(); ++bit) {
    auto damaged = file;
    damaged[bit / 8] ^= static_cast<std::uint8_t>(1U << (bit % 8));
    EXPECT_FALSE(decode_stored_plans(damaged)) << bit;
  }
}

TEST(wire, nan_loads_and_out_of_range_durations_are_refused) {
  EXPECT_FALSE(decode_to_replica(encode(pong{{std::numeric_limits<float>::quiet_NaN(), 0, 0}})));
  EXPECT_FALSE(decode_to_node(encode(welcome{.session_timeout = -1s})));
  EXPECT_FALSE(decode_to_node(encode(welcome{.session_timeout = duration::max()})));
}

}  // namespace
}  // namespace muster::grid::node::protocol
