#include "muster/membership/message_codec.hpp"

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/golden.hpp"

namespace muster::membership {
namespace {

/// Generates random messages and owns the strings that their views point to.
class generator {
 public:
  std::string_view text(std::size_t min, std::size_t max) {
    std::string out(min + up_to(static_cast<std::uint64_t>(max - min)), 'x');
    for (char& character : out) {
      character = static_cast<char>(up_to(255));
    }
    return texts_.emplace_back(std::move(out));
  }

  byte_view blob(std::size_t max) {
    const std::string_view content = text(0, max);
    return {reinterpret_cast<const std::uint8_t*>(content.data()), content.size()};
  }

  static std::uint64_t up_to(std::uint64_t max) {
    return *rc::gen::arbitrary<std::uint64_t>() % (max + (max == ~std::uint64_t{0} ? 0 : 1));
  }
  static std::uint64_t any() { return *rc::gen::arbitrary<std::uint64_t>(); }
  static std::uint32_t any32() { return *rc::gen::arbitrary<std::uint32_t>(); }
  static incarnation any_incarnation() { return incarnation{any() | 1U}; }

  membership::claim claim() {
    membership::claim out;
    out.state = static_cast<claim_state>(up_to(4));
    out.name = text(1, name_bytes_max);
    out.incarnation = any_incarnation();
    if (is_final(out.state)) {
      out.ttl_s = any32();
      return out;
    }
    out.counter = any32();
    if (out.state == claim_state::suspect) out.accuser = incarnation{any()};
    if (up_to(1) == 0) {
      out.address = text(1, address_bytes_max);
      out.meta = blob(meta_bytes_max);
    }
    return out;
  }

  std::vector<membership::claim> claims() {
    std::vector<membership::claim> out;
    for (std::uint64_t i = up_to(4); i > 0; --i) {
      out.push_back(claim());
    }
    return out;
  }

  membership::sender_info introduction() {
    return {.cluster = text(1, cluster_bytes_max),
            .versions = {static_cast<std::uint8_t>(up_to(255)), static_cast<std::uint8_t>(up_to(255))},
            .address = text(1, address_bytes_max),
            .meta = blob(meta_bytes_max),
            .counter = any32()};
  }

  membership::message message() {
    membership::message out;
    out.from = {.name = text(1, name_bytes_max), .incarnation = any_incarnation(), .to = incarnation{any()}};
    const std::uint64_t kind = up_to(9);
    switch (kind) {
      case 0: out.body = ping{any()}; break;
      case 1: out.body = ack{any()}; break;
      case 2: out.body = ping_request{any(), text(1, name_bytes_max), any_incarnation()}; break;
      case 3: out.body = nack{any(), up_to(1) == 1}; break;
      case 4: out.body = gossip{}; break;
      case 5: out.body = hello{static_cast<hello_purpose>(up_to(2)), any(), introduction(), any()}; break;
      case 6: out.body = refused{any(), static_cast<refusal>(up_to(2)), introduction()}; break;
      case 7: {
        digest table_digest{any(), introduction(), {}};
        table_digest.buckets.resize(up_to(1) == 0 ? 0 : std::size_t{1} << up_to(7), any());
        out.body = table_digest;
        break;
      }
      case 8: {
        records part{.sequence = any(), .sender = introduction(), .is_last = up_to(1) == 1, .table = claims()};
        if (up_to(1) == 0) {
          part.bucket_count = static_cast<std::uint8_t>(1U << up_to(7));
          // The two halves of a 128-bit mask, with one bit for each bucket.
          part.wanted_low = any();
          part.wanted_high = any();
        }
        out.body = part;
        break;
      }
      default: {
        removed_notice notice{introduction(), any(), text(0, address_bytes_max), up_to(1) == 1, {}, {}, {}};
        if (up_to(1) == 0) {
          notice.successor = any_incarnation();
          notice.successor_name = text(1, name_bytes_max);
          notice.successor_address = text(0, address_bytes_max);
        }
        out.body = notice;
        break;
      }
    }
    if (kind <= 4) out.updates = claims();  // the other kinds carry no news
    return out;
  }

