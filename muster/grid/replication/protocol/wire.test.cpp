#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <array>

#include "muster/grid/replication/journal/diverged_tail.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/master/snapshot_sender.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/protocol/framing.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "tests/support/golden.hpp"

namespace muster::grid::replication {
namespace {

bytes some_bytes() { return *rc::gen::arbitrary<bytes>(); }

self_description some_description() {
  prng source{*rc::gen::arbitrary<std::uint64_t>()};
  self_description out;
  out.name = *rc::gen::arbitrary<std::string>();
  out.versions = {*rc::gen::arbitrary<std::uint8_t>(), *rc::gen::arbitrary<std::uint8_t>()};
  out.incarnation = uuid::random(source);
  out.role = *rc::gen::element(role::master, role::slave);
  out.phase = static_cast<phase>(*rc::gen::inRange(0, static_cast<int>(phase::read_only) + 1));
  if (*rc::gen::arbitrary<bool>()) {
    out.history.database = uuid::random(source);
    out.history.terms.begin({.number = 1 + source.below(9), .id = uuid::random(source)}, serial{1});
    out.history.last = serial{source.below(1000)};
    out.history.acknowledged = serial{source.below(out.history.last.value() + 1)};
  }
  out.report = some_bytes();
  return out;
}

std::vector<log_entry> some_entries(serial after) {
  std::vector<log_entry> out;
  for (int i = *rc::gen::inRange(0, 5); i > 0; --i) {
    after = lineage::next(after);
    out.push_back({after, shared_bytes{some_bytes()}});
  }
  return out;
}

replica_set some_replica_set() {
  replica_set out{*rc::gen::arbitrary<std::uint64_t>(), *rc::gen::arbitrary<bool>(), {}};
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i) {
    out.replicas.push_back({*rc::gen::arbitrary<std::string>(), some_bytes()});
  }
  return out;
}

message some_message() {
  const auto number = [] { return *rc::gen::arbitrary<std::uint64_t>(); };
  const session_id session{number()};
  switch (*rc::gen::inRange(0, 10)) {
    case 0: return describe{number(), some_description()};
    case 1: return description{number(), some_description()};
    case 2:
      return open{number(), *rc::gen::element(open_purpose::follow, open_purpose::copy), *rc::gen::arbitrary<bool>(),
                  some_description()};
    case 3: return refused{number(), refusal::split_brain, *rc::gen::arbitrary<std::string>(), some_description()};
    case 4:
      return opened{number(), session, /*version=*/1, catch_up_plan::snapshot, some_description(), some_replica_set()};
    case 5: {
      append out;
      out.session = session;
      out.master_term.number = number();
      out.previous = serial{static_cast<std::uint64_t>(*rc::gen::inRange(0, 1'000'000))};
      out.entries = some_entries(out.previous);
      out.acknowledged = serial{number()};
      out.active = *rc::gen::arbitrary<bool>();
      out.lacks_arbiter = *rc::gen::arbitrary<bool>();
      if (*rc::gen::arbitrary<bool>()) out.replicas = some_replica_set();
      out.replica_set_version = number();
      return out;
    }
    case 6: {
      appended out{session, serial{number()}, number()};
      if (*rc::gen::arbitrary<bool>()) out.report = some_bytes();
      return out;
    }
    case 7: {
      snapshot_chunk out;
      out.session = session;
      out.index = number();
      out.is_last = *rc::gen::arbitrary<bool>();
      out.content = shared_bytes{some_bytes()};
      out.history = some_description().history;
      out.recent = some_entries(out.history.acknowledged);
      return out;
    }
    case 8: return snapshot_received{session, number()};
    default: return closed{session, refusal::missed_bound, *rc::gen::arbitrary<std::string>()};
  }
}

// --- golden files ---

uuid uuid_of(std::uint8_t octet) {
  std::array<std::uint8_t, 16> out{};
  out.fill(octet);
  return uuid{out};
}

self_description a_slave() {
  self_description out;
  out.versions = {1, 2};
  out.name = "slave1";
  out.incarnation = uuid_of(0xaa);
  out.role = role::slave;
  out.phase = phase::searching;
  out.history.database = uuid_of(0xbb);
  out.history.terms.begin({.number = 1, .id = uuid_of(0xc1)}, serial{1});
  out.history.terms.begin({.number = 2, .id = uuid_of(0xc2)}, serial{300});
  out.history.last = serial{400};
  out.history.acknowledged = serial{399};
  out.history.replicated = serial{398};
  out.report = {0xee, 0xef};
  return out;
}

TEST(replication_golden_file, holds_every_kind_of_message) {
  const session_id session{0x0102030405060708};
  const replica_set replicas{/*version=*/7, /*master_first=*/true, {{"Master", {0xe0}}, {"slave1", {0xe1}}}};
  const std::vector<log_entry> entries{{serial{401}, shared_bytes{bytes{1, 2}}}, {serial{402}, shared_bytes{bytes{3}}}};
  const auto encode_version_1 = [](const message& content) { return encode(content, /*session_version=*/1); };
  tests::expect_golden<message>(
      "replication-1",
      {{"describe", describe{/*round=*/300, a_slave()}},
       {"description", description{/*round=*/300, a_slave()}},
       {"open", open{/*attempt=*/9, open_purpose::follow, /*wants_snapshot=*/true, a_slave()}},
       {"refused", refused{/*attempt=*/9, refusal::split_brain, "why", a_slave()}},
       {"opened", opened{/*attempt=*/9, session, /*version=*/1, catch_up_plan::snapshot, a_slave(), replicas}},
       // `append` ends with the fields acknowledged, active, replicas and replica_set_version.
       {"append", append{session, {2, uuid_of(0xc2)}, serial{400}, entries, serial{400}, true, replicas, 7}},
       {"append_heartbeat", append{session, {2, uuid_of(0xc2)}, serial{400}, {}, serial{400}, true, {}, 7}},
       {"appended", appended{session, serial{402}, 7, bytes{0xee}}},
       {"snapshot_chunk", snapshot_chunk{session,
                                         3,
                                         /*is_last=*/true,
                                         shared_bytes{bytes{5, 6}},
                                         a_slave().history,
                                         {{serial{400}, shared_bytes{bytes{1}}}}}},
       {"snapshot_received", snapshot_received{session, /*next_index=*/4}},
       {"closed", closed{session, refusal::missed_bound, "why"}}},
      encode_version_1, [](const bytes& content) { return decode(content); });
  tests::expect_golden<message>("replication-3",
                                {{"rejoin", rejoin{uuid_of(0xdd), rejoin::step::failed, "why", a_slave()}}},
                                encode_version_1, [](const bytes& content) { return decode(content); });
}

TEST(replication_golden_file, holds_the_heartbeat_of_a_master_that_lacks_the_arbiter) {
  const append heartbeat{.session = session_id{0x0102030405060708},
                         .master_term = {2, uuid_of(0xc2)},
                         .previous = serial{400},
                         .entries = {},
                         .acknowledged = serial{400},
                         .active = true,
                         .replicas = {},
                         .replica_set_version = 7,
                         .lacks_arbiter = true};
  tests::expect_golden<message>(
      "replication-4", {{"heartbeat_without_arbiter", heartbeat}},
      [](const message& content) { return encode(content, version_with_arbiter_state); },
      [](const bytes& content) { return decode(content); });
}

self_description a_new_slave(const uuid& disk, const evidence& shown = {}) {
  return {{1, 2}, "s", uuid_of(0xaa), role::slave, phase::searching, /*history=*/{}, {0xee}, disk, shown};
}

/// The only chunk that a sender makes of an empty state.
message last_chunk_with(std::uint64_t digest) {
  struct empty_source final : snapshot_source {
    std::optional<bytes> next_chunk(std::size_t /*bytes_max*/) override { return std::nullopt; }
  };
  const options defaults;
  snapshot_sender sender{std::make_unique<empty_source>(), /*position=*/{}, /*recent=*/{}, digest, defaults};
  std::vector<message> chunks;
  sender.poll_chunks(session_id{8}, instant{}, chunks);
  return chunks.at(0);
}

TEST(replication_golden_file, holds_the_optional_fields) {
  const uuid disk = uuid_of(0xdd);
  const evidence whole{.has_active_slaves = true, .digest = 0x11, .last_change = 0x22};
  tests::expect_golden<message>(
      "replication-2",
      {{"describe_with_disk", describe{/*round=*/7, a_new_slave(disk)}},
       {"describe_with_names", describe{/*round=*/7, a_new_slave({}), /*remembered=*/{"m", "n"}}},
       {"describe_with_evidence", describe{/*round=*/7, a_new_slave(disk, whole)}},
       {"description_with_evidence", description{/*round=*/7, a_new_slave({}, {.digest = 0x11})}},
       {"open_with_evidence",
        open{/*attempt=*/9, open_purpose::follow, /*wants_snapshot=*/true, a_new_slave({}, {.last_change = 0x22})}},
       {"refused_with_evidence", refused{/*attempt=*/9, refusal::split_brain, "why", a_new_slave(disk, whole)}},
       {"last_chunk_with_digest", last_chunk_with(0x1122)}},
      [](const message& content) { return encode(content, /*session_version=*/1); },
      [](const bytes& content) { return decode(content); });
}

TEST(replication_golden_file, holds_a_whole_frame_and_the_parts_of_a_split_one) {
  const auto file = tests::golden("replication-frames-1");
  const bytes content{0x0a, 0x0b, 0x0c};
  EXPECT_EQ(to_frames(content, /*number=*/300), std::vector<bytes>{file.at("whole")});
  EXPECT_EQ(to_frames(content, /*number=*/300, /*payload_bytes_max=*/2),
            (std::vector<bytes>{file.at("first_part"), file.at("second_part")}));
  frame_assembly assembly;
  EXPECT_EQ(assembly.add(file.at("whole")).value(), content);
  EXPECT_EQ(assembly.add(file.at("first_part")).value(), std::nullopt);
  EXPECT_EQ(assembly.add(file.at("second_part")).value(), content);
}

TEST(replication_golden_file, holds_the_later_versions_of_the_durable_meta) {
  lineage::lineage one_term;
  one_term.begin({.number = 1, .id = uuid_of(0xc1)}, serial{1});
  durable_meta forced;
  forced.previous_terms = one_term;
  forced.abandoned = {.term = 3, .last = serial{4}};
  durable_meta appointed;
  appointed.appointed = {.name = "a", .role = role::slave};
  appointed.disk = uuid_of(0xdd);
  durable_meta damaged;
  damaged.lost = {history{uuid_of(0xbb), one_term, serial{5}, serial{4}, serial{3}}};
  tests::expect_golden<durable_meta>(
      "durable-meta-2", {{"version_2", forced}, {"version_3", appointed}, {"version_4", damaged}},
      [](const durable_meta& meta) { return encode(meta); }, [](const bytes& content) { return decode_meta(content); });
}

TEST(replication_golden_file, holds_the_durable_meta) {
  tests::expect_golden<durable_meta>(
      "durable-meta-1",
      {{"new", durable_meta{}}, {"master", durable_meta{a_slave().history, role::master, {{"slave1", {0xe1}}}}}},
      [](const durable_meta& meta) { return encode(meta); }, [](const bytes& content) { return decode_meta(content); });
}

RC_GTEST_PROP(message_codec, round_trips_every_message, ()) {
  const message sent = some_message();
  const auto decoded = decode(encode(sent, /*session_version=*/1));
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(*decoded == sent);
}

RC_GTEST_PROP(message_codec, refuses_every_message_that_was_cut_short, ()) {
  const message sent = some_message();
  bytes content = encode(sent, /*session_version=*/1);
  content.resize(static_cast<std::size_t>(*rc::gen::inRange(0, static_cast<int>(content.size()))));
  RC_ASSERT(!decode(content).has_value());
}

TEST(message_codec, ignores_fields_that_a_later_version_appends_to_a_handshake) {
  bytes content = encode(describe{}, /*session_version=*/1);
  content.insert(content.end(), {1, 2, 3});
  EXPECT_TRUE(decode(content));
}

TEST(message_codec, refuses_versions_and_kinds_that_it_does_not_know) {
  bytes content = encode(appended{}, /*session_version=*/1);
  // Byte 0 is the version, and byte 1 the kind of message.
  content[0] = supported_versions.max + 1;
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  content[0] = 1;
  content[1] = 200;
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  content[0] = handshake_version;
  content[1] = 7;  // a known kind, but not a handshake message
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  EXPECT_EQ(decode(bytes{}).error().code, errc::corrupt);
}

TEST(message_codec, refuses_more_replicas_than_a_master_can_have) {
  append heartbeat;
  // 1,001 replicas are the master and 1,000 slaves, the most that Muster.Registry.SlavesMax allows.
  heartbeat.replicas = replica_set{/*version=*/1, /*master_first=*/true, std::vector<replica_info>(1'001)};
  EXPECT_TRUE(decode(encode(heartbeat, /*session_version=*/1)));
  heartbeat.replicas->replicas.resize(100'000);
  EXPECT_FALSE(decode(encode(heartbeat, /*session_version=*/1)));
}

TEST(version, is_the_highest_that_both_replicas_support) {
  EXPECT_EQ(common_version({1, 3}, {2, 5}), 3);
  EXPECT_EQ(common_version({1, 1}, {1, 1}), 1);
  EXPECT_EQ(common_version({1, 1}, {2, 3}), std::nullopt);
  EXPECT_EQ(common_version({4, 6}, {1, 3}), std::nullopt);
}

RC_GTEST_PROP(framing, reassembles_messages_from_frames_in_any_order, ()) {
  std::vector<bytes> sent;
  std::vector<bytes> frames;
  for (std::uint64_t number = 0; number < 3; ++number) {
    sent.push_back(some_bytes());
    for (auto& frame : to_frames(sent.back(), number, /*payload_bytes_max=*/5)) {
      frames.push_back(frame);
      if (*rc::gen::inRange(0, 4) == 0) frames.push_back(frame);
    }
  }
  prng random{*rc::gen::arbitrary<std::uint64_t>()};
  for (std::size_t i = frames.size(); i > 1; --i) {
    std::swap(frames[i - 1], frames[random.below(i)]);
  }
  frame_assembly assembly;
  std::vector<bytes> arrived;
  for (const auto& frame : frames) {
    auto assembled = assembly.add(frame);
    RC_ASSERT(assembled.has_value());
    if (*assembled) arrived.push_back(**assembled);
  }
  for (const auto& message : sent) {
    RC_ASSERT(std::ranges::count(arrived, message) >= 1);
  }
}

TEST(framing, sends_a_chunk_of_the_usual_size_as_one_frame) {
  snapshot_chunk chunk;
  chunk.content = shared_bytes{bytes(options{}.message_bytes_max, 1)};
  EXPECT_EQ(to_frames(encode(chunk, /*session_version=*/1), /*number=*/1).size(), 1U);
}

TEST(framing, limits_the_memory_of_incomplete_messages) {
  frame_assembly assembly{/*bytes_max=*/1000};
  const auto frames = to_frames(bytes(3000, 1), /*number=*/1, /*payload_bytes_max=*/400);
  bool is_refused = false;
  for (const auto& frame : frames) {
    auto assembled = assembly.add(frame);
    is_refused = is_refused || !assembled;
    EXPECT_FALSE(assembled && *assembled);
  }
  EXPECT_TRUE(is_refused);
}

TEST(framing, drops_the_oldest_of_many_incomplete_messages) {
  frame_assembly assembly;
  std::vector<std::vector<bytes>> frames_by_message;
  for (std::uint64_t number = 1; number <= 20; ++number) {
    frames_by_message.push_back(
        to_frames(bytes(20, static_cast<std::uint8_t>(number)), number, /*payload_bytes_max=*/10));
    ASSERT_EQ(frames_by_message.back().size(), 2U);
    EXPECT_FALSE(*assembly.add(frames_by_message.back()[0]));
  }
  EXPECT_FALSE(*assembly.add(frames_by_message.front()[1])) << "its first part was dropped";
  EXPECT_TRUE(*assembly.add(frames_by_message.back()[1]));
}

TEST(durable_meta, round_trips_and_rejects_a_later_format) {
  durable_meta meta;
  meta.last_role = role::slave;
  meta.known_replicas = {{"Master", {1, 2}}, {"odd / name ☃", {}}};
  EXPECT_EQ(*decode_meta(encode(meta)), meta);
  bytes later_format = encode(meta);
  meta.previous_terms = a_slave().history.terms;
  EXPECT_EQ(*decode_meta(encode(meta)), meta);
  meta.abandoned = abandoned_history{.term = 7, .last = serial{300}};
  meta.previous_terms.reset();
  EXPECT_EQ(*decode_meta(encode(meta)), meta);
  later_format[0] = 9;  // byte 0 is the format version
  EXPECT_EQ(decode_meta(later_format).error().code, errc::incompatible);
  EXPECT_FALSE(decode_meta(bytes{}));
}

TEST(durable_meta, restored_from_a_backup_has_no_role) {
  durable_meta meta;
  meta.last_role = role::master;
  EXPECT_EQ(decode_meta(*mark_restored(encode(meta)))->last_role, std::nullopt);
}

TEST(diverged_tail, is_read_whole_or_refused) {
  diverged_tail tail;
  tail.replica = "Old / Master";
  tail.old_history.last = serial{8};
  tail.master_term.number = 2;
  tail.entries = {{serial{7}, shared_bytes{bytes{1, 2}}}, {serial{8}, shared_bytes{bytes{}}}};
  prng source{3};
  tail.old_history.database = uuid::random(source);
  tail.old_history.terms.begin({.number = 1, .id = uuid::random(source)}, serial{1});
  const bytes file = encode(tail);
  EXPECT_EQ(*decode_tail(file), tail);
  for (std::size_t i = 0; i < file.size(); ++i) {
    bytes damaged = file;
    damaged[i] ^= 1U;
    EXPECT_FALSE(decode_tail(damaged)) << "byte " << i;
    damaged.resize(i);
    EXPECT_FALSE(decode_tail(damaged)) << "cut to " << i;
  }
}

TEST(diverged_tail, has_a_file_name_that_is_safe_whatever_the_replica_is_called) {
  diverged_tail tail;
  tail.replica = "../../etc/☃ " + std::string(300, 'x');
  const std::string name = tail_file_name(tail);
  EXPECT_LT(name.size(), 128U);
  EXPECT_EQ(name.find('/'), std::string::npos);
  EXPECT_EQ(name.find(".."), std::string::npos);
}

TEST(framing, refuses_at_the_first_frame_a_message_that_cannot_fit) {
  for (const std::size_t payload_bytes : {1U, 11U}) {
    const auto added = frame_assembly{/*bytes_max=*/10}.add(to_frames(bytes(12, 1), /*number=*/1, payload_bytes)[0]);
    ASSERT_FALSE(added);
    EXPECT_EQ(added.error().code, errc::limit_exceeded);
  }
}

TEST(framing, keeps_a_frame_with_another_frame_count_out_of_a_message) {
  frame_assembly assembly;
  const auto frames = to_frames(bytes(4, 1), /*number=*/1, /*payload_bytes_max=*/2);
  EXPECT_FALSE(assembly.add(frames[0]).value());
  EXPECT_FALSE(assembly.add(to_frames(bytes(6, 2), /*number=*/1, /*payload_bytes_max=*/2)[1]));
  EXPECT_EQ(assembly.add(frames[1]).value(), bytes(4, 1));
}

TEST(framing, drops_another_incomplete_message_to_make_room_for_the_arriving_one) {
  for (const std::uint64_t number : {1U, 3U}) {
    frame_assembly assembly{/*bytes_max=*/10};
    const auto waiting = to_frames(bytes(8, 1), /*number=*/2, /*payload_bytes_max=*/6);
    const auto arriving = to_frames(bytes(8, 2), number, /*payload_bytes_max=*/6);
    EXPECT_FALSE(assembly.add(waiting[0]).value());
    EXPECT_FALSE(assembly.add(arriving[0]).value());
    EXPECT_EQ(assembly.add(arriving[1]).value(), bytes(8, 2));
    EXPECT_FALSE(assembly.add(waiting[1]).value());
  }
}

TEST(message_codec, refuses_more_changes_than_a_message_may_have) {
  append batch;
  const shared_bytes change{bytes{1}};
  for (std::uint64_t i = 1; i <= message_entries_max; ++i) batch.entries.push_back({serial{i}, change});
  EXPECT_TRUE(decode(encode(batch, /*session_version=*/1)));
  batch.entries.push_back({serial{message_entries_max + 1}, change});
  EXPECT_FALSE(decode(encode(batch, /*session_version=*/1)));
}

TEST(durable_meta, with_an_unknown_role_is_refused) {
  bytes content = encode(durable_meta{});
  auto& stored_role = content.at(content.size() - 2);  // only the number of known replicas follows
  stored_role = 2;
  EXPECT_TRUE(decode_meta(content).value().last_role);
  stored_role = 3;
  EXPECT_FALSE(decode_meta(content));
}

}  // namespace
}  // namespace muster::grid::replication
