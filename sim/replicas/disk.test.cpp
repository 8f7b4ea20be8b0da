#include "sim/replicas/disk.hpp"

#include <gtest/gtest.h>

#include <set>

namespace muster::sim::replicas {
namespace {

using kind = grid::replication::commit::kind;

grid::replication::commit change_step(std::uint64_t number, std::uint8_t content) {
  grid::replication::commit step;
  step.rows.push_back({1, number, bytes{content}});  // table, key, value
  step.log_append.push_back({grid::lineage::serial{number}, grid::replication::shared_bytes{bytes{content}}});
  step.meta = {content};
  return step;
}

/// A step that adds one row to the *replacement*: a received snapshot that will replace the content of the disk.
grid::replication::commit replacement_step(std::uint64_t key, bool begins) {
  grid::replication::commit step;
  step.operation = kind::replacement_rows;
  step.replacement_begins = begins;
  step.rows.push_back({1, key, bytes{9}});
  return step;
}

TEST(disk, a_commit_that_was_made_durable_survives_the_loss_of_power) {
  disk storage;
  prng random{1};
  ASSERT_TRUE(storage.commit(change_step(/*number=*/1, /*content=*/7)));
  storage.settle();
  EXPECT_FALSE(storage.crash(random)) << "no step was pending, so the crash cannot make one durable";
  EXPECT_EQ(storage.durable().meta, bytes{7});
  EXPECT_EQ(storage.durable().rows.size(), 1U);
  EXPECT_EQ(storage.durable().log.size(), 1U);
}

TEST(disk, a_commit_that_is_not_yet_durable_survives_the_loss_of_power_completely_or_not_at_all) {
  std::set<bool> outcomes;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    disk storage;
    prng random{seed};
    ASSERT_TRUE(storage.commit(change_step(/*number=*/1, /*content=*/7)));
    const bool survived = storage.crash(random);
    EXPECT_EQ(storage.durable().rows.size(), survived ? 1U : 0U);
    EXPECT_EQ(storage.durable().log.size(), survived ? 1U : 0U);
    EXPECT_EQ(storage.durable().meta.empty(), !survived);
    outcomes.insert(survived);
  }
  EXPECT_EQ(outcomes.size(), 2U) << "both outcomes must come up";
}

TEST(disk, a_full_disk_refuses_a_step_and_keeps_its_content) {
  disk storage;
  ASSERT_TRUE(storage.commit(change_step(/*number=*/1, /*content=*/7)));
  storage.settle();
  storage.set_fault(disk::fault::full);
  const auto refused = storage.commit(change_step(/*number=*/2, /*content=*/8));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, errc::storage_full);
  EXPECT_FALSE(storage.unsettled());
  EXPECT_EQ(storage.durable().meta, bytes{7});
}

TEST(disk, a_replacement_has_no_effect_until_it_is_swapped_in) {
  disk storage;
  prng random{1};
  ASSERT_TRUE(storage.commit(change_step(/*number=*/1, /*content=*/7)));
  storage.settle();
  ASSERT_TRUE(storage.commit(replacement_step(/*key=*/50, /*begins=*/true)));
  EXPECT_FALSE(storage.crash(random));
  EXPECT_TRUE(storage.durable().rows.contains({1, 1}));

  ASSERT_TRUE(storage.commit(replacement_step(/*key=*/50, /*begins=*/true)));
  grid::replication::commit swap = replacement_step(/*key=*/51, /*begins=*/false);
  swap.operation = kind::replacement_swap;
  swap.meta = {8};
  ASSERT_TRUE(storage.commit(std::move(swap)));
  storage.settle();
  EXPECT_EQ(storage.durable().rows.size(), 2U);
  EXPECT_TRUE(storage.durable().log.empty());
  EXPECT_EQ(storage.durable().meta, bytes{8});
  EXPECT_EQ(storage.contract_violation(), "");
}

TEST(disk, a_commit_that_leaves_a_gap_in_the_log_is_reported_as_misuse_of_the_store) {
  disk storage;
  ASSERT_TRUE(storage.commit(change_step(/*number=*/1, /*content=*/7)));
  storage.settle();
  ASSERT_TRUE(storage.commit(change_step(/*number=*/3, /*content=*/8)));
  EXPECT_NE(storage.contract_violation(), "");
}

TEST(disk, the_digest_of_rows_follows_writes_overwrites_and_erasures) {
  disk_image image;
  disk_image other;
  image.write({1, 1, bytes{1}});  // table, key, value
  image.write({1, 2, bytes{2}});
  image.write({1, 1, bytes{3}});
  image.write({1, 2, std::nullopt});
  image.write({1, 9, std::nullopt});
  other.write({1, 1, bytes{3}});
  EXPECT_EQ(image.rows_digest, other.rows_digest);
  other.write({1, 1, std::nullopt});
  EXPECT_EQ(other.rows_digest, 0U);
}

}  // namespace
}  // namespace muster::sim::replicas
