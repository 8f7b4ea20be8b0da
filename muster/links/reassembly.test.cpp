#include "muster/links/reassembly.hpp"

#include <gtest/gtest.h>

#include <algorithm>

#include "muster/links/batch.hpp"

namespace muster::links {
namespace {

constexpr std::size_t joined_bytes_max = 1'100'000;
constexpr std::size_t piece_bytes = 8192;

bytes batch_with(std::size_t content_bytes) {
  batch_writer batch;
  batch.add({{"/user/a", 1, "m"}, bytes(content_bytes, 7), /*has_credit=*/false, bytes{1, 2}});
  return batch.take();
}

std::optional<bytes> join(reassembly& pieces, byte_view batch) {
  for (std::size_t at = 0; at < batch.size(); at += piece_bytes) {
    pieces.add(batch.subspan(at, std::min(piece_bytes, batch.size() - at)));
  }
  return pieces.take();
}

TEST(reassembly, leaves_no_unused_capacity) {
  reassembly pieces{joined_bytes_max, /*source=*/nullptr};
  for (const std::size_t size : {600'000U, 20'000U, 1'000'000U}) {
    const bytes batch = batch_with(size);
    const bytes joined = join(pieces, batch).value();
    EXPECT_TRUE(joined == batch) << size;
    EXPECT_EQ(joined.capacity(), batch.size());
  }
}

TEST(reassembly, reserves_an_announced_size_only_as_far_as_the_peer_has_sent_so_much) {
  reassembly pieces{joined_bytes_max, /*source=*/nullptr};
  const bytes batch = batch_with(1'000'000);
  const byte_view start = byte_view{batch}.first(100);
  EXPECT_LE(join(pieces, start).value().capacity(), 2 * start.size());
  const std::size_t earlier_bytes = join(pieces, batch_with(50'000)).value().size();
  EXPECT_LE(join(pieces, start).value().capacity(), 2 * earlier_bytes);
  ASSERT_TRUE(join(pieces, batch));
  EXPECT_EQ(join(pieces, start).value().capacity(), batch.size());
}

TEST(reassembly, joins_a_batch_that_is_longer_than_it_announces_or_announces_nothing) {
  reassembly pieces{joined_bytes_max, /*source=*/nullptr};
  bytes longer = batch_with(10);
  longer.resize(100'000, 9);
  EXPECT_TRUE(join(pieces, longer) == longer);
  const bytes malformed(100'000, 0xff);
  EXPECT_TRUE(join(pieces, malformed) == malformed);
}

TEST(reassembly, discards_a_batch_that_is_too_large_and_joins_the_next) {
  reassembly pieces{joined_bytes_max, /*source=*/nullptr};
  EXPECT_FALSE(join(pieces, batch_with(joined_bytes_max)));
  EXPECT_TRUE(join(pieces, batch_with(20'000)) == batch_with(20'000));
}

}  // namespace
}  // namespace muster::links
