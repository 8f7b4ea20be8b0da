#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "muster/base/prng.hpp"
#include "muster/gossip/message_codec.hpp"
#include "tests/support/golden.hpp"

namespace muster::gossip {
namespace {

std::uint64_t some_number() { return *rc::gen::arbitrary<std::uint64_t>(); }

shared_text some_text() { return shared_text{*rc::gen::arbitrary<std::string>()}; }

origin_id some_origin() { return {node_id{some_text()}, incarnation{some_number()}}; }

summary some_summary() { return {version{some_number()}, some_number(), some_number()}; }

/// Draws from few values, because the codec omits fields that repeat from one registration to the next.
registration some_registration() {
  return {some_text(),
          {shared_text{*rc::gen::element<std::string>("/user/a", "/user/b", "")},
           *rc::gen::element<std::uint64_t>(0, 1, ~std::uint64_t{0}),
           shared_text{*rc::gen::element<std::string>("t", "::Demo::Api", "")}}};
}

origin_update some_origin_update() {
  origin_update out;
  out.origin = some_origin();
  out.is_snapshot = *rc::gen::arbitrary<bool>();
  for (int i = *rc::gen::inRange(0, 6); i > 0; --i) {
    out.operations.push_back({some_registration(), !out.is_snapshot && *rc::gen::arbitrary<bool>()});
  }
  out.after = some_summary();
  if (!out.is_snapshot) {
    out.base = version{some_number() / 2};
    out.after.version = version{out.base.value() + out.operations.size()};
  }
  out.remaining = some_number();
  return out;
}

message some_message() {
  const auto small_count = [] { return *rc::gen::inRange(0, 5); };
  switch (*rc::gen::inRange(0, 9)) {
    case 0: {
      update out{*rc::gen::arbitrary<std::uint8_t>(), {}};
      for (int i = small_count(); i > 0; --i) {
        out.parts.push_back(some_origin_update());
      }
      return out;
    }
    case 1: return root{some_number()};
    case 2: {
      buckets out;
      for (auto& hash : out.hashes) {
        hash = 3;
      }
      out.hashes[static_cast<std::size_t>(*rc::gen::inRange(0, 256))] = some_number();
      return out;
    }
    case 3: {
      digest out{node_hash{some_number()}, node_hash{some_number()}, {}};
      for (int i = small_count(); i > 0; --i) {
        const bool is_forgotten = *rc::gen::arbitrary<bool>();
        out.lines.push_back({some_origin(), version{is_forgotten ? 0 : some_number() / 2 + 1}, is_forgotten});
      }
      return out;
    }
    case 4: return greeting{some_summary(), *rc::gen::arbitrary<bool>()};
    case 5: {
      want out;
      for (int i = small_count(); i > 0; --i) {
        out.lines.push_back({some_origin(), version{some_number()}});
      }
      return out;
    }
    case 6: {
      const auto count = static_cast<std::uint32_t>(1 + small_count());
      chunk out{some_origin(), some_summary(), static_cast<std::uint32_t>(some_number() % count), count, {}};
      for (int i = small_count(); i > 0; --i) {
        out.content.push_back(some_registration());
      }
      return out;
    }
    case 7: {
      want_chunks out{some_origin(), version{some_number()}, {}};
      for (int i = small_count(); i > 0; --i) {
        out.indexes.push_back(static_cast<std::uint32_t>(some_number() % wire_chunks_max));
      }
      return out;
    }
    default: return forgotten{some_origin()};
  }
}

RC_GTEST_PROP(gossip_codec, round_trips_every_message, ()) {
  const message sent = some_message();
  const auto decoded = decode(encode(sent));
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(*decoded == sent);
}

RC_GTEST_PROP(gossip_codec, refuses_every_message_that_was_cut_short_or_made_longer, ()) {
  bytes content = encode(some_message());
  bytes longer = content;
  longer.push_back(0);
  RC_ASSERT(!decode(longer).has_value());
  content.resize(static_cast<std::size_t>(*rc::gen::inRange(0, static_cast<int>(content.size()))));
  RC_ASSERT(!decode(content).has_value());
}

RC_GTEST_PROP(gossip_codec, rejects_or_round_trips_corrupted_bytes, ()) {
  bytes content = encode(some_message());
  for (int i = *rc::gen::inRange(1, 4); i > 0; --i) {
    content[static_cast<std::size_t>(some_number()) % content.size()] = *rc::gen::arbitrary<std::uint8_t>();
  }
  if (const auto decoded = decode(content)) {
    const auto decoded_again = decode(encode(*decoded));
    RC_ASSERT(decoded_again.has_value());
    RC_ASSERT(*decoded_again == *decoded);
  }
}

RC_GTEST_PROP(gossip_codec, encoded_bytes_max_bounds_the_size_of_a_registration, ()) {
  update update{0, {{}}};
  const std::size_t empty_bytes = encode(update).size();
  const registration registration = some_registration();
  update.parts[0].operations.push_back({registration, /*removes=*/true});
  RC_ASSERT(encode(update).size() - empty_bytes <= encoded_bytes_max(registration));
}

TEST(gossip_codec, refuses_versions_and_kinds_that_it_does_not_know) {
  bytes content = encode(root{7});
  content[0] = wire_version + 1;
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  content[0] = wire_version;
  content[1] = 200;
  EXPECT_EQ(decode(content).error().code, errc::incompatible);
  EXPECT_EQ(decode(bytes{}).error().code, errc::corrupt);
}

TEST(gossip_codec, refuses_inconsistent_fields) {
  EXPECT_FALSE(decode(encode(chunk{make_origin("A", 1), {}, /*index=*/3, /*count=*/3, {}})))
      << "a chunk beyond the last";
  EXPECT_FALSE(decode(encode(want_chunks{make_origin("A", 1), {}, {wire_chunks_max}})));
  update update{
      0, {{make_origin("A", 1), /*is_snapshot=*/true, version{}, {{{shared_text{"k"}, {}}, /*removes=*/true}}, {}, 0}}};
  EXPECT_FALSE(decode(encode(update))) << "a removal in a part with is_snapshot set";
  update.parts[0].is_snapshot = false;
  update.parts[0].base = version{~std::uint64_t{0}};
  EXPECT_FALSE(decode(encode(update))) << "the version overflows";
}

TEST(gossip_codec, does_not_allocate_for_a_count_that_exceeds_the_input) {
  // Both inputs are `update` messages. The first claims 2^40 parts; the second, one part with 2^40 operations.
  EXPECT_FALSE(decode(bytes{1, 0, 0, 0x80, 0x80, 0x80, 0x80, 0x80, 0x20}));
  EXPECT_FALSE(decode(bytes{1, 0, 0, 1, 0, 1, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x80, 0x80, 0x80, 0x80, 0x80, 0x20}));
}

TEST(gossip_codec, shares_the_text_of_consecutive_operations) {
  update sent{0, {{}}};
  for (const char* const key : {"a", "b"}) {
    sent.parts[0].operations.push_back(
        {{shared_text{key}, {shared_text{"/user/x"}, 1, shared_text{"api"}}}, /*removes=*/false});
  }
  sent.parts[0].after.version = version{2};
  const auto decoded = decode(encode(sent));
  const auto& operations = std::get<update>(*decoded).parts.at(0).operations;
  EXPECT_TRUE(operations[0].registration.entry.path.is_same_block(operations[1].registration.entry.path));
  EXPECT_TRUE(operations[0].registration.entry.type.is_same_block(operations[1].registration.entry.type));
}

TEST(gossip_golden_file, holds_every_kind_of_message) {
  const registration first{shared_text{"api"}, {shared_text{"/user/a"}, 7, shared_text{"t"}}};
  const registration second{shared_text{"db"}, {shared_text{"/user/a"}, 7, shared_text{"u"}}};
  const summary after{version{300}, 2, 0x0102030405060708};
  const origin_id a = make_origin("A", 5);
  buckets hashes;
  hashes.hashes[255] = 1;
  // An `update` is {hops, {{origin, is_snapshot, base, {{registration, removes}}, after, remaining}}}.
  tests::expect_golden<message>(
      "gossip-1",
      {{"update", update{3, {{a, false, version{298}, {{first, false}, {second, true}}, after, 1}}}},
       {"update_whole", update{0, {{a, true, version{}, {{first, false}}, after, 0}}}},
       // An update without operations only tells the receiver that this version exists.
       {"update_hint", update{0, {{a, false, version{300}, {}, after, 0}}}},
       {"root", root{0x1122334455667788}},
       {"buckets", hashes},
       {"digest", digest{node_hash{1}, node_hash{2}, {{a, version{9}, false}, {make_origin("B", 6), {}, true}}}},
       {"greeting", greeting{after, /*wants_reply=*/true}},
       {"want", want{{{a, version{300}}}}},
       {"chunk", chunk{a, after, 1, 2, {first, second}}},
       {"want_chunks", want_chunks{a, version{300}, {1, 200}}},
       {"forgotten", forgotten{a}}},
      encode, [](const bytes& content) { return decode(content); });
}

}  // namespace
}  // namespace muster::gossip
