#include "muster/base/codec.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace {

using muster::byte_reader;
using muster::byte_writer;
using muster::bytes;
using muster::errc;

RC_GTEST_PROP(byte_codec, values_survive_a_round_trip,
              (std::uint8_t u8_value, std::uint64_t u64_value, std::uint64_t size, const std::string& text,
               const std::vector<std::uint8_t>& blob)) {
  byte_writer writer;
  writer.u8(u8_value);
  writer.u64(u64_value);
  writer.size(size);
  writer.string(text);
  writer.blob(blob);
  const bytes encoded = std::move(writer).take();

  byte_reader reader{encoded};
  RC_ASSERT(reader.u8() == u8_value);
  RC_ASSERT(reader.u64() == u64_value);
  RC_ASSERT(reader.size() == size);
  RC_ASSERT(reader.string() == text);
  const auto decoded_blob = reader.blob();
  RC_ASSERT(bytes(decoded_blob.begin(), decoded_blob.end()) == blob);
  RC_ASSERT(reader.finish("the record").has_value());
}

RC_GTEST_PROP(byte_codec, truncated_input_is_reported_as_corrupt, (std::uint64_t u64_value, const std::string& text)) {
  byte_writer writer;
  writer.u64(u64_value);
  writer.string(text);
  bytes encoded = std::move(writer).take();
  encoded.resize(*rc::gen::inRange<std::size_t>(0, encoded.size()));

  byte_reader reader{encoded};
  static_cast<void>(reader.u64());
  static_cast<void>(reader.string());
  const auto outcome = reader.finish("the record");
  RC_ASSERT(!outcome.has_value());
  RC_ASSERT(outcome.error().code == errc::corrupt);
}

TEST(byte_codec, bytes_left_over_are_corrupt) {
  byte_writer writer;
  writer.u8(1);
  writer.u8(2);
  const bytes encoded = std::move(writer).take();
  byte_reader reader{encoded};
  EXPECT_EQ(reader.u8(), 1);
  const auto outcome = reader.finish("the record");
  ASSERT_FALSE(outcome.has_value());
  EXPECT_EQ(outcome.error().message, "the record has extra bytes at its end (1)");
}

TEST(byte_codec, a_size_of_more_than_64_bits_is_refused) {
  const bytes overlong_size(11, 0xff);
  byte_reader reader{overlong_size};
  EXPECT_EQ(reader.size(), 0U);
  EXPECT_TRUE(reader.failed());
}

TEST(byte_codec, a_count_too_large_for_the_remaining_input_is_refused) {
  byte_writer writer;
  writer.size(1'000'000'000);
  writer.u8(7);
  const bytes encoded = std::move(writer).take();
  byte_reader reader{encoded};
  EXPECT_EQ(reader.count(/*item_bytes_min=*/4), 0U);
  EXPECT_TRUE(reader.failed());
}

}  // namespace
