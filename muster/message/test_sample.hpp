#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <limits>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "muster/base/strong.hpp"
#include "muster/message/sendable.hpp"

namespace muster::message::testing {

enum class colour : std::uint8_t { red, green = 3, blue };
enum unscoped_enum { zero, one, two };
enum class enum_without_enumerators : std::uint64_t {};
enum class access_right : std::uint16_t { none = 0, to_read = 1, to_write = 2, to_list = 0x100 };
constexpr access_right operator|(access_right a, access_right b) {
  return static_cast<access_right>(static_cast<std::uint16_t>(a) | static_cast<std::uint16_t>(b));
}

using order_id = strong<struct order_id_tag, std::uint32_t>;

struct point {
  std::int32_t x{0};
  std::int32_t y{0};

  friend bool operator==(const point&, const point&) = default;
};

struct numbers {
  bool flag{false};
  char letter{'a'};
  std::int8_t i8{0};
  std::uint8_t u8{0};
  std::int16_t i16{0};
  std::uint16_t u16{0};
  std::int32_t i32{0};
  std::uint32_t u32{0};
  std::int64_t i64{0};
  std::uint64_t u64{0};
  long long wide{0};
  float f32{0};
  double f64{0};

  friend bool operator==(const numbers&, const numbers&) = default;
};

/// A recursive type.
struct tree {
  std::string name;
  std::vector<tree> branches;
  std::map<std::string, tree> branches_by_name;

  friend bool operator==(const tree&, const tree&) = default;
};

/// A message with members of each serialisable kind, except actor refs, Slice types and types with a codec.
struct sample {
  static constexpr std::string_view message_name = "test.sample";

  numbers scalars;
  colour paint{colour::red};
  unscoped_enum unscoped{zero};
  enum_without_enumerators handle{};
  access_right rights{access_right::none};
  std::string text;
  std::optional<std::string> note;
  std::optional<point> place;
  std::variant<std::int32_t, std::string, point> either;
  std::vector<std::int64_t> longs;
  std::vector<bool> bits;
  bytes raw;
  std::vector<point> points;
  std::vector<std::vector<std::string>> table;
  std::deque<std::string> queue;
  std::list<colour> colours;
  std::map<std::string, point> by_name;
  std::multimap<std::int32_t, std::string> multimap;
  std::unordered_map<std::int32_t, std::string> unordered;
  std::set<std::string> names;
  std::unordered_set<std::int64_t> unordered_set;
  std::array<std::int16_t, 3> array{};
  std::pair<std::int32_t, std::string> pair;
  std::tuple<bool, double, std::string> tuple;
  std::chrono::milliseconds ms{0};
  std::chrono::duration<double> seconds{0};
  std::chrono::system_clock::time_point timestamp;
  std::chrono::sys_days day;
  order_id order;
  std::monostate nothing;
  tree root;

  friend bool operator==(const sample&, const sample&) = default;
};

}  // namespace muster::message::testing
