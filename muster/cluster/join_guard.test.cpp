#include "muster/cluster/join_guard.hpp"

#include <gtest/gtest.h>

namespace muster::cluster {
namespace {

class a_join_guard : public ::testing::Test {
 protected:
  a_join_guard() { guard_.begin_joining(std::chrono::milliseconds{500}, instant{}); }
  void fail_to_dial(errc code) { guard_.handle_dialed("seed", fail(error{code, "the cause"}), now_); }

  join_guard guard_;
  instant now_{instant{} + join_guard::first_handshakes_time};
};

TEST_F(a_join_guard, waits_for_the_first_handshakes_without_reporting_a_blocker) {
  EXPECT_FALSE(guard_.may_form_cluster(instant{}));
  EXPECT_EQ(guard_.blocker(instant{}), "");
  EXPECT_TRUE(guard_.may_form_cluster(now_));
}

TEST_F(a_join_guard, forms_no_second_cluster_while_a_seed_is_being_resolved) {
  guard_.handle_lookup_begun("seed.example", now_);
  EXPECT_FALSE(guard_.may_form_cluster(now_));
  EXPECT_EQ(guard_.blocker(now_), "");
  now_ += std::chrono::seconds{5};
  EXPECT_TRUE(guard_.blocker(now_).starts_with("the lookup of the seed 'seed.example' is pending"));
  guard_.handle_lookup_ended("seed.example", now_);
  EXPECT_FALSE(guard_.may_form_cluster(now_)) << "the seed has had no time to answer";
  EXPECT_TRUE(guard_.may_form_cluster(now_ + join_guard::first_handshakes_time));
}

TEST(a_join_guard_without_tls, does_not_wait_after_a_quick_lookup) {
  join_guard guard{/*uses_tls=*/false};
  guard.begin_joining(std::chrono::milliseconds{500}, instant{});
  guard.handle_lookup_begun("seed.example", instant{});
  guard.handle_lookup_ended("seed.example", instant{});
  EXPECT_TRUE(guard.may_form_cluster(instant{}));
}

TEST_F(a_join_guard, does_not_count_a_reset_as_a_rejection) {
  fail_to_dial(errc::io_error);
  EXPECT_TRUE(guard_.may_form_cluster(now_));
}

TEST_F(a_join_guard, names_a_rejecting_seed_until_it_has_stopped) {
  fail_to_dial(errc::permission_denied);
  EXPECT_FALSE(guard_.may_form_cluster(now_));
  EXPECT_EQ(guard_.blocker(now_), "a node is running at 'seed', but the cause");
  EXPECT_FALSE(guard_.must_appear_absent());
  fail_to_dial(errc::unavailable);
  EXPECT_TRUE(guard_.may_form_cluster(now_));
}

TEST_F(a_join_guard, forgets_a_rejection_only_after_two_other_failures_in_a_row) {
  for (const errc code : {errc::permission_denied, errc::io_error, errc::permission_denied, errc::io_error}) {
    fail_to_dial(code);
    EXPECT_FALSE(guard_.may_form_cluster(now_));
  }
  fail_to_dial(errc::io_error);
  EXPECT_TRUE(guard_.may_form_cluster(now_));
}

TEST_F(a_join_guard, forgets_an_address_that_is_no_longer_called) {
  fail_to_dial(errc::permission_denied);
  EXPECT_TRUE(guard_.may_form_cluster(now_ + join_guard::rejection_lifetime));
}

TEST_F(a_join_guard, hides_a_node_with_an_expired_certificate_only_while_it_joins) {
  guard_.set_own_certificate({certificate_status::verdict::lapsed});
  EXPECT_FALSE(guard_.may_form_cluster(now_));
  EXPECT_TRUE(guard_.must_appear_absent());
  guard_.end_joining();
  EXPECT_FALSE(guard_.must_appear_absent());
  guard_.begin_joining(std::chrono::milliseconds{500}, now_);
  EXPECT_TRUE(guard_.must_appear_absent());
}

TEST_F(a_join_guard, hides_a_node_that_distrusts_its_own_ca_only_after_a_rejection) {
  guard_.set_own_certificate({certificate_status::verdict::untrusted});
  EXPECT_FALSE(guard_.must_appear_absent());
  fail_to_dial(errc::permission_denied);
  EXPECT_TRUE(guard_.must_appear_absent());
}

TEST_F(a_join_guard, does_not_hide_a_node_for_good_after_its_seed_was_repaired) {
  guard_.set_own_certificate({certificate_status::verdict::untrusted});
  fail_to_dial(errc::permission_denied);
  fail_to_dial(errc::unavailable);
  EXPECT_TRUE(guard_.must_appear_absent());
  guard_.handle_dialed("seed", {}, now_);
  EXPECT_FALSE(guard_.must_appear_absent());
}

}  // namespace
}  // namespace muster::cluster
