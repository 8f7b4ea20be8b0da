#include "muster/grid/replication/failover/partition_detector.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "muster/grid/replication/test_cluster.hpp"

namespace muster::grid::replication {
namespace {

/// A slave that reads the record once a second, and has heard its master at the first read.
struct a_slave_without_its_master : ::testing::Test {
  /// Returns whether the slave then takes the master for alive and out of reach.
  bool read(bool is_renewed) {
    now += std::chrono::seconds{1};
    record.renewal += is_renewed ? 1 : 0;
    sighting.handle_read(record, now, last_contact, now);
    return sighting.is_out_of_reach(last_contact, now);
  }

  options settings;
  partition_detector sighting{settings};
  grid_record record;
  instant now{};
  instant last_contact{now + std::chrono::seconds{1}};
};

TEST_F(a_slave_without_its_master, does_not_count_the_last_renewal_of_one_that_has_died) {
  read(/*is_renewed=*/true);
  EXPECT_FALSE(read(/*is_renewed=*/true));
  EXPECT_FALSE(read(/*is_renewed=*/false));
}

TEST_F(a_slave_without_its_master, sights_one_that_goes_on_until_it_hears_it_or_the_renewals_end) {
  for (int i = 0; i < 2; ++i) read(/*is_renewed=*/true);
  EXPECT_TRUE(read(/*is_renewed=*/true));
  EXPECT_FALSE(sighting.is_out_of_reach(/*last_contact=*/now, now));
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(read(/*is_renewed=*/false));
  EXPECT_FALSE(read(/*is_renewed=*/false));
}

TEST_F(a_slave_without_its_master, has_time_to_find_a_new_one) {
  for (int i = 0; i < 5; ++i) read(/*is_renewed=*/false);
  ++record.term.number;
  EXPECT_FALSE(read(/*is_renewed=*/true));
  EXPECT_FALSE(read(/*is_renewed=*/true));
  EXPECT_TRUE(read(/*is_renewed=*/true));
}

TEST(a_slave_with_an_arbiter, is_partitioned_while_a_master_that_it_cannot_reach_renews_the_record) {
  testing::cluster grid;
  auto settings = testing::cluster::defaults("b", role::slave);
  settings.has_arbiter = true;
  grid.start(settings);
  replica& slave = *grid.at("b").replica;
  EXPECT_FALSE(slave.basic_status().is_partitioned);
  prng random{1};
  grid_record record{.database = uuid::random(random),
                     .term = term::begun_by(lineage::term_origin::decision, 1, random),
                     .holder = {"a", uuid::random(random)}};
  for (record.renewal = 1; record.renewal <= 5; ++record.renewal) {
    slave.handle_arbiter_answer(arbiter::record{std::to_string(record.renewal), to_text(record)}, grid.now());
    grid.run(std::chrono::seconds{1});
  }
  EXPECT_TRUE(slave.basic_status().is_partitioned);
}

}  // namespace
}  // namespace muster::grid::replication
