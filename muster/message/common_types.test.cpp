#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <bitset>
#include <complex>
#include <filesystem>
#include <forward_list>
#include <functional>
#include <queue>
#include <set>
#include <span>
#include <valarray>

#include <boost/circular_buffer.hpp>
#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/container/static_vector.hpp>
#include <boost/multi_index/identity.hpp>
#include <boost/multi_index/ordered_index.hpp>
#include <boost/multi_index/sequenced_index.hpp>
#include <boost/multi_index_container.hpp>
#include <boost/optional.hpp>
#include <boost/unordered_map.hpp>

#include "muster/message/test_content.hpp"

// tests/integration/test_user_programs.py covers nlohmann::json and Protobuf.
namespace muster::message::common_type_tests {
namespace {

using ::testing::HasSubstr;
using ring = boost::circular_buffer<int>;
__extension__ using wide_int = __int128;

template <typename T>
struct holding {
  static constexpr std::string_view message_name = "test.holding";
  T value;
};

/// The message as the receiver gets it, or why the receiver rejects it.
template <typename Received, typename Sent>
result<Received> received_as(const Sent& sent) {
  const bytes content = testing::encode_message(sent);
  reader from{content};
  if (auto message = content_codec<Received>::read(from)) return *std::move(message);
  return fail(error{errc::incompatible, from.failure()});
}

template <typename T>
std::string outcome_of(const T& value) {
  const auto received = received_as<holding<T>>(holding<T>{value});
  if (!received) return received.error().message;
  return received->value == value ? "equal" : "changed";
}

template <typename... Types>
constexpr bool all_have(support level) {
  return ((support_of<holding<Types>>() == level && !sendable<holding<Types>>) && ...);
}

struct id_list : std::vector<int> {};
struct named_list : std::vector<int> {
  std::string name;
};

struct named_table : boost::unordered_map<int, int> {
  std::string name;
};
struct route : boost::container::small_vector<int, 4> {};
struct named_route : route {
  std::string name;
};
struct id_index : boost::multi_index_container<int> {};
struct history : ring {
  history() : ring(4) {}
};

/// A container class of a program.
class series {
 public:
  using value_type = int;
  series() = default;
  explicit series(std::vector<int> points) : points_{std::move(points)} {}
  [[nodiscard]] auto begin() const { return points_.begin(); }
  [[nodiscard]] auto end() const { return points_.end(); }
  [[nodiscard]] std::size_t size() const { return points_.size(); }
  void push_back(int point) { points_.push_back(point); }
  void clear() { points_.clear(); }
  bool operator==(const series&) const = default;

