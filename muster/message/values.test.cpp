#include "muster/message/values.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <deque>
#include <functional>
#include <memory>

#include "muster/base/error.hpp"
#include "muster/base/instant.hpp"
#include "muster/message/test_content.hpp"
#include "muster/message/test_sample.hpp"
#include "tests/support/golden.hpp"

namespace muster::message::testing {
namespace {

template <typename T>
T any() {
  return *rc::gen::arbitrary<T>();
}

point any_point() { return {any<std::int32_t>(), any<std::int32_t>()}; }

double any_real() { return static_cast<double>(any<std::int64_t>()) / 1024; }

tree any_tree(int depth) {
  tree out{any<std::string>(), {}, {}};
  if (depth == 0) return out;
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i) out.branches.push_back(any_tree(depth - 1));
  for (int i = *rc::gen::inRange(0, 3); i > 0; --i) out.branches_by_name[any<std::string>()] = any_tree(depth - 1);
  return out;
}

template <typename T>
std::vector<T> any_vector(const std::function<T()>& make) {
  std::vector<T> out;
  for (int i = *rc::gen::inRange(0, 5); i > 0; --i) out.push_back(make());
  return out;
}

colour any_colour() { return *rc::gen::element(colour::red, colour::green, colour::blue); }

sample any_sample() {
  sample out;
  out.scalars = {
      any<bool>(),         any<char>(),          any<std::int8_t>(),  any<std::uint8_t>(),
      any<std::int16_t>(), any<std::uint16_t>(), any<std::int32_t>(), any<std::uint32_t>(),
      any<std::int64_t>(), any<std::uint64_t>(), any<long long>(),    static_cast<float>(any<std::int16_t>()) / 8,
      any_real()};
  out.paint = any_colour();
  out.unscoped = *rc::gen::element(zero, one, two);
  out.handle = enum_without_enumerators{any<std::uint64_t>()};
  out.rights = *rc::gen::element(access_right::none, access_right::to_read | access_right::to_write,
                                 access_right::to_list | access_right::to_read);
  out.text = any<std::string>();
  if (any<bool>()) out.note = any<std::string>();
  if (any<bool>()) out.place = any_point();
  switch (*rc::gen::inRange(0, 3)) {
    case 0: out.either = any<std::int32_t>(); break;
    case 1: out.either = any<std::string>(); break;
    default: out.either = any_point();
  }
  out.longs = any<std::vector<std::int64_t>>();
  out.bits = any<std::vector<bool>>();
  out.raw = any<bytes>();
  out.points = any_vector<point>(any_point);
  out.table = any<std::vector<std::vector<std::string>>>();
  const auto queue = any<std::vector<std::string>>();
  out.queue = {queue.begin(), queue.end()};
  const auto colours = any_vector<colour>(any_colour);
  out.colours = {colours.begin(), colours.end()};
  for (const auto& name : any<std::set<std::string>>()) out.by_name[name] = any_point();
  for (const auto& name : any<std::vector<std::string>>()) out.multimap.emplace(*rc::gen::inRange(0, 3), name);
  for (const auto& [key, text] : any<std::map<std::int32_t, std::string>>()) out.unordered[key] = text;
  out.names = any<std::set<std::string>>();
  for (const auto item : any<std::vector<std::int64_t>>()) out.unordered_set.insert(item);
  out.array = {any<std::int16_t>(), any<std::int16_t>(), any<std::int16_t>()};
  out.pair = {any<std::int32_t>(), any<std::string>()};
  out.tuple = {any<bool>(), any_real(), any<std::string>()};
  out.ms = std::chrono::milliseconds{any<std::int64_t>()};
  out.seconds = std::chrono::duration<double>{any_real()};
  out.timestamp = std::chrono::system_clock::time_point{std::chrono::nanoseconds{any<std::int64_t>()}};
  out.day = std::chrono::sys_days{std::chrono::days{any<std::int32_t>()}};
  out.order = order_id{any<std::uint32_t>()};
  out.root = any_tree(2);
  return out;
}

RC_GTEST_PROP(message_content, of_every_kind_is_read_as_it_was_written, ()) {
  const sample sent = any_sample();
  const auto decoded = decode_message<sample>(encode_message(sent));
  RC_ASSERT(decoded.has_value());
  RC_ASSERT(*decoded == sent);
  // Compare only the sizes, because unordered containers may be written in another order.
  RC_ASSERT(encode_message(*decoded).size() == encode_message(sent).size());
}

RC_GTEST_PROP(message_content, is_rejected_if_truncated_or_followed_by_extra_bytes, ()) {
  bytes content = encode_message(any_sample());
  const auto truncated_size =
      static_cast<std::size_t>(*rc::gen::inRange<std::int64_t>(0, static_cast<std::int64_t>(content.size())));
  RC_ASSERT(!decode_message<sample>(byte_view{content}.first(truncated_size)));
  content.push_back(any<std::uint8_t>());
  RC_ASSERT(!decode_message<sample>(content));
}

// --- exact bytes (see docs/internals/protocols/messages.md) ---

struct flat {
  static constexpr std::string_view message_name = "test.flat";
  std::string path;
  std::int32_t number{0};
  bool flag{false};
  colour paint{colour::red};
  std::optional<std::uint16_t> port;
  std::variant<std::int32_t, std::string> either;
  std::vector<point> points;
  std::map<std::string, double> prices;
  std::chrono::milliseconds wait{0};
};

TEST(message_content, matches_the_golden_bytes) {
  const flat message{
      "/index", -2, true, colour::blue, 4070, "x", {{1, 2}}, {{"a", 1.5}}, std::chrono::milliseconds{500}};
  const bytes golden = tests::golden("content-1").at("flat");
  EXPECT_EQ(hex(encode_message(message)), hex(golden));
  const auto decoded = decode_message<flat>(golden);
  ASSERT_TRUE(decoded.has_value());
  EXPECT_EQ(hex(encode_message(*decoded)), hex(golden));
}

TEST(message_content, of_a_number_or_string_is_only_the_version_byte_and_the_value) {
  EXPECT_EQ(hex(encode_message(std::int32_t{7})), "01 07 00 00 00");
  EXPECT_EQ(hex(encode_message(true)), "01 01");
  EXPECT_EQ(hex(encode_message(std::string{"hi"})), "01 02 68 69");
  EXPECT_EQ(hex(encode_message(0.5)), "01 00 00 00 00 00 00 e0 3f");
  EXPECT_EQ(decode_message<std::int64_t>(encode_message(std::int64_t{-9})), -9);
}

struct text_message {
  static constexpr std::string_view message_name = "test.text";
  std::string text;
};

TEST(message_content, encodes_a_size_of_255_or_more_in_five_bytes) {
  for (const std::size_t size : {0U, 1U, 253U, 254U, 255U, 256U, 65'536U}) {
    const bytes content = encode_message(text_message{std::string(size, 'x')});
    const std::size_t text_bytes = size + (size < 255 ? 1 : 5);
    EXPECT_EQ(content.size(), 1 + (text_bytes < 255 ? 1 : 5) + text_bytes) << size;
    const auto decoded = decode_message<text_message>(content);
    ASSERT_TRUE(decoded) << size;
    EXPECT_EQ(decoded->text.size(), size);
  }
}

// --- sendable types ---

struct nameless {
  int x{0};
};
struct with_pointer {
  static constexpr std::string_view message_name = "test.pointing";
  std::unique_ptr<int> pointer;
};
struct with_view {
  static constexpr std::string_view message_name = "test.viewing";
  std::string_view text;
};
struct with_steady_time {
  static constexpr std::string_view message_name = "test.steady";
  instant timestamp;
};
struct with_base : point {
  static constexpr std::string_view message_name = "test.deriving";
  int z{0};
};
struct with_function {
  static constexpr std::string_view message_name = "test.calling";
  std::function<void()> callback;
};
struct with_error {
  static constexpr std::string_view message_name = "test.failing";
  muster::error reason;
};

TEST(sendable_messages, need_a_name_and_serialisable_members) {
  EXPECT_TRUE(sendable<sample>);
  EXPECT_TRUE(sendable<with_error>);
  EXPECT_TRUE((sendable<std::variant<sample, std::int32_t>>));
  EXPECT_FALSE(sendable<nameless>);
  EXPECT_FALSE((sendable<std::variant<sample, nameless>>)) << "each alternative must be sendable";
  EXPECT_FALSE(sendable<with_pointer>);
  EXPECT_FALSE(sendable<with_view>);
  EXPECT_FALSE(sendable<with_steady_time>) << "steady time has no meaning on another machine";
  EXPECT_FALSE(sendable<with_base>);
  EXPECT_FALSE(sendable<with_function>);
}

struct measurement {
  bool is_valid{false};
  colour paint{};
  point place{};
  float level{0};
  std::uint16_t sensor{0};
  double time{0};
};

template <typename Items>
bytes encode_one_by_one(const Items& items) {
  writer into;
  into.size(items.size());
  for (const auto& item : items) write<typename Items::value_type>(into, item);
  return std::move(into).take();
}

template <typename Items>
bytes encode_together(const Items& items) {
  writer into;
  write(into, items);
  return std::move(into).take();
}

RC_GTEST_PROP(a_sequence_of_small_structs, has_the_same_bytes_as_its_items_one_by_one, ()) {
  static_assert(flat_bytes<measurement>() < not_flat, "all items but the first are written without the writer");
  const auto items = any_vector<measurement>(
      [] { return measurement{any<bool>(), any_colour(), any_point(), 0.5F, any<std::uint16_t>(), any_real()}; });
  RC_ASSERT(encode_together(items) == encode_one_by_one(items));
  RC_ASSERT(encode_together(std::deque<measurement>(items.begin(), items.end())) == encode_one_by_one(items));
}

TEST(a_sequence_of_small_structs, has_the_right_lengths_on_both_sides_of_the_limit_of_a_short_length) {
  struct of_63_bytes {
    double a, b, c, d, e, f, g;
    std::int32_t h;
    std::int16_t i;
  };
  struct with_short_length {
    of_63_bytes a, b, c, d;
    std::int16_t last;
  };
  struct with_long_length {
    of_63_bytes a, b, c, d;
    std::int16_t next;
    bool last;
  };
  static_assert(flat_bytes<with_short_length>() == 255);
  const std::vector<with_short_length> shorter(3);
  const std::vector<with_long_length> longer(3);
  EXPECT_EQ(encode_together(shorter), encode_one_by_one(shorter));
  EXPECT_EQ(encode_together(longer), encode_one_by_one(longer));
}

TEST(sendable_messages, of_a_variant_use_the_name_and_content_of_the_held_alternative) {
  using int_or_text = std::variant<std::int32_t, std::string>;
  const int_or_text message{std::string{"hi"}};
  EXPECT_EQ(content_codec<int_or_text>::name(message), "string");
  byte_writer into;
  content_codec<int_or_text>::write(message, into);
  EXPECT_EQ(hex(std::move(into).take()), hex(encode_message(std::string{"hi"})));
}

}  // namespace
}  // namespace muster::message::testing
