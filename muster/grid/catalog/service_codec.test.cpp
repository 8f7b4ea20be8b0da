#include "muster/grid/catalog/service_codec.hpp"

#include <gtest/gtest.h>
#include <memory>

namespace muster::grid::catalog {
namespace {

TEST(the_row_of_an_instance, keeps_its_format) {
  const check_definition check{"c", "d",        "e", check_kind::tcp, 3,   4,    "f",  5, 6, 7,
                               8,   {"g", "h"}, "j", {"l"},           "m", true, false};
  const registration record{{"n", 80, "a", "i", {"t"}, {{"k", "v"}}}, "b", 9, 10, true,
                            {{check, {health::warning, "o", false}}}, 11};
  const bytes stored{1,   1, 'n', 80, 1,   'a', 1,   'i', 1,   1,   't', 1, 1, 'k', 1,   'v', 1, 'b', 9,
                     10,  1, 1,   1,  'c', 1,   'd', 1,   'e', 2,   3,   4, 1, 'f', 5,   6,   7, 8,   1,
                     'g', 1, 'h', 1,  'j', 1,   1,   'l', 1,   'm', 1,   0, 1, 1,   'o', 0,   11};
  EXPECT_EQ(row_of(stored_registration{std::make_shared<registration>(record)}).value, stored);
  EXPECT_TRUE(decode_registration(stored) == record);
  for (std::size_t size = 0; size < stored.size(); ++size) {
    EXPECT_FALSE(decode_registration(byte_view{stored}.first(size)));
  }
}

}  // namespace
}  // namespace muster::grid::catalog
