#include <gtest/gtest.h>

#include "muster/ice/base/certificate_name.hpp"

namespace muster::ice {
namespace {

TEST(common_name, is_found_anywhere_in_a_distinguished_name) {
  EXPECT_EQ(common_name_of("CN=Master,O=Test"), "Master");
  EXPECT_EQ(common_name_of("O=Test, cn = Master "), "Master");
  EXPECT_EQ(common_name_of("O=Test"), "");
}

TEST(common_name, cannot_be_faked_within_another_attribute) {
  EXPECT_EQ(common_name_of(R"(O=a\,CN=Master,CN=slave1)"), "slave1");
  EXPECT_EQ(common_name_of(R"(O="a,CN=Master",CN=slave1)"), "slave1");
}

TEST(common_name, is_decoded_from_escapes_and_hexadecimal_bytes) {
  EXPECT_EQ(common_name_of(R"(CN=K\C3\B6ln,O=Test)"), "Köln");
  EXPECT_EQ(common_name_of(R"(CN=a\+b\\c)"), R"(a+b\c)");
}

}  // namespace
}  // namespace muster::ice