 private:
  std::vector<int> points_;
};

struct by_direction {
  bool is_descending{false};
  bool operator()(int left, int right) const { return is_descending ? right < left : left < right; }
};
using set_with_function = std::set<int, bool (*)(int, int)>;

struct recent_values {
  static constexpr std::string_view message_name = "test.recent_values";
  ring values = ring(8);
};

TEST(a_common_type, arrives_equal) {
  EXPECT_EQ(outcome_of(std::wstring{L"gr\u00fc\u00df"}), "equal");
  EXPECT_EQ(outcome_of(std::u8string{u8"gr\u00fc\u00df"}), "equal");
  EXPECT_EQ(outcome_of(std::vector{std::byte{0}, std::byte{200}}), "equal");
  EXPECT_EQ(outcome_of(std::multiset<int, std::greater<>>{1, 1, 2}), "equal");
  EXPECT_EQ(outcome_of(std::optional<std::optional<int>>{std::in_place}), "equal");
  EXPECT_EQ(outcome_of(std::variant<std::monostate, int, int>{std::in_place_index<2>, 7}), "equal");
  EXPECT_EQ(outcome_of(boost::container::small_vector<std::string, 1>{"a", "b"}), "equal");
  EXPECT_EQ(outcome_of(boost::container::static_vector<int, 3>{1, 2}), "equal");
  EXPECT_EQ(outcome_of(boost::container::flat_map<int, int>{{1, 2}}), "equal");
  EXPECT_EQ(outcome_of(boost::unordered_map<int, int>{{1, 2}}), "equal");
  EXPECT_EQ(outcome_of(series{{1, 2}}), "equal");
  EXPECT_EQ(outcome_of(std::vector<history>(2)), "equal");
  EXPECT_EQ(outcome_of(id_list{{1, 2}}), "equal");
}

TEST(a_common_type, that_derives_from_a_boost_container_without_adding_members_stays_sendable) {
  EXPECT_EQ(outcome_of(route{{1, 2, 3, 4, 5}}), "equal");
  EXPECT_EQ(outcome_of(id_index{{1, 2}}), "equal");
  EXPECT_FALSE(sendable<holding<named_route>>);
}

TEST(a_common_type, that_would_arrive_changed_is_not_sendable) {
  EXPECT_TRUE((all_have<std::variant<int, ring>, std::optional<ring>, std::vector<ring>, named_list, named_table,
                        std::vector<set_with_function>, std::chrono::duration<long double>>(support::lossy)));
  EXPECT_FALSE(sendable<holding<wide_int>>);
}

TEST(a_multi_index_container, is_not_sendable_if_it_would_lose_the_order_of_an_index) {
  namespace indices = boost::multi_index;
  using sorted = indices::ordered_unique<indices::identity<int>>;
  using by_arrival = boost::multi_index_container<int, indices::indexed_by<indices::sequenced<>, sorted>>;
  using by_value = boost::multi_index_container<int, indices::indexed_by<sorted, indices::sequenced<>>>;
  EXPECT_EQ(outcome_of(by_arrival{3, 1, 2}), "equal");
  EXPECT_TRUE(all_have<by_value>(support::lossy));
}

TEST(a_common_type, that_has_no_encoding_is_not_sendable) {
  EXPECT_TRUE(
      (all_have<std::bitset<8>, std::complex<double>, std::filesystem::path, std::forward_list<int>, std::queue<int>,
                std::span<int>, std::valarray<int>, std::chrono::year_month_day, long double, boost::optional<int>>(
          support::none)));
}

TEST(a_circular_buffer_member, keeps_its_items_and_its_encoding) {
  EXPECT_EQ(received_as<recent_values>(recent_values{ring(10, 7)}).value().values, ring(10, 7));
  const auto received = received_as<recent_values>(holding<std::vector<int>>{{7, 7}});
  ASSERT_TRUE(received);
  EXPECT_EQ(received->values, ring(2, 7));
  EXPECT_EQ(received->values.capacity(), 8U);
}

TEST(a_set, is_rejected_if_the_receiver_lacks_its_comparator) {
  EXPECT_EQ(outcome_of(std::set<int, by_direction>{1, 2}), "equal");
  EXPECT_THAT(outcome_of(std::set<int, by_direction>{{1, 2}, by_direction{true}}), HasSubstr("needs a muster::codec"));
  EXPECT_THAT(outcome_of(set_with_function{{1, 2}, [](int left, int right) { return left < right; }}),
              HasSubstr("needs a muster::codec"));
}

TEST(a_rejected_value, is_described_by_its_position_its_kind_and_its_value) {
  const auto flags = received_as<holding<std::vector<std::pair<int, bool>>>>(
      holding<std::vector<std::pair<int, char>>>{{{0, 1}, {0, 0}, {0, 7}}});
  ASSERT_FALSE(flags);
  EXPECT_EQ(flags.error().message, "element 2 of item 3 of member 1: a bool has the value 7, but must be 0 or 1");
  const auto choice = received_as<holding<std::variant<int>>>(holding<std::variant<int, char>>{'x'});
  ASSERT_FALSE(choice);
  EXPECT_EQ(choice.error().message, "member 1: the index of a variant is 1, which is out of range");
}

}  // namespace
}  // namespace muster::message::common_type_tests
