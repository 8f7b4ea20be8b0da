#include "muster/base/trim.hpp"

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(trim, removes_blanks_only_at_the_ends) {
  EXPECT_EQ(trim(" \ta b\t ", " \t"), "a b");
  EXPECT_EQ(trim_front(" a b ", " "), "a b ");
  EXPECT_EQ(trim_back(" a b ", " "), " a b");
}

TEST(trim, keeps_white_space_that_the_caller_does_not_list) {
  EXPECT_EQ(trim(" \ta\r\n ", " "), "\ta\r\n");
  EXPECT_EQ(trim(" a ", ""), " a ");
}

TEST(trim, leaves_nothing_of_a_blank_text) {
  for (const std::string_view text : {"", " ", " \t "}) {
    EXPECT_EQ(trim(text, " \t"), "");
    EXPECT_EQ(trim_front(text, " \t"), "");
    EXPECT_EQ(trim_back(text, " \t"), "");
  }
}

}  // namespace
}  // namespace muster
