#include "muster/config/property_reader.hpp"

#include <gtest/gtest.h>

namespace muster::config::property_reader_tests {
namespace {

TEST(reading_properties, an_error_repeated_a_huge_value_in_full) {
  const std::string start(99, 'x');
  const property_map properties{{"cluster.size", start + "é" + std::string(500'000, 'y')}};
  property_reader reader{properties, "cluster."};
  std::size_t size = 0;
  reader.number("size", size, 1, 9, "a digit");
  ASSERT_FALSE(reader.outcome());
  EXPECT_EQ(reader.outcome().error().message, "cluster.size is '" + start + "...'; expected a digit");
}

}  // namespace
}  // namespace muster::config::property_reader_tests
