#include "muster/base/capacity.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace muster {
namespace {

TEST(capacity, spare_capacity_stays_within_a_quarter_of_the_size) {
  std::vector<int> numbers;
  std::size_t reallocations = 0;
  for (int i = 0; i < 10'000; ++i) {
    const std::size_t before = numbers.capacity();
    reserve_one_more(numbers);
    numbers.push_back(i);
    reallocations += numbers.capacity() == before ? 0U : 1U;
    ASSERT_LE(numbers.capacity(), numbers.size() + numbers.size() / 4 + 4);
  }
  EXPECT_LT(reallocations, 60U) << "growth takes amortised constant time";
}

TEST(capacity, clear_and_free_frees_the_memory) {
  std::vector<int> numbers(1000);
  clear_and_free(numbers);
  EXPECT_TRUE(numbers.empty());
  EXPECT_EQ(numbers.capacity(), 0U);
}

}  // namespace
}  // namespace muster
