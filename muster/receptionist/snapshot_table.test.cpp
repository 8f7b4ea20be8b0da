#include "muster/receptionist/snapshot_table.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <thread>
#include <vector>

#include "muster/base/prng.hpp"

namespace muster::receptionist {
namespace {

snapshot_ptr rows_of(const any_key& key, const origin_ptr& origin, std::uint64_t first_incarnation, std::size_t count) {
  std::vector<edit> edits;
  for (std::size_t i = 0; i < count; ++i) {
    edits.push_back({{origin, gossip::shared_text{"/a"}, first_incarnation + i, gossip::shared_text{"t"}},
                     /*is_removal=*/false});
  }
  return key_snapshot::merged(key.text(), nullptr, edits, nullptr);
}

class published_snapshots : public ::testing::Test {
 protected:
  origin_ptr origin_{new origin_record{gossip::make_origin("n", 1), /*is_this_node=*/false, nullptr}};
};

TEST_F(published_snapshots, are_found_by_key_until_they_are_removed) {
  snapshot_table table;
  EXPECT_EQ(table.find(any_key{"a"}), nullptr);
  std::vector<snapshot_ptr> rows;
  for (int i = 0; i < 1000; ++i) {
    const any_key key{std::to_string(i)};
    rows.push_back(rows_of(key, origin_, 1, 1));
    table.put(key, rows.back());
  }
  EXPECT_EQ(table.key_count(), 1000U);
  for (int i = 0; i < 1000; ++i) EXPECT_EQ(table.find(any_key{std::to_string(i)}), rows[static_cast<std::size_t>(i)]);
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
    table.put(key, rows_of(key, origin_, 1, 1));
    ASSERT_TRUE(all_found(0, i + 1, 1)) << i;
  }
  const std::size_t largest = table.bucket_count();
  for (int i = 0; i < 500; ++i) {
    table.put(any_key{std::to_string(i)}, nullptr);
    ASSERT_TRUE(all_found(i + 1, 500, 1)) << i;
    ASSERT_EQ(table.find(any_key{std::to_string(i)}), nullptr);
    table.reclaim();
  }
  while (!table.try_finish_resize(16)) continue;
  EXPECT_LT(table.bucket_count(), largest / 4);
}

TEST_F(published_snapshots, are_freed_when_no_reader_holds_them) {
  snapshot_table table;
  for (std::uint64_t i = 0; i < 1000; ++i) {
    table.put(any_key{"a"}, rows_of(any_key{"a"}, origin_, i + 1, 3));
    table.reclaim();
    EXPECT_LE(table.retired_count(), 2U);
  }
  table.put(any_key{"a"}, nullptr);
  table.reclaim();
  table.reclaim();
  EXPECT_EQ(table.retired_count(), 0U);
  EXPECT_EQ(origin_->use_count(), 1U) << "no row is left anywhere";
}

TEST_F(published_snapshots, show_the_current_reachability_to_any_thread) {
  snapshot_table table;
  const any_key key{"a"};
  const origin_ptr other{new origin_record{gossip::make_origin("m", 1), /*is_this_node=*/false, nullptr}};
  std::vector<edit> edits{{{other, gossip::shared_text{"/b"}, 1, gossip::shared_text{"t"}}, /*is_removal=*/false},
                          {{origin_, gossip::shared_text{"/a"}, 1, gossip::shared_text{"t"}}, false}};
  table.put(key, key_snapshot::merged(key.text(), nullptr, edits, nullptr));
  std::atomic<bool> done{false};
  std::atomic<std::uint64_t> both_down{0};
  std::vector<std::thread> readers;
  for (int i = 0; i < 3; ++i) {
    readers.emplace_back([&] {
      while (!done.load()) {
        const auto rows = table.find(key);
        std::uint64_t down_count = 0;
        rows->for_each([&](const row& value) { down_count += rows->is_reachable(value) ? 0U : 1U; });
        both_down += down_count > 1 ? 1U : 0U;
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
  EXPECT_EQ(both_down.load(), 0U) << "never more than one at a time was unreachable";
  table.set_unreachable(nullptr);
  const auto rows = table.find(key);
  rows->for_each([&](const row& value) { EXPECT_TRUE(rows->is_reachable(value)); });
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
        const auto rows = table.find(keys[index]);
        if (!rows) continue;
        // The writer gives both rows of a snapshot the same `incarnation / 2`, so a difference means a torn read.
        const std::uint64_t generation = rows->front().incarnation;
        rows->for_each([&](const row& value) { torn_reads += value.incarnation / 2 != generation / 2 ? 1U : 0U; });
        stale_reads += generation < newest[index] ? 1U : 0U;
        newest[index] = generation;
      }
    });
  }
  prng random{99};
  for (std::uint64_t i = 1; i < 40'000; ++i) {
    const auto& key = keys[static_cast<std::size_t>(random.below(key_count))];
    table.put(key, random.chance(1, 3) ? nullptr : rows_of(key, origin_, i * 2, 2));
    table.reclaim();
  }
  done = true;
  for (auto& thread : readers) thread.join();
  EXPECT_EQ(torn_reads.load(), 0U);
  EXPECT_EQ(stale_reads.load(), 0U);
}

}  // namespace
}  // namespace muster::receptionist
