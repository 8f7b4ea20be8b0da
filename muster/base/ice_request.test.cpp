#include "muster/base/ice_request.hpp"

#include <algorithm>
#include <cstddef>

#include <gtest/gtest.h>

namespace muster::ice_request_tests {
namespace {

constexpr std::size_t facet_count_offset = 4;
constexpr std::size_t encapsulation_offset = 15;

bytes sample_request() {
  return {1, 'n', 1,   'c', 1,   1, 'f', 1, 'o',  // the identity, one facet and the operation
          2,                                      // the mode
          1, 1,   'k', 1,   'v',                  // the context
          7, 0,   0,   0,   1,   0, 42};          // the parameters, in encoding 1.0
}

bool is_well_formed(byte_view request) {
  ice_reader from{request};
  return read_ice_request(from).has_value();
}

TEST(ice_request, is_split_into_its_fields) {
  const bytes encoded = sample_request();
  ice_reader from{encoded};
  const auto request = read_ice_request(from).value();
  EXPECT_TRUE(from.at_end());
  EXPECT_EQ(request.name, "n");
  EXPECT_EQ(request.category, "c");
  EXPECT_EQ(request.facet, "f");
  EXPECT_EQ(request.operation, "o");
  EXPECT_TRUE(std::ranges::equal(request.target, byte_view{encoded}.first(9)));
  EXPECT_EQ(request.mode, 2);
  EXPECT_TRUE(std::ranges::equal(request.context, bytes{1, 1, 'k', 1, 'v'}));
  EXPECT_EQ(request.encoding_major(), 1);
  EXPECT_EQ(request.encoding_minor(), 0);
  EXPECT_TRUE(std::ranges::equal(request.parameters(), bytes{42}));
}

TEST(ice_request, is_rejected_when_truncated_at_any_byte) {
  const bytes encoded = sample_request();
  for (std::size_t size = 0; size < encoded.size(); ++size) {
    EXPECT_FALSE(is_well_formed(byte_view{encoded}.first(size))) << size;
  }
}

TEST(ice_request, is_rejected_with_two_facets) {
  bytes encoded = sample_request();
  encoded.at(facet_count_offset) = 2;
  EXPECT_FALSE(is_well_formed(encoded));
}

TEST(ice_request, is_rejected_if_its_encapsulation_is_shorter_than_a_header) {
  bytes encoded = sample_request();
  encoded.at(encapsulation_offset) = 6;
  EXPECT_TRUE(is_well_formed(encoded));
  encoded.at(encapsulation_offset) = 5;
  EXPECT_FALSE(is_well_formed(encoded));
}

}  // namespace
}  // namespace muster::ice_request_tests
