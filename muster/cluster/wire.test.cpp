#include <gtest/gtest.h>

#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "muster/cluster/wire/actor_messages.hpp"
#include "muster/cluster/wire/frame.hpp"
#include "tests/support/golden.hpp"

namespace muster::cluster {
namespace {

TEST(frame, has_the_bytes_that_are_documented) {
  const bytes frame = encode_frame(
      {.layer = channel::actors, .cluster = 0x0102030405060708U, .name = "A", .incarnation = 300}, bytes{0xAA});
  EXPECT_EQ(tests::as_hex(frame), tests::as_hex(tests::golden("frame-1").at("frame")));
  EXPECT_EQ(cluster_key("shop"), cluster_key("shop"));
  EXPECT_NE(cluster_key("shop"), cluster_key("market"));
}

TEST(frame, rejects_unknown_and_malformed_headers) {
  const bytes valid = encode_frame({.layer = channel::gossip, .cluster = 7, .name = "A", .incarnation = 1}, {});
  EXPECT_TRUE(decode_frame(valid));
  bytes modified = valid;
  modified[0] = 2;  // the version
  EXPECT_EQ(decode_frame(modified).error().code, errc::incompatible);
  modified = valid;
  modified[1] = 3;  // the channel (`layer`)
  EXPECT_EQ(decode_frame(modified).error().code, errc::incompatible);
  modified = valid;
  modified.back() = 0;
  EXPECT_EQ(decode_frame(modified).error().code, errc::corrupt) << "incarnation 0 is invalid";
  for (std::size_t length = 0; length < valid.size(); ++length) {
    EXPECT_FALSE(decode_frame(byte_view{valid}.first(length))) << length;
  }
  const bytes long_name =
      encode_frame({.layer = channel::gossip, .cluster = 7, .name = std::string(129, 'x'), .incarnation = 1}, {});
  EXPECT_EQ(decode_frame(long_name).error().code, errc::corrupt);
}

RC_GTEST_PROP(frame, survives_a_round_trip, ()) {
  const auto name = *rc::gen::suchThat<std::string>(
      [](const std::string& candidate) { return !candidate.empty() && candidate.size() <= 128; });
  const auto payload = *rc::gen::arbitrary<bytes>();
  const auto incarnation = *rc::gen::nonZero<std::uint64_t>();
  const bytes frame =
      encode_frame({.layer = channel::gossip, .cluster = 9, .name = name, .incarnation = incarnation}, payload);
  const auto decoded = decode_frame(frame);
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(decoded->header.name == name);
  RC_ASSERT(decoded->header.incarnation == incarnation);
  RC_ASSERT((bytes{decoded->payload.begin(), decoded->payload.end()}) == payload);
  RC_ASSERT(frame.size() - payload.size() <= frame_overhead_bytes_max);
}

RC_GTEST_PROP(frame, of_arbitrary_bytes_is_decoded_or_rejected, ()) {
  auto noise = *rc::gen::arbitrary<bytes>();
  if (!noise.empty()) noise[0] = 1;  // a valid version
  (void)decode_frame(noise);
  (void)decode_actor_envelope(noise);
}

const actor_key some_actor{"/user/a", 5};

std::vector<actor_message> one_of_each() {
  return {tell{some_actor, "m", {9}},   undelivered{some_actor, "m", delivery_failure::full},
          watch{some_actor, 1},         watching{some_actor, 2},
          watch_refused{some_actor, 3}, unwatch{some_actor, 4},
          unwatched{some_actor, 5},     ended{some_actor, 6},
          ended_heard{some_actor, 300}, stop_request{some_actor, stop_when::now}};
}

TEST(actors_golden_file, holds_every_kind_of_message) {
  const std::vector<std::string> kinds{"tell",    "undelivered", "watch", "watching",    "watch_refused",
                                       "unwatch", "unwatched",   "ended", "ended_heard", "stop_request"};
  const auto messages = one_of_each();
  ASSERT_EQ(messages.size(), std::variant_size_v<actor_message>);
  ASSERT_EQ(messages.size(), kinds.size());
  std::map<std::string, actor_envelope> envelopes;
  for (std::size_t i = 0; i < messages.size(); ++i) {
    envelopes.emplace(kinds[i], actor_envelope{.to = 3, .sequence = 4, .message = messages[i]});
  }
  tests::expect_golden(
      "actors-1", envelopes, [](const actor_envelope& envelope) { return encode(envelope); },
      [](const bytes& content) { return decode_actor_envelope(content); });
}

TEST(actor_message, survives_a_round_trip_and_rejects_missing_or_extra_bytes) {
  for (const auto& message : one_of_each()) {
    const actor_envelope envelope{.to = 1U << 30U, .sequence = 77, .message = message};
    const bytes encoded = encode(envelope);
    EXPECT_EQ(decode_actor_envelope(encoded), envelope);
    for (std::size_t length = 0; length < encoded.size(); ++length) {
      EXPECT_FALSE(decode_actor_envelope(byte_view{encoded}.first(length)));
    }
    bytes extended = encoded;
    extended.push_back(0);
    EXPECT_FALSE(decode_actor_envelope(extended));
  }
}

TEST(actor_message, rejects_fields_that_are_out_of_bounds) {
  const auto is_rejected = [](const actor_message& message, std::uint64_t sequence = 1) {
    return !decode_actor_envelope(encode({.to = 1, .sequence = sequence, .message = message}));
  };
  EXPECT_TRUE(is_rejected(watch{{std::string(path_bytes_max + 1, 'p'), 1}, 1}));
  EXPECT_TRUE(is_rejected(tell{some_actor, std::string(message_name_bytes_max + 1, 'n'), {}}));
  EXPECT_TRUE(is_rejected(undelivered{some_actor, "m", static_cast<delivery_failure>(4)}));
  EXPECT_TRUE(is_rejected(stop_request{some_actor, static_cast<stop_when>(2)}));
  EXPECT_TRUE(is_rejected(watch{some_actor, 1}, /*sequence=*/0)) << "the first number is 1";
  EXPECT_FALSE(is_rejected(watch{some_actor, 1}));
}

}  // namespace
}  // namespace muster::cluster
