#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/config/hocon.hpp"

namespace muster::config {
namespace {

std::string hocon_error_of(const std::string& text) {
  const auto values = read_hocon(text, "a.conf");
  return values ? "" : values.error().message;
}

TEST(hocon_bounds, a_huge_key_is_rejected_instead_of_being_copied_for_each_member) {
  std::string members;
  for (int number = 0; number < 1000; ++number) members += fmt::format("m{} = 1\n", number);
  for (const auto& key : {std::string(500'000, 'a'), '"' + std::string(500'000, '.') + '"'}) {
    EXPECT_EQ(hocon_error_of(fmt::format("{} {{ {} }}", key, members)),
              "a.conf, line 1, column 1: this name is longer than the limit of 256 bytes, which includes the names of "
              "the enclosing objects");
  }
}

TEST(hocon_bounds, short_keys_cannot_add_up_to_a_huge_name) {
  const std::string part(127, 'a');
  EXPECT_EQ(hocon_error_of(fmt::format("{0} {{ {0}b = 1 }}", part)), "");
  EXPECT_THAT(hocon_error_of(fmt::format("{0} {{ {0}bc = 1 }}", part)), ::testing::HasSubstr("limit of 256 bytes"));
  EXPECT_THAT(hocon_error_of(fmt::format("{0}.{0}.b = 1", part)), ::testing::HasSubstr("limit of 256 bytes"));
}

}  // namespace
}  // namespace muster::config