 private:
  std::deque<std::string> texts_;
};

RC_GTEST_PROP(message_codec, round_trips_every_message, ()) {
  generator source;
  const message sent = source.message();
  const bytes content = encode(sent);
  const auto decoded = decode(content);
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(*decoded == sent);
}

RC_GTEST_PROP(message_codec, refuses_every_message_that_was_cut_short, ()) {
  generator source;
  bytes content = encode(source.message());
  content.resize(static_cast<std::size_t>(generator::up_to(content.size() - 1)));
  RC_ASSERT(!decode(content).has_value());
}

RC_GTEST_PROP(message_codec, rejects_or_round_trips_corrupted_bytes, ()) {
  generator source;
  bytes content = encode(source.message());
  for (std::uint64_t i = 1 + generator::up_to(3); i > 0; --i) {
    content[static_cast<std::size_t>(generator::up_to(content.size() - 1))] =
        static_cast<std::uint8_t>(generator::up_to(255));
  }
  if (const auto decoded = decode(content)) {
    const bytes reencoded = encode(*decoded);
    const auto redecoded = decode(reencoded);
    RC_ASSERT(redecoded.has_value());
    RC_ASSERT(*redecoded == *decoded);
  }
}

RC_GTEST_PROP(message_codec, encoded_bytes_equals_the_size_of_the_encoded_claim, ()) {
  generator source;
  message message{.from = {.name = "a", .incarnation = incarnation{1}, .to = {}}, .body = gossip{}, .updates = {}};
  const std::size_t before = encode(message).size();
  message.updates.push_back(source.claim());
  RC_ASSERT(encode(message).size() == before + encoded_bytes(message.updates[0]));
}

// --- the wire format (docs/internals/protocols/membership.md), which must not change, because other builds read it ---

const bytes meta{0xaa};
const header a_to_b{.name = "a", .incarnation = incarnation{0x0102030405060708}, .to = incarnation{9}};
const sender_info introduction_of_a{
    .cluster = "shop", .versions = {1, 1}, .address = "x:1", .meta = meta, .counter = 300};

TEST(membership_golden_file, holds_every_kind_of_message) {
  const auto message_of = [](body content, std::vector<claim> news = {}) {
    return message{.from = a_to_b, .body = std::move(content), .updates = std::move(news)};
  };
  const std::vector<claim> news{
      {.state = claim_state::alive,
       .name = "c",
       .incarnation = incarnation{1},
       .counter = 2,
       .address = "y:2",
       .meta = meta},
      {.state = claim_state::suspect,
       .name = "d",
       .incarnation = incarnation{2},
       .counter = 3,
       .accuser = incarnation{4}},
      {.state = claim_state::unreachable, .name = "e", .incarnation = incarnation{3}, .counter = 0},
      {.state = claim_state::removed, .name = "f", .incarnation = incarnation{4}, .ttl_s = 3600}};
  const claim left_claim{.state = claim_state::left, .name = "g", .incarnation = incarnation{1}, .ttl_s = 1};
  tests::expect_golden<message>(
      "membership-1",
      {{"ping", message_of(ping{/*sequence=*/200}, news)},
       {"ack", message_of(ack{7})},
       {"ping_request", message_of(ping_request{/*sequence=*/7, "c", incarnation{5}})},
       {"nack", message_of(nack{7, /*refused=*/true})},
       {"gossip", message_of(gossip{})},
       // `root` is the hash of the sender's member table.
       {"hello", message_of(hello{hello_purpose::join, 7, introduction_of_a, /*root=*/0x11})},
       {"refused", message_of(refused{7, refusal::other_cluster, introduction_of_a})},
       {"digest", message_of(digest{7, introduction_of_a, /*buckets=*/{1, 2}})},
       {"records", message_of(records{.sequence = 7,
                                      .sender = introduction_of_a,
                                      .is_last = true,
                                      .bucket_count = 2,
                                      .wanted_low = 3,
                                      .table = {left_claim}})},
       // The sender reaches `side_size` members, and `side_lowest` is the lowest of their addresses.
       {"removed_notice",
        message_of(removed_notice{introduction_of_a, /*side_size=*/3, /*side_lowest=*/"w", /*is_answer=*/true,
                                  /*successor=*/incarnation{6}, /*successor_name=*/"a", /*successor_address=*/"v"})}},
      encode, [](const bytes& content) { return decode(content); });
}

TEST(membership_golden_file, holds_a_hello_that_is_a_search) {
  const search lost{.lost_key = 0x21, .lost_name = 0x22, .seeds = {0x23, 0x24}};
  const message sent{
      .from = a_to_b, .body = hello{hello_purpose::join, 7, introduction_of_a, /*root=*/0x11, lost}, .updates = {}};
  tests::expect_golden<message>("membership-2", {{"search", sent}}, encode,
                                [](const bytes& content) { return decode(content); });
}

TEST(message_bytes, the_hash_of_a_name_and_incarnation_is_the_same_in_every_build) {
  EXPECT_EQ(identity_key("node-1", incarnation{42}), identity_key("node-1", incarnation{42}));
  EXPECT_NE(identity_key("node-1", incarnation{42}), identity_key("node-1", incarnation{43}));
  EXPECT_NE(identity_key("node-1", incarnation{42}), identity_key("node-2", incarnation{42}));
  EXPECT_EQ(mixed(1), 0x5692161d100b05e5U) << "`mixed` must not change, because `identity_key` is built from it";
}

// --- invalid input ---

TEST(message_codec, accepts_extra_bytes_from_a_newer_version_after_a_hello_but_not_after_a_ping) {
  bytes content =
      encode({.from = a_to_b, .body = hello{hello_purpose::join, 7, introduction_of_a, /*root=*/0}, .updates = {}});
  content.insert(content.end(), {1, 2, 3});
  EXPECT_TRUE(decode(content));
  content = encode({.from = a_to_b, .body = ping{7}, .updates = {}});
  content.push_back(0);
  EXPECT_EQ(decode(content).error().code, errc::corrupt);
}

TEST(message_codec, writes_version_1_and_reads_the_same_bytes_as_version_2) {
  const bytes written = encode({.from = a_to_b, .body = ping{7}, .updates = {}});
  EXPECT_EQ(written[0], 1);
  bytes newer = written;
  newer[0] = 2;
  EXPECT_EQ(encode(decode(newer).value()), written);
}

TEST(message_codec, refuses_versions_and_kinds_that_it_does_not_know) {
  bytes content = encode({.from = a_to_b, .body = ping{7}, .updates = {}});
  content[0] = supported_versions.max + 1;  // byte 0 is the version, byte 1 the kind
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  content[0] = 1;
  content[1] = 200;
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  content[0] = handshake_version;
  content[1] = 1;  // a ping, which never has this version
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  EXPECT_EQ(decode(bytes{}).error().code, errc::corrupt);
}

TEST(message_codec, refuses_fields_beyond_their_bounds) {
  const std::string long_name(name_bytes_max + 1, 'n');
  EXPECT_FALSE(decode(
      encode({.from = {.name = long_name, .incarnation = incarnation{1}, .to = {}}, .body = gossip{}, .updates = {}})));
  EXPECT_FALSE(
      decode(encode({.from = {.name = "", .incarnation = incarnation{1}, .to = {}}, .body = gossip{}, .updates = {}})))
      << "a name has at least one byte";
  EXPECT_FALSE(
      decode(encode({.from = {.name = "a", .incarnation = incarnation{0}, .to = {}}, .body = gossip{}, .updates = {}})))
      << "no process has the incarnation 0";
  sender_info oversized = introduction_of_a;
  const std::string long_address(address_bytes_max + 1, 'a');
  oversized.address = long_address;
  EXPECT_FALSE(
      decode(encode({.from = a_to_b, .body = hello{hello_purpose::join, 1, oversized, /*root=*/0}, .updates = {}})));
  EXPECT_FALSE(decode(bytes(any_message_bytes_max + 1, 1)));
}

TEST(message_codec, rejects_a_count_that_the_message_cannot_hold) {
  bytes content = encode({.from = a_to_b, .body = gossip{}, .updates = {}});
  content.back() = 0xff;  // the last byte is the number of claims; turn it into a huge varint
  content.insert(content.end(), {0xff, 0xff, 0xff, 0x0f});
  EXPECT_EQ(decode(content).error().code, errc::corrupt);
}

}  // namespace
}  // namespace muster::membership
