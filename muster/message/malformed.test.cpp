// Tests that received bytes are either accepted completely or rejected, and that reading them uses bounded memory.

#include <gtest/gtest.h>

#include <cstddef>
#include <limits>
#include <memory>
#include <stdexcept>

#include "muster/base/prng.hpp"
#include "muster/message/test_content.hpp"
#include "muster/message/test_sample.hpp"

namespace muster::message::testing {
namespace {

std::size_t allocated_bytes = 0;  // the total of all `counting_allocator`s

template <typename T>
struct counting_allocator {
  using value_type = T;
  counting_allocator() = default;
  template <typename U>
  counting_allocator(const counting_allocator<U>&) {}  // NOLINT(google-explicit-constructor): allocators convert
  T* allocate(std::size_t count) {
    allocated_bytes += count * sizeof(T);
    return std::allocator<T>{}.allocate(count);
  }
  void deallocate(T* memory, std::size_t count) { std::allocator<T>{}.deallocate(memory, count); }
  friend bool operator==(const counting_allocator&, const counting_allocator&) { return true; }
};
template <typename T>
using counted_vector = std::vector<T, counting_allocator<T>>;

struct large {
  std::array<std::int64_t, 128> values{};
};
struct large_containers {
  static constexpr std::string_view message_name = "test.large_containers";
  counted_vector<std::int64_t> longs;
  counted_vector<large> larges;
};

TEST(malformed_content, with_a_forged_count_is_rejected_before_allocating) {
  allocated_bytes = 0;
  // This message of 10 bytes claims that `longs` has 2^31 - 1 items.
  EXPECT_FALSE(decode_message<large_containers>(from_hex("01 08 ff ff ff ff 7f 01 02 03")));
  EXPECT_EQ(allocated_bytes, 0U);
}

TEST(malformed_content, with_many_empty_items_is_rejected_at_the_readers_memory_budget) {
  writer body;
  {
    const writer::block scope{body};
    body.size(0);                                    // writes the count of `longs`
    body.size(1'000'000);                            // writes the count of `larges`
    for (int i = 0; i < 1'000'000; ++i) body.u8(0);  // an empty `large`: 1 byte here, but 1 KiB in memory
  }
  bytes content{content_version};
  content.insert(content.end(), body.written().begin(), body.written().end());
  allocated_bytes = 0;
  EXPECT_FALSE(decode_message<large_containers>(content));
  EXPECT_LT(allocated_bytes, 4 * content.size() * reader::memory_factor_max)
      << "the factor 4 allows for the vector's reallocations";
}

struct constrained {
  static constexpr std::string_view message_name = "test.constrained";
  bool flag{false};
  colour paint{colour::red};
  std::variant<std::int32_t, std::string> variant;
  std::optional<std::int8_t> optional;
  unscoped_enum plain{zero};
  enum_without_enumerators handle{};
  access_right rights{};
  std::map<std::int8_t, std::int8_t> map;
  std::set<std::int8_t> set;
};

/// Encodes a valid message, then sets the byte at `offset` to `value`.
bytes with_byte(std::size_t offset, std::uint8_t value) {
  // Offsets: 0 version, 1 block size, 2 `flag`, 3 `paint`, 4 `variant`, 9 `optional`, 10 `plain`, 14 `handle`,
  // 22 `rights`, 24 `map`, 29 `set`.
  bytes content = encode_message(constrained{true, colour::blue, 5, {}, two, {}, {}, {{1, 1}, {2, 2}}, {{1, 2}}});
  content.at(offset) = value;
  return content;
}

TEST(malformed_content, with_invalid_values_is_rejected) {
  EXPECT_TRUE(decode_message<constrained>(with_byte(/*offset=*/2, 1)));
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/2, 2))) << "a bool must be 0 or 1";
  EXPECT_TRUE(decode_message<constrained>(with_byte(/*offset=*/3, 3)));
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/3, 1))) << "between the enumerators";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/3, 5))) << "beyond the enumerators";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/4, 2))) << "no such alternative";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/9, 7))) << "the flag of an optional must be 0 or 1";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/10, 3)))
      << "beyond the enumerators of an enum without a fixed type";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/13, 0xff))) << "far beyond the enumerators";
  EXPECT_TRUE(decode_message<constrained>(with_byte(/*offset=*/14, 77))) << "an enum without enumerators is a number";
  EXPECT_TRUE(decode_message<constrained>(with_byte(/*offset=*/22, 7))) << "a bit set may have any value";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/27, 1))) << "duplicate key in a map";
  EXPECT_FALSE(decode_message<constrained>(with_byte(/*offset=*/31, 1))) << "duplicate item in a set";
}

