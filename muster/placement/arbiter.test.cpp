// Singletons and entities in a cluster with an arbiter. The lease is the default of 10 s.

#include <gtest/gtest.h>

#include "muster/cluster/lease/lease_record.hpp"
#include "muster/placement/test_hosts.hpp"

namespace muster::placement::testing {
namespace {

/// Keeps all calls waiting until `serve`.
class queued_arbiter final : public arbiter::port {
 public:
  void read(answer done) override { calls_.emplace_back(std::nullopt, std::move(done)); }
  void replace(arbiter::record next, answer done) override { calls_.emplace_back(std::move(next), std::move(done)); }

  void serve() {
    for (const auto& [next, done] : std::exchange(calls_, {})) {
      if (next && next->version != record_.version) {
        done(fail(errc::conflict, "the record has changed"));
        continue;
      }
      if (next) record_ = {std::to_string(++write_count_), next->value};
      done(record_);
    }
  }
  [[nodiscard]] names listed() const {
    names out;
    const auto content = cluster::parse_lease_record(record_.value).value();
    for (const auto& entry : content.entries) out.insert(entry.node.name);
    return out;
  }

 private:
  std::vector<std::pair<std::optional<arbiter::record>, answer>> calls_;
  arbiter::record record_;
  int write_count_{0};
};

class arbitrated_hosts : public hosts {
 protected:
  arbitrated_hosts() { nodes_.arbiter = arbiter_; }
  void TearDown() override { EXPECT_EQ(singleton_history_.concurrent_max, 1U); }

  /// Unlike in `nodes_.run`, the arbiter answers.
  void run(duration length) {
    for (duration elapsed{0}; elapsed < length; elapsed += milliseconds{10}) {
      arbiter_->serve();
      nodes_.run(milliseconds{10});
    }
  }
  void add_host(const std::string& name, duration then = seconds{1}) {
    start_sender(name);
    host(name);
    run(then);
  }
  /// Starts the hosts A, B, ... The singleton runs on A.
  void found(std::size_t count) {
    add_host("A", seconds{13});
    for (std::size_t i = 1; i < count; ++i) add_host(nodes_.name_of(i));
    ASSERT_EQ(singleton_history_.running_on, names{"A"});
  }
  void restart_one_by_one() {
    for (const auto& name : nodes_.running()) {
      nodes_.leave(name);
      run(seconds{3});
      nodes_.kill(name);
      add_host(name, seconds{15});
      EXPECT_EQ(singleton_history_.running_on.size(), 1U) << name;
    }
  }

  const std::shared_ptr<queued_arbiter> arbiter_{std::make_shared<queued_arbiter>()};
};

TEST_F(arbitrated_hosts, are_ready_from_the_first_answer_of_the_arbiter_on) {
  found(1);
  start_sender("B");
  nodes_.run(seconds{30});
  EXPECT_EQ(nodes_.at("A").handle->why_not_ready(), "");
  EXPECT_EQ(nodes_.at("B").handle->why_not_ready(), "it has not reached its arbiter yet");
  run(milliseconds{10});
  EXPECT_EQ(nodes_.at("B").handle->why_not_ready(), "");
}

TEST_F(arbitrated_hosts, a_cluster_that_formed_apart_waits_until_the_first_is_gone) {
  found(1);
  seeds_ = {"B"};
  add_host("B", seconds{60});
  EXPECT_EQ(singleton_history_.starts, 1U);
  nodes_.kill("A", /*quietly=*/true);
  run(seconds{20});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
}

TEST_F(arbitrated_hosts, the_last_of_three_goes_on) {
  found(3);
  nodes_.kill("A");
  run(seconds{13});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
  nodes_.kill("B");
  run(seconds{15});
  EXPECT_EQ(singleton_history_.running_on, names{"C"});
}

TEST_F(arbitrated_hosts, one_side_of_an_even_split_goes_on_and_the_other_returns_later) {
  found(4);
  nodes_.split({"C", "D"});
  run(seconds{30});
  EXPECT_EQ(arbiter_->listed(), (names{"A", "B"}));
  EXPECT_EQ(singleton_history_.starts, 1U);
  nodes_.network.heal_all();
  run(seconds{30});
  EXPECT_EQ(arbiter_->listed().size(), 4U);
  EXPECT_EQ(singleton_history_.running_on.size(), 1U);
}

TEST_F(arbitrated_hosts, the_larger_side_takes_over_early_if_the_evicted_node_reaches_the_arbiter) {
  found(3);
  nodes_.split({"A"});
  run(seconds{10});
  EXPECT_EQ(singleton_history_.running_on, names{"B"});
}

TEST_F(arbitrated_hosts, nodes_that_could_not_host_do_not_enter) {
  found(1);
  start_sender("B");
  options_.members_min = 4;
  add_host("C");
  EXPECT_EQ(arbiter_->listed(), names{"A"});
}

TEST_F(arbitrated_hosts, hosting_outlasts_a_short_outage_and_returns_after_a_long_one) {
  found(2);
  nodes_.run(seconds{8});
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
  nodes_.run(seconds{3});
  EXPECT_EQ(singleton_history_.running_on, names{});
  run(seconds{2});
  EXPECT_EQ(singleton_history_.running_on, names{"A"});
}

TEST_F(arbitrated_hosts, a_new_region_does_not_trust_a_lease_record_that_is_older_than_itself) {
  found(1);
  const entities<note> rooms{nodes_.system("A"), nodes_.at("A").handle, "room"};
  rooms.host<recorder>(std::string{"A"}, &histories_);
  rooms.tell("hall", {});
  nodes_.run(seconds{1});
  EXPECT_EQ(histories_["hall"].starts, 0U);
  run(seconds{1});
  EXPECT_EQ(histories_["hall"].starts, 1U);
}

TEST_F(arbitrated_hosts, sixteen_nodes_enter_and_leave_together_and_their_successor_does_not_wait) {
  found(1);
  nodes_.settings.drain_timeout = {};
  for (std::size_t i = 1; i < 16; ++i) add_host(nodes_.name_of(i), duration{0});
  run(seconds{3});
  EXPECT_EQ(arbiter_->listed().size(), 16U);
  EXPECT_EQ(singleton_history_.starts, 1U);
  for (const auto& name : nodes_.running()) nodes_.leave(name);
  run(seconds{2});
  seeds_ = {"Z"};
  add_host("Z");
  EXPECT_EQ(singleton_history_.running_on, names{"Z"});
}

TEST_F(arbitrated_hosts, a_running_cluster_changes_from_the_majority_to_the_arbiter_in_two_rounds) {
  nodes_.arbiter = nullptr;
  nodes_.settings.membership.keep_majority = true;
  seeds_ = {"A", "B", "C"};
  start_hosts(seeds_);
  nodes_.arbiter = arbiter_;
  restart_one_by_one();
  nodes_.settings.membership.keep_majority = false;
  restart_one_by_one();
  EXPECT_EQ(singleton_history_.orderly_stops, singleton_history_.starts - 1);
}

}  // namespace
}  // namespace muster::placement::testing
