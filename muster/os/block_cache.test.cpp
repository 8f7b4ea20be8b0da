// The block cache of the actor kernel, under real threads.

#include "muster/actor/kernel/block_cache.hpp"

#include <gtest/gtest.h>
#include <malloc.h>

#include <algorithm>
#include <cstring>
#include <latch>
#include <set>
#include <thread>
#include <vector>

extern "C" [[gnu::weak]] void __asan_init();  // NOLINT(bugprone-reserved-identifier, readability-identifier-naming)

namespace muster::actor_kernel::block_cache_tests {
namespace {

std::vector<void*> allocate_blocks(std::size_t count, std::size_t bytes) {
  std::vector<void*> blocks(count);
  for (void*& block : blocks) block = std::memset(block_cache::allocate(bytes), 1, bytes);
  return blocks;
}

void free_blocks(const std::vector<void*>& blocks, std::size_t bytes) {
  for (void* const block : blocks) block_cache::deallocate(block, bytes);
}

TEST(the_block_cache, passes_freed_blocks_to_another_thread_unless_address_sanitizer_must_see_them) {
  constexpr std::size_t bytes = 1'500;
  const std::vector<void*> freed = allocate_blocks(200, bytes);
  free_blocks(freed, bytes);
  std::jthread{[&] {
    const std::set<void*> known{freed.begin(), freed.end()};
    const std::vector<void*> taken = allocate_blocks(100, bytes);
    const auto reused = std::ranges::count_if(taken, [&](void* block) { return known.contains(block); });
    EXPECT_EQ(reused, &__asan_init == nullptr ? 100 : 0);
    free_blocks(taken, bytes);
  }}.join();
}

TEST(the_block_cache, keeps_a_bounded_part_of_a_flood) {
  constexpr std::size_t bytes = 1'000;
  const std::size_t used_before = mallinfo2().uordblks;
  free_blocks(allocate_blocks(50'000, bytes), bytes);
  EXPECT_LE(mallinfo2().uordblks, used_before + (block_cache::depot_batches_max + 6) * block_cache::batch_bytes_max);
}

TEST(the_block_cache, hands_out_no_block_twice_while_threads_free_each_others_blocks) {
  constexpr std::size_t thread_count = 4;
  for (std::size_t bytes = 8; bytes < block_cache::block_bytes_max + 200; bytes += 152) {
    std::vector<std::vector<void*>> blocks(thread_count);
    std::latch all_allocated{thread_count};
    std::vector<std::vector<void*>> kept(thread_count);
    std::vector<std::jthread> threads;
    threads.reserve(thread_count);
    for (std::size_t i = 0; i < thread_count; ++i) {
      threads.emplace_back([&, i] {
        blocks[i] = allocate_blocks(2'000, bytes);
        all_allocated.arrive_and_wait();
        // The wait reads the latch inside libstdc++, where ThreadSanitizer does not see it. This reads it again.
        ASSERT_TRUE(all_allocated.try_wait());
        free_blocks(blocks[(i + 1) % thread_count], bytes);
        kept[i] = allocate_blocks(2'000, bytes);
      });
    }
    threads.clear();
    std::set<void*> distinct;
    for (const auto& own : kept) distinct.insert(own.begin(), own.end());
    EXPECT_EQ(distinct.size(), thread_count * 2'000);
    for (const auto& own : kept) free_blocks(own, bytes);
  }
}

}  // namespace
}  // namespace muster::actor_kernel::block_cache_tests
