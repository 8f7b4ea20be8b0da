#include "muster/base/base64.hpp"

#include <utility>

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace muster {
namespace {

TEST(base64, pads_the_last_group_and_uses_the_standard_alphabet) {
  for (const auto& [plain, encoded] : {std::pair{"", ""},
                                       {"f", "Zg=="},
                                       {"fo", "Zm8="},
                                       {"foo", "Zm9v"},
                                       {"foob", "Zm9vYg=="},
                                       {"\xfb\xff\xfe", "+//+"}}) {
    EXPECT_EQ(to_base64(plain), encoded);
    EXPECT_EQ(from_base64(encoded), plain);
  }
}

TEST(base64, ignores_the_padding_and_an_incomplete_byte) {
  EXPECT_EQ(from_base64("Zg"), "f");
  EXPECT_EQ(from_base64("Zg====="), "f");
  EXPECT_EQ(from_base64("Zm9vY"), "foo");
}

TEST(base64, refuses_characters_outside_the_alphabet) {
  for (const char* text : {"Zg==Zg==", "Zm9v\n", " Zm9v", "-__-", "Zm9\xff"}) EXPECT_FALSE(from_base64(text)) << text;
}

RC_GTEST_PROP(base64, decodes_any_bytes_that_it_has_encoded, ()) {
  const auto plain = *rc::gen::container<std::string>(rc::gen::arbitrary<char>());
  RC_ASSERT(from_base64(to_base64(plain)).value_or("refused") == plain);
}

}  // namespace
}  // namespace muster