TEST(malformed_content, with_a_size_that_ice_would_not_write_is_rejected) {
  EXPECT_FALSE(decode_message<std::string>(from_hex("01 ff 02 00 00 00 68 69"))) << "not the shortest form";
  EXPECT_FALSE(decode_message<std::string>(from_hex("01 ff ff ff ff ff 68 69"))) << "negative size";
}

struct deep {
  static constexpr std::string_view message_name = "test.deep";
  tree root;
};

TEST(malformed_content, that_is_nested_too_deeply_is_rejected) {
  const auto nested = [](std::size_t levels) {
    deep out;
    for (tree* node = &out.root; levels != 0; --levels) node = &node->branches.emplace_back();
    return out;
  };
  // `deep` and its `root` already take two levels.
  EXPECT_TRUE(decode_message<deep>(encode_message(nested(nesting_max - 2))));
  // Beyond the limit the writer fails, and writes bytes that every reader rejects.
  EXPECT_EQ(encode_message(nested(nesting_max)).front(), 0) << "the invalid version 0";
  EXPECT_FALSE(decode_message<deep>(encode_message(nested(nesting_max))));

  // Build the bytes by hand, because another program's writer may have no limit on nesting.
  const auto nested_by_hand = [](int levels) {
    const auto block_of = [](bytes content) {
      writer prefix;
      prefix.size(content.size());
      content.insert(content.begin(), prefix.written().begin(), prefix.written().end());
      return content;
    };
    bytes content = block_of({0, 0});  // a `tree` with an empty name and no branches
    for (; levels != 0; --levels) {
      content.insert(content.begin(), {0, 1});  // a `tree` with an empty name and one branch
      content = block_of(std::move(content));
    }
    content = block_of(std::move(content));
    content.insert(content.begin(), content_version);
    return content;
  };
  EXPECT_TRUE(decode_message<deep>(nested_by_hand(nesting_max - 2)));
  EXPECT_FALSE(decode_message<deep>(nested_by_hand(nesting_max - 1)));
  EXPECT_FALSE(decode_message<deep>(nested_by_hand(10'000)));
}

TEST(malformed_content, truncated_at_any_byte_is_rejected) {
  sample message;
  message.text = std::string(300, 't');
  message.points = {{1, 2}, {3, 4}};
  message.either = point{5, 6};
  message.root = {"a", {{"b", {}, {}}}, {{"c", {"d", {}, {}}}}};
  const bytes content = encode_message(message);
  ASSERT_TRUE(decode_message<sample>(content));
  for (std::size_t size = 0; size < content.size(); ++size) {
    // Copy the bytes into a buffer of exactly this size, so that a sanitizer detects a read past the end.
    const bytes truncated(content.begin(), content.begin() + static_cast<std::ptrdiff_t>(size));
    ASSERT_FALSE(decode_message<sample>(truncated)) << size;
  }
}

TEST(malformed_content, with_random_bytes_is_read_safely) {
  prng random{7};
  sample message;
  message.points = {{1, 2}, {3, 4}};
  message.table = {{"a", "b"}, {}, {"c"}};
  message.root = {"a", {{"b", {}, {}}}, {{"c", {"d", {}, {}}}}};
  const bytes valid = encode_message(message);
  std::size_t accepted_count = 0;
  for (int i = 0; i < 20'000; ++i) {
    bytes content = valid;
    for (auto changes = random.below(8); changes != 0; --changes) {
      content[random.below(content.size())] = static_cast<std::uint8_t>(random());
    }
    if (random.below(4) == 0) content.resize(random.below(content.size()));
    const auto decoded = decode_message<sample>(content);
    accepted_count += decoded ? 1U : 0U;
    // If a message is accepted, it must be possible to write it and read it again.
    ASSERT_TRUE(!decoded || decode_message<sample>(encode_message(*decoded)).has_value());
  }
  EXPECT_GT(accepted_count, 0U);
  EXPECT_LT(accepted_count, 20'000U);
  for (int i = 0; i < 20'000; ++i) {
    bytes content(random.below(200));
    for (auto& octet : content) octet = static_cast<std::uint8_t>(random());
    if (!content.empty()) content[0] = content_version;
    (void)decode_message<sample>(content);
  }
}

}  // namespace
}  // namespace muster::message::testing
