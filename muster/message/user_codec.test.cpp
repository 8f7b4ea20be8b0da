#include <gtest/gtest.h>

#include <stdexcept>

#include "muster/message/test_content.hpp"
#include "muster/message/test_sample.hpp"

namespace muster::message::testing {
namespace {

/// A type that needs a codec, because it has an invariant and no default constructor.
class money {
 public:
  explicit money(std::int64_t cents, std::string currency = "EUR") : cents_{cents}, currency_{std::move(currency)} {
    if (cents < 0) throw std::invalid_argument{"money must not be negative"};
  }
  friend bool operator==(const money&, const money&) = default;

  std::int64_t cents_;
  std::string currency_;
};

}  // namespace
}  // namespace muster::message::testing

template <>
struct muster::codec<muster::message::testing::money> {
  using money = muster::message::testing::money;
  static void write(const money& amount, muster::message::writer& into) {
    into.u64(static_cast<std::uint64_t>(amount.cents_));
    muster::message::write(into, amount.currency_);
  }
  static money read(muster::message::reader& from) {
    const auto cents = static_cast<std::int64_t>(from.u64());
    return money{cents, from.at_end() ? "EUR" : muster::message::read<std::string>(from)};
  }
};
template <>
inline constexpr std::string_view muster::message_name<muster::message::testing::money> = "::Shop::Money";

namespace muster::message::testing {
namespace {

struct bill {
  static constexpr std::string_view message_name = "test.bill";
  std::vector<money> items;
  std::optional<money> tip;
  std::variant<std::int32_t, money> either;
};

TEST(user_codec, writes_its_type_as_a_whole_message_and_as_a_member_of_other_types) {
  EXPECT_EQ(hex(encode_message(money{5})), "01 0c 05 00 00 00 00 00 00 00 03 45 55 52");
  EXPECT_EQ(decode_message<money>(encode_message(money{5, "USD"})), (money{5, "USD"}));
  const auto decoded = decode_message<bill>(encode_message(bill{{money{1}, money{2}}, money{3}, money{4}}));
  ASSERT_TRUE(decoded);
  EXPECT_EQ(decoded->items, (std::vector{money{1}, money{2}}));
  EXPECT_EQ(decoded->tip, money{3});
  EXPECT_EQ(std::get<money>(decoded->either), money{4});
}

TEST(user_codec, may_read_less_or_more_than_another_build_writes) {
  EXPECT_EQ(decode_message<money>(from_hex("01 08 05 00 00 00 00 00 00 00")), money{5});
  EXPECT_EQ(decode_message<money>(from_hex("01 0d 05 00 00 00 00 00 00 00 03 45 55 52 ff")), money{5});
}

TEST(user_codec, that_throws_refuses_the_message) {
  EXPECT_FALSE(decode_message<money>(from_hex("01 08 ff ff ff ff ff ff ff ff")));
}

}  // namespace
}  // namespace muster::message::testing
