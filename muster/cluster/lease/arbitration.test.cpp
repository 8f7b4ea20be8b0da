#include "muster/cluster/lease/arbitration.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace muster::cluster {
namespace {

using namespace std::chrono_literals;

/// The node `anna_` has entered an empty lease record. The tests play the arbiter and the other nodes.
class arbitrated_node : public ::testing::Test {
 protected:
  arbitrated_node() {
    store(to_text(lease_record{}));
    core_.handle_self(anna_, /*wants_lease=*/true, now_);
    core_.handle_reachable({anna_, bert_});
    run(1s);
  }

  void store(std::string value) { record_ = {std::to_string(++write_count_), std::move(value)}; }
  [[nodiscard]] lease_record stored() const { return parse_lease_record(record_.value).value(); }
  void add_entry(const lease_record::entry& entry) {
    auto content = stored();
    content.entries.push_back(entry);
    store(to_text(content));
  }
  [[nodiscard]] arbiter::request next_call() {
    now_ = core_.next_deadline(now_);
    return core_.poll_effects(now_).call.value();
  }
  void run(duration length) {
    for (const instant end = now_ + length; now_ < end; now_ += 100ms) {
      while (const auto call = core_.poll_effects(now_).call) {
        if (call->replacement) store(call->replacement->value);
        core_.handle_answer(record_, now_);
      }
    }
  }
  [[nodiscard]] bool has_lease() const { return core_.expiry() > now_; }

  const actor_node anna_{"anna", node_incarnation{1}};
  const actor_node bert_{"bert", node_incarnation{2}};
  const result<arbiter::record> no_answer_{fail(errc::outcome_unknown, "no answer")};
  prng random_{1};
  arbitration core_{10s, random_};
  instant now_;
  arbiter::record record_;
  int write_count_{0};
};

TEST_F(arbitrated_node, renews_its_lease_without_writing) {
  const auto before = record_;
  run(60s);
  EXPECT_TRUE(has_lease());
  EXPECT_EQ(record_, before);
}

TEST_F(arbitrated_node, counts_its_lease_from_the_call_and_not_from_the_answer) {
  (void)next_call();
  core_.handle_answer(record_, now_ + 7s);
  EXPECT_EQ(core_.expiry(), now_ + 10s);
}

TEST_F(arbitrated_node, waits_for_the_evicted_nodes_own_lease_and_a_margin) {
  add_entry({bert_, lease_record_stamp{2}, 30s, /*is_evicted=*/true});
  run(33s);
  EXPECT_EQ(core_.possible_owners(), std::set{bert_});
  run(1s);
  EXPECT_TRUE(core_.possible_owners().empty());
}

TEST_F(arbitrated_node, counts_a_lost_member_as_an_owner_until_a_later_call_does_not_list_it) {
  (void)next_call();
  core_.handle_reachable({anna_});
  core_.handle_answer(record_, now_);
  EXPECT_EQ(core_.possible_owners(), std::set{bert_});
  run(100ms);
  EXPECT_TRUE(core_.possible_owners().empty());
}

TEST_F(arbitrated_node, takes_no_lease_from_an_entry_whose_removal_may_still_arrive) {
  core_.handle_self(anna_, /*wants_lease=*/false, now_);
  while (!next_call().replacement) core_.handle_answer(record_, now_);
  core_.handle_answer(no_answer_, now_);
  core_.handle_self(anna_, /*wants_lease=*/true, now_);
  (void)next_call();
  core_.handle_answer(record_, now_);
  EXPECT_FALSE(has_lease());
  run(100ms);
  EXPECT_TRUE(has_lease());
}

TEST_F(arbitrated_node, replaces_the_entry_of_its_former_incarnation_without_waiting_for_a_lease) {
  const actor_node reborn{"anna", node_incarnation{3}};
  core_.handle_self(reborn, /*wants_lease=*/true, now_);
  core_.handle_reachable({reborn});
  EXPECT_FALSE(has_lease());
  run(2s);
  EXPECT_TRUE(has_lease());
  EXPECT_TRUE(core_.possible_owners().empty());
}

TEST_F(arbitrated_node, waits_for_a_whole_lease_after_each_deletion_of_the_record) {
  for (int deletion = 0; deletion < 2; ++deletion) {
    record_ = {};
    run(11s);
    EXPECT_FALSE(has_lease());
  }
  run(1s);
  EXPECT_TRUE(has_lease());
}

TEST_F(arbitrated_node, leaves_a_foreign_record_alone) {
  store("holder Master\n");
  run(60s);
  EXPECT_EQ(record_.value, "holder Master\n");
  EXPECT_FALSE(has_lease());
  EXPECT_THAT(core_.blocker(), ::testing::HasSubstr("cluster.arbiter.key"));
}

TEST_F(arbitrated_node, logs_a_lasting_failure_once) {
  for (const std::size_t expected : {1U, 0U, 0U}) {
    (void)next_call();
    core_.handle_answer(no_answer_, now_);
    EXPECT_EQ(core_.poll_effects(now_).log.size(), expected);
  }
}

TEST_F(arbitrated_node, leaves_in_time_although_the_arbiter_is_silent) {
  core_.handle_leave(now_);
  (void)next_call();
  EXPECT_TRUE(core_.is_releasing(now_));
  EXPECT_EQ(core_.next_deadline(now_), now_ + arbitration::release_timeout);
  EXPECT_FALSE(core_.is_releasing(now_ + arbitration::release_timeout));
}

TEST_F(arbitrated_node, does_not_leave_its_entry_behind_at_a_slow_arbiter) {
  auto call = next_call();
  core_.handle_leave(now_);
  for (; !call.replacement; call = next_call()) core_.handle_answer(record_, now_ += 1200ms);
  EXPECT_TRUE(core_.is_releasing(now_ + 1200ms));
  store(call.replacement->value);
  EXPECT_TRUE(stored().entries.empty());
}

TEST_F(arbitrated_node, leaves_in_time_although_each_write_conflicts) {
  const result<arbiter::record> conflict = fail(errc::conflict, "changed");
  core_.handle_leave(now_);
  for (const instant end = now_ + arbitration::release_time_max; now_ < end;) {
    const bool is_write = next_call().replacement.has_value();
    core_.handle_answer(is_write ? conflict : record_, now_ += 100ms);
  }
  EXPECT_FALSE(core_.is_releasing(now_));
}

}  // namespace
}  // namespace muster::cluster
