#include "muster/cluster/test_cluster.hpp"

/// The work for a member with many registrations is spread over many turns. The tests make a slice small.
namespace muster::cluster::testing {
namespace {

class a_member_with_many_registrations : public ::testing::Test {
 protected:
  static constexpr std::size_t count = 3000;
  static constexpr std::size_t slice = 50;

  struct largest_update final : registration_observer {
    void handle_update(const registration_update& update) override { size = std::max(size, update.changes.size()); }
    std::size_t size{0};
  };

  a_member_with_many_registrations() {
    cluster_.settings.gossip.slice_registrations_max = slice;
    cluster_.start_all(2);
    for (std::size_t i = 1; i <= count; ++i) cluster_.add("B", "k", i);
    EXPECT_TRUE(cluster_.run_until([&] { return rows_of("A") == count; }, seconds{10}));
  }
  std::size_t rows_of(const std::string& name) { return cluster_.view_of(name).rows.size(); }
  std::shared_ptr<largest_update> observe(const std::string& name) {
    auto observer = std::make_shared<largest_update>();
    cluster_.at(name).handle->post([observer](registrations& registrations) { registrations.observe(observer); });
    cluster_.run(std::chrono::microseconds{1});
    observer->size = 0;  // the first update is the whole table
    return observer;
  }

  test_cluster cluster_;
};

TEST_F(a_member_with_many_registrations, is_hidden_at_once_and_removed_in_slices_when_it_dies) {
  const auto observer = observe("A");
  cluster_.kill("B");
  ASSERT_TRUE(cluster_.run_until([&] { return rows_of("A") < count; }, seconds{20}));
  EXPECT_GT(rows_of("A"), 0U);
  EXPECT_TRUE(cluster_.view_of("A").reachable_keys().empty());
  EXPECT_TRUE(
      cluster_.run_until([&] { return rows_of("A") == 0 && cluster_.view_of("A").unreachable.empty(); }, seconds{1}));
  EXPECT_LE(observer->size, slice);
}

TEST_F(a_member_with_many_registrations, is_copied_in_slices_by_a_newcomer_while_it_changes) {
  cluster_.start("C", {"A"});
  const auto observer = observe("C");
  ASSERT_TRUE(cluster_.run_until([&] { return rows_of("C") > 0; }, seconds{10}));
  cluster_.remove("B", "k", 1);
  cluster_.add("B", "late");
  EXPECT_TRUE(cluster_.run_until(
      [&] { return cluster_.all_see_actor_count("late", 1) && cluster_.all_see_same_registrations(); }, seconds{5}));
  EXPECT_LE(observer->size, slice + 2);
}

TEST_F(a_member_with_many_registrations, moves_them_in_slices_to_its_new_incarnation) {
  const auto observer = observe("B");
  cluster_.refuse_incarnation("B", "A");
  ASSERT_TRUE(cluster_.run_until([&] { return !cluster_.view_of("B").new_identity.empty(); }, seconds{1}));
  cluster_.remove("B", "k", count);  // it has not moved yet
  EXPECT_TRUE(cluster_.run_until([&] { return rows_of("A") == count - 1 && cluster_.all_see_same_registrations(); },
                                 seconds{10}));
  EXPECT_LE(observer->size, 2 * slice + 1);
}

TEST_F(a_member_with_many_registrations, restarts_under_its_name_while_its_old_ones_are_removed) {
  cluster_.kill("B");
  cluster_.start("B", {"A"});
  cluster_.add("B", "k", 1);
  EXPECT_TRUE(
      cluster_.run_until([&] { return rows_of("A") == 1 && cluster_.all_see_same_registrations(); }, seconds{10}));
  EXPECT_TRUE(cluster_.all_see_actor_count("k", 1));
}

}  // namespace
}  // namespace muster::cluster::testing
