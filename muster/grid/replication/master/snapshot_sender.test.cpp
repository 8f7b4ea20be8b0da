#include "muster/grid/replication/master/snapshot_sender.hpp"

#include <gtest/gtest.h>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication::testing {
namespace {

TEST(a_large_snapshot_chunk, is_not_repeated_before_a_slow_link_can_have_carried_it) {
  cluster grid;
  grid.start(cluster::defaults("M", role::master));
  grid.run(std::chrono::seconds{1});
  grid.propose("M", "large=" + std::string(200'000, 'x'));
  int copies = 0;
  grid.on_send = [&](const auto&, const auto&, const message& sent) {
    const auto* chunk = std::get_if<snapshot_chunk>(&sent);
    if (chunk != nullptr && chunk->index == 0 && ++copies == 1) grid.cut("M", "A");
  };
  grid.start(cluster::defaults("A", role::slave));
  grid.run(std::chrono::seconds{4});
  EXPECT_EQ(copies, 1);
  grid.heal_all();
  grid.run(std::chrono::seconds{15});
  EXPECT_TRUE(grid.is("A", phase::active));
}

}  // namespace
}  // namespace muster::grid::replication::testing
