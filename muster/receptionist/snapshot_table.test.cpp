#include "muster/receptionist/snapshot_table.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "muster/base/prng.hpp"

namespace muster::receptionist {
namespace {

snapshot_ptr make_snapshot(const any_key& key, const origin_ptr& origin, std::uint64_t first_incarnation,
                           std::size_t count) {
  std::vector<edit> edits;
  for (std::size_t i = 0; i < count; ++i) {
    edits.push_back({{origin, gossip::shared_text{"/a"}, first_incarnation + i, gossip::shared_text{"t"}},
                     /*is_removal=*/false});
  }
  return key_snapshot::merged(key.text(), /*base=*/nullptr, edits, /*unreachable=*/nullptr);
}

class published_snapshots : public ::testing::Test {
 protected:
  origin_ptr origin_{new origin_record{gossip::make_origin("n", 1), /*is_this_node=*/false, nullptr}};
};

TEST_F(published_snapshots, are_found_by_key_until_they_are_removed) {
  snapshot_table table;
  EXPECT_EQ(table.find(any_key{"a"}), nullptr);
  std::vector<snapshot_ptr> stored;
  for (int i = 0; i < 1000; ++i) {
    const any_key key{std::to_string(i)};
    stored.push_back(make_snapshot(key, origin_, /*first_incarnation=*/1, /*count=*/1));
    table.put(key, stored.back());
  }
  EXPECT_EQ(table.key_count(), 1000U);
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(table.find(any_key{std::to_string(i)}), stored[static_cast<std::size_t>(i)]);
  for (int i = 0; i < 1000; i += 2) table.put(any_key{std::to_string(i)}, nullptr);
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(table.find(any_key{std::to_string(i)}) == nullptr, i % 2 == 0);
  table.put(any_key{"never"}, nullptr);
  EXPECT_EQ(table.key_count(), 500U);
}

TEST_F(published_snapshots, are_found_while_the_table_changes_its_size) {
  snapshot_table table;
  const auto all_found = [&](int first, int last, int step) {
    for (int i = first; i < last; i += step) {
      if (table.find(any_key{std::to_string(i)}) == nullptr) return false;
    }
    return true;
  };
  for (int i = 0; i < 500; ++i) {
    const any_key key{std::to_string(i)};
    table.put(key, make_snapshot(key, origin_, /*first_incarnation=*/1, /*count=*/1));
    ASSERT_TRUE(all_found(0, i + 1, /*step=*/1)) << i;
  }
  const std::size_t peak_bucket_count = table.bucket_count();
  for (int i = 0; i < 500; ++i) {
    table.put(any_key{std::to_string(i)}, nullptr);
    ASSERT_TRUE(all_found(i + 1, 500, /*step=*/1)) << i;
    ASSERT_EQ(table.find(any_key{std::to_string(i)}), nullptr);
    table.reclaim();
  }
  while (!table.try_finish_resize(16)) continue;
  EXPECT_LT(table.bucket_count(), peak_bucket_count / 4);
}

TEST_F(published_snapshots, are_freed_when_no_reader_holds_them) {
  snapshot_table table;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    table.put(any_key{"a"}, make_snapshot(any_key{"a"}, origin_, i + 1, /*count=*/3));
    table.reclaim();
    EXPECT_LE(table.retired_count(), 2U);
  }
  table.put(any_key{"a"}, nullptr);
  table.reclaim();
  table.reclaim();
  EXPECT_EQ(table.retired_count(), 0U);
  EXPECT_EQ(origin_->use_count(), 1U) << "each row points to its origin, so a higher count means a leaked row";
}

TEST_F(published_snapshots, show_the_current_reachability_to_any_thread) {
  snapshot_table table;
  const any_key key{"a"};
  const origin_ptr other{new origin_record{gossip::make_origin("m", 1), /*is_this_node=*/false, nullptr}};
  std::vector<edit> edits{{{other, gossip::shared_text{"/b"}, 1, gossip::shared_text{"t"}}, /*is_removal=*/false},
                          {{origin_, gossip::shared_text{"/a"}, 1, gossip::shared_text{"t"}}, /*is_removal=*/false}};
  table.put(key, key_snapshot::merged(key.text(), /*base=*/nullptr, edits, /*unreachable=*/nullptr));
  std::atomic<bool> done{false};
  std::atomic<std::uint64_t> reads_with_both_unreachable{0};
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back([&] {
      while (!done.load()) {
        const auto snapshot = table.find(key);
        std::uint64_t unreachable_count = 0;
        snapshot->for_each([&](const row& value) { unreachable_count += snapshot->is_reachable(value) ? 0U : 1U; });
        reads_with_both_unreachable += unreachable_count > 1 ? 1U : 0U;
      }
    });
  }
  for (int i = 0; i < 20'000; ++i) {
    const boost::intrusive_ptr<unreachable_origins> unreachable{new unreachable_origins};
    unreachable->origins.push_back(i % 2 == 0 ? origin_ptr{origin_} : other);
    table.set_unreachable(unreachable);
    if (i % 3 == 0) table.put(key, with_unreachable(snapshot_ptr{table.peek(key)}, unreachable));
    table.reclaim();
  }
  done = true;
  for (auto& thread : readers) thread.join();
  EXPECT_EQ(reads_with_both_unreachable.load(), 0U) << "never more than one at a time was unreachable";
  table.set_unreachable(nullptr);
  const auto snapshot = table.find(key);
  snapshot->for_each([&](const row& value) { EXPECT_TRUE(snapshot->is_reachable(value)); });
}

TEST_F(published_snapshots, may_be_read_by_any_thread_while_they_change) {
  snapshot_table table;
  constexpr std::size_t key_count = 64;
  std::vector<any_key> keys;
  for (std::size_t i = 0; i < key_count; ++i) keys.emplace_back(std::to_string(i));
  std::atomic<bool> done{false};
  std::atomic<std::uint64_t> torn_reads{0};
  std::atomic<std::uint64_t> stale_reads{0};
  std::vector<std::thread> readers;
  for (std::uint64_t seed = 0; seed < 3; ++seed) {
    readers.emplace_back([&, seed] {
      prng random{seed};
      std::vector<std::uint64_t> newest(key_count);
      while (!done.load()) {
        const auto index = static_cast<std::size_t>(random.below(key_count));
        const auto snapshot = table.find(keys[index]);
        if (!snapshot) continue;
        // The writer gives the two rows of a snapshot the incarnations 2i and 2i + 1. Any other pair is a torn read.
        const std::uint64_t first_incarnation = snapshot->front().incarnation;
        snapshot->for_each(
            [&](const row& value) { torn_reads += value.incarnation / 2 != first_incarnation / 2 ? 1U : 0U; });
        stale_reads += first_incarnation < newest[index] ? 1U : 0U;
        newest[index] = first_incarnation;
      }
    });
  }
  prng random{99};
  for (std::uint64_t i = 1; i < 40'000; ++i) {
    const auto& key = keys[static_cast<std::size_t>(random.below(key_count))];
    table.put(key, random.chance(1, 3) ? nullptr : make_snapshot(key, origin_, i * 2, /*count=*/2));
    table.reclaim();
  }
  done = true;
  for (auto& thread : readers) thread.join();
  EXPECT_EQ(torn_reads.load(), 0U);
  EXPECT_EQ(stale_reads.load(), 0U);
}

}  // namespace
}  // namespace muster::receptionist
