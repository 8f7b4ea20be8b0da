#include "muster/cluster/messaging/buffer_cache.hpp"

#include <gtest/gtest.h>

#include <utility>

namespace muster::cluster {
namespace {

/// The cached buffers are a little larger than the requested ones, so the capacity tells where a buffer comes from.
class cached_buffers : public ::testing::Test {
 protected:
  static constexpr std::size_t wanted_bytes = 1'000'000;
  static constexpr std::size_t cached_bytes = wanted_bytes + 1;

  cached_buffers() { buffer_cache::clear(); }
  static void add_one() { (void)buffer_cache::share(bytes(cached_bytes)); }
  [[nodiscard]] static bool takes_one() { return buffer_cache::take(wanted_bytes).capacity() == cached_bytes; }
};

TEST_F(cached_buffers, are_reused_once_their_last_owner_has_released_them) {
  auto shared = buffer_cache::share(bytes(cached_bytes));
  const std::uint8_t* const address = shared->data();
  EXPECT_FALSE(takes_one());
  shared = nullptr;
  const bytes reused = buffer_cache::take(wanted_bytes);
  EXPECT_EQ(reused.data(), address);
  EXPECT_TRUE(reused.empty());
  EXPECT_FALSE(takes_one());
}

TEST_F(cached_buffers, are_not_used_for_a_larger_or_much_smaller_message) {
  add_one();
  EXPECT_EQ(buffer_cache::take(wanted_bytes / 2).capacity(), wanted_bytes / 2);
  EXPECT_EQ(buffer_cache::take(cached_bytes + 1).capacity(), cached_bytes + 1);
  EXPECT_TRUE(takes_one());
}

TEST_F(cached_buffers, are_bounded) {
  for (int i = 0; i < 20; ++i) add_one();
  std::size_t count = 0;
  while (takes_one()) ++count;
  EXPECT_EQ(count, buffer_cache::bytes_max / cached_bytes);
}

TEST_F(cached_buffers, can_be_freed) {
  add_one();
  buffer_cache::clear();
  EXPECT_FALSE(takes_one());
}

}  // namespace
}  // namespace muster::cluster
