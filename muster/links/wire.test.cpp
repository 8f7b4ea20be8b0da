#include <gtest/gtest.h>

#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include "muster/links/batch.hpp"
#include "muster/links/credit_window.hpp"
#include "muster/links/packet.hpp"
#include "tests/support/golden.hpp"

namespace muster::links {
namespace {

bytes bytes_of(const packet& content) {
  byte_writer out;
  encode(content, out);
  return std::move(out).take();
}

TEST(links_golden_file, holds_a_batch_a_packet_and_credit) {
  const auto file = tests::golden("links-1");
  batch_writer batch;
  batch.add({{"/user/a", 5, "m"}, bytes{9}});
  batch.add({{"/user/a", 5, "m"}, bytes{8}, /*has_credit=*/true});
  EXPECT_EQ(tests::as_hex(batch.take()), tests::as_hex(file.at("batch")));

  const bytes body{0xAA};
  const packet sent{7, 2, 3, 4, /*wants_ack=*/true, body_kind::last_piece, body, {6, 300, 1, false, {{299, 5, 2, 1}}}};
  EXPECT_EQ(tests::as_hex(bytes_of(sent)), tests::as_hex(file.at("packet")));
  EXPECT_EQ(bytes_of(decode_packet(file.at("packet")).value()), file.at("packet"));

  EXPECT_EQ(encode(progress{1, 2, 300, 4}), file.at("credit"));
  EXPECT_EQ(decode_progress(file.at("credit")), (progress{1, 2, 300, 4}));
}

TEST(links_golden_file, holds_a_batch_and_a_packet_with_records) {
  const auto file = tests::golden("links-2");
  const bytes record{0xAA, 0xBB};
  batch_writer batch;
  batch.add({{"/user/a", 5, "m"}, bytes{9}, /*has_credit=*/false, record});
  EXPECT_EQ(tests::as_hex(batch.take()), tests::as_hex(file.at("batch")));
  EXPECT_EQ(tests::as_hex(batch_reader{file.at("batch")}.next().value().item.record), "aa bb");

  EXPECT_EQ(tests::as_hex(bytes_of({.epoch = 1, .round = 1, .has_records = true})), tests::as_hex(file.at("packet")));
  EXPECT_TRUE(decode_packet(file.at("packet")).value().has_records);
}

TEST(batch, takes_11_bytes_for_each_further_integer) {
  batch_writer batch;
  const bytes content(9);  // the content's version, and 64 bits
  batch.add({{"/user/sink", 5, "long"}, content});
  const std::size_t first_bytes = batch.size_bytes();
  batch.add({{"/user/sink", 5, "long"}, content});
  EXPECT_EQ(batch.size_bytes() - first_bytes, 11U);
}

RC_GTEST_PROP(batch, survives_a_round_trip, (const std::vector<std::tuple<std::string, std::uint8_t, bytes>>& sent)) {
  batch_writer writer;
  for (const auto& [path, incarnation, content] : sent) writer.add({{path, incarnation, "m"}, content});
  const bytes encoded = writer.take();
  batch_reader reader{encoded};
  for (const auto& [path, incarnation, content] : sent) {
    const message read = reader.next().value().item;
    RC_ASSERT((read.to == message_header{path, incarnation, "m"}));
    RC_ASSERT(std::ranges::equal(read.content, content));
  }
  RC_ASSERT(!reader.next());
  RC_ASSERT(!reader.failed());
}

TEST(batch, is_malformed_if_a_message_uses_a_header_that_it_lacks) {
  const bytes encoded{0x01, 0x00};
  batch_reader reader{encoded};
  EXPECT_FALSE(reader.next());
  EXPECT_TRUE(reader.failed());
}

TEST(packet, is_refused_if_it_is_cut_short_or_has_impossible_numbers) {
  const bytes valid = bytes_of({.epoch = 1, .round = 1, .ack = {.refusals = {{}}}});
  EXPECT_TRUE(decode_packet(valid));
  for (std::size_t size = 0; size < valid.size(); ++size) EXPECT_FALSE(decode_packet(byte_view{valid}.first(size)));
  EXPECT_FALSE(decode_packet(bytes_of({.epoch = 0, .round = 1})));
  EXPECT_FALSE(decode_packet(bytes_of({.epoch = 1, .round = 1, .oldest = 2, .number = 1})));
}

}  // namespace
}  // namespace muster::links
