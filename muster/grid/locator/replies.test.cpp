#include "muster/grid/locator/replies.hpp"

#include <gtest/gtest.h>

#include <vector>

#include "muster/grid/catalog/encoded_proxy.hpp"

namespace muster::grid::locator {
namespace {

bytes concat(std::initializer_list<int> head, std::string_view text, std::initializer_list<int> tail = {}) {
  bytes out;
  for (const int byte : head) out.push_back(static_cast<std::uint8_t>(byte));
  out.insert(out.end(), text.begin(), text.end());
  for (const int byte : tail) out.push_back(static_cast<std::uint8_t>(byte));
  return out;
}

bytes copy(byte_view content) { return {content.begin(), content.end()}; }

// Each reply begins with a header of 6 bytes: the reply's size in four bytes, and the encoding's version in two.
TEST(replies, carry_one_proxy_in_the_encoding_of_the_request) {
  const auto hello = catalog::encoded_proxy::indirect({"hello", ""}, "");
  bytes out;
  append_proxy_reply(encoding::v1_1, hello.content(), out);
  EXPECT_EQ(out, concat({0x16, 0, 0, 0, 1, 1, 5}, "hello", {0, 0, 0, 0, 1, 0, 1, 1, 0, 0}));
  out.clear();
  append_proxy_reply(encoding::v1_0, hello.content(), out);
  EXPECT_EQ(out, concat({0x12, 0, 0, 0, 1, 0, 5}, "hello", {0, 0, 0, 0, 0, 0}));
}

TEST(replies, carry_the_null_proxy_as_two_zero_bytes) {
  bytes out;
  append_null_reply(encoding::v1_0, out);
  EXPECT_EQ(out, (bytes{8, 0, 0, 0, 1, 0, 0, 0}));
  out.clear();
  append_null_reply(encoding::v1_1, out);
  EXPECT_EQ(out, (bytes{8, 0, 0, 0, 1, 1, 0, 0}));
}

TEST(replies, are_appended_to_the_buffer) {
  bytes out{9};
  append_null_reply(encoding::v1_1, out);
  EXPECT_EQ(out, (bytes{9, 8, 0, 0, 0, 1, 1, 0, 0}));
}

TEST(replies, carry_short_and_long_sequences_of_proxies) {
  const auto proxy = catalog::encoded_proxy::indirect({"a", ""}, "");
  std::vector<byte_view> proxies{proxy.content(), proxy.content()};
  bytes out;
  append_proxies_reply(encoding::v1_0, proxies, out);
  const bytes proxy_in_encoding_1_0 = concat({1}, "a", {0, 0, 0, 0, 0, 0});
  bytes expected{6 + 1 + 16, 0, 0, 0, 1, 0, 2};  // the size counts the header, the count (2), and two 8-byte proxies
  append(expected, proxy_in_encoding_1_0);
  append(expected, proxy_in_encoding_1_0);
  EXPECT_EQ(out, expected);

  proxies.assign(300, proxy.content());
  out.clear();
  append_proxies_reply(encoding::v1_1, proxies, out);
  EXPECT_EQ(out[6], 255) << "a size above 254 needs the long form";
  EXPECT_EQ(out.size(), 6 + 5 + 300 * proxy.content().size());

  out.clear();
  append_proxies_reply(encoding::v1_1, {}, out);
  EXPECT_EQ(out, (bytes{7, 0, 0, 0, 1, 1, 0}));
}

// Ice 3.7.8 sends these bytes when a servant throws the exception.
TEST(replies, carry_an_exception_as_the_ice_runtime_writes_it) {
  EXPECT_EQ(copy(exception_reply(encoding::v1_1, locator_exception::object_not_found)),
            concat({0x26, 0, 0, 0, 1, 1, 0, 0x1e}, "::Ice::ObjectNotFoundException"));
  EXPECT_EQ(copy(exception_reply(encoding::v1_0, locator_exception::object_not_found)),
            concat({0x2a, 0, 0, 0, 1, 0, 0, 0x1e}, "::Ice::ObjectNotFoundException", {4, 0, 0, 0}));
  EXPECT_EQ(copy(exception_reply(encoding::v1_1, locator_exception::adapter_not_found)),
            concat({0x27, 0, 0, 0, 1, 1, 0, 0x1f}, "::Ice::AdapterNotFoundException"));
}

TEST(replies, of_an_operation_that_returns_nothing_are_an_empty_encapsulation) {
  EXPECT_EQ(copy(void_reply(encoding::v1_0)), (bytes{6, 0, 0, 0, 1, 0}));
  EXPECT_EQ(copy(void_reply(encoding::v1_1)), (bytes{6, 0, 0, 0, 1, 1}));
}

}  // namespace
}  // namespace muster::grid::locator
