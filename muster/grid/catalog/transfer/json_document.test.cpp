#include "muster/grid/catalog/transfer/json_document.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::grid::catalog::transfer {
namespace {

TEST(json_document, may_have_a_byte_order_mark_and_crlf_lines) {
  EXPECT_EQ(parse_document("\uFEFF{\r\n\"a\": \"é\"\r\n}\r\n").value().at("a"), "é");
  EXPECT_THAT(parse_document("\uFEFF{\r\n\"a\" 1}").error().message, testing::StartsWith("line 2:"));
}

}  // namespace
}  // namespace muster::grid::catalog::transfer
