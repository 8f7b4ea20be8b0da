#include "muster/grid/catalog/apply.hpp"

#include <string>

#include <gtest/gtest.h>

#include "muster/grid/catalog/any_change.test.hpp"

namespace muster::grid::catalog {
namespace {

using sample::direct_proxy;

/// Applies changes to `state_`, numbering them from 101. `rows_` holds the database writes of the latest change.
class apply_fixture : public ::testing::Test {
 protected:
  [[nodiscard]] result<void> apply(const change& proposed) {
    rows_.clear();
    return catalog::apply(state_, proposed, ++serial_, rows_);
  }

  /// Expects that the change is refused with this code and has no effect.
  void expect_refused(const change& proposed, errc code) {
    const state before = state_;
    const auto refused = apply(proposed);
    ASSERT_FALSE(refused) << describe(proposed);
    EXPECT_EQ(refused.error().code, code) << refused.error().message;
    EXPECT_TRUE(rows_.empty());
    EXPECT_TRUE(state_ == before);
  }

  state state_;
  std::vector<row> rows_;
  std::uint64_t serial_{100};
};

using objects = apply_fixture;

TEST_F(objects, are_found_by_identity_and_by_type) {
  const auto proxy = direct_proxy({"o", "c"}, /*port=*/1);
  ASSERT_TRUE(apply(add_object{"::T", proxy}));
  const auto* found = state_.find_object({"o", "c"});
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->type(), "::T");
  EXPECT_TRUE(std::ranges::equal(found->proxy(), proxy.content()));
  EXPECT_FALSE(found->is_deployed());
  EXPECT_EQ(found->row_key(), 101U);
  ASSERT_NE(state_.find_objects_of_type("::T"), nullptr);
  EXPECT_EQ(&state_.find_objects_of_type("::T")->nth(0), found);
  EXPECT_EQ(state_.find_object({"c", "o"}), nullptr);
  ASSERT_EQ(rows_.size(), 1U);
  EXPECT_EQ(rows_[0].table, static_cast<std::uint8_t>(table::objects));
  EXPECT_EQ(rows_[0].key, 101U);
  EXPECT_TRUE(rows_[0].value);
}

TEST_F(objects, may_have_no_type) {
  ASSERT_TRUE(apply(add_object{"", direct_proxy({"o", ""}, /*port=*/1)}));
  ASSERT_NE(state_.find_objects_of_type(""), nullptr);
  EXPECT_EQ(state_.find_objects_of_type("")->size(), 1U);
}

TEST_F(objects, cannot_be_registered_twice) {
  ASSERT_TRUE(apply(add_object{"::T", direct_proxy({"o", ""}, /*port=*/1)}));
  expect_refused(add_object{"::U", direct_proxy({"o", ""}, /*port=*/2)}, errc::already_exists);
}

TEST_F(objects, need_a_proxy_with_a_name) {
  expect_refused(add_object{"::T", {}}, errc::invalid_argument);
  expect_refused(add_object{"::T", direct_proxy({"", "category"}, /*port=*/1)}, errc::invalid_argument);
  expect_refused(update_object{}, errc::invalid_argument);
}

TEST_F(objects, keep_their_type_and_row_when_their_proxy_is_updated) {
  ASSERT_TRUE(apply(add_object{"::T", direct_proxy({"o", ""}, /*port=*/1)}));
  const auto proxy = direct_proxy({"o", ""}, /*port=*/2);
  ASSERT_TRUE(apply(update_object{proxy}));
  EXPECT_TRUE(std::ranges::equal(state_.find_object({"o", ""})->proxy(), proxy.content()));
  EXPECT_EQ(state_.find_object({"o", ""})->type(), "::T");
  ASSERT_EQ(rows_.size(), 1U);
  EXPECT_EQ(rows_[0].key, 101U) << "the row is rewritten under the same key";
  expect_refused(update_object{direct_proxy({"other", ""}, /*port=*/2)}, errc::not_found);
}

TEST_F(objects, are_removed_with_their_row_and_from_the_index_of_types) {
  ASSERT_TRUE(apply(add_object{"::T", direct_proxy({"o", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(remove_object{{"o", ""}}));
  EXPECT_EQ(state_.find_object({"o", ""}), nullptr);
  EXPECT_EQ(state_.find_objects_of_type("::T"), nullptr);
  EXPECT_EQ(rows_, (std::vector<row>{{/*table=*/1, /*key=*/101, std::nullopt}}));
  expect_refused(remove_object{{"o", ""}}, errc::not_found);
}

using adapters = apply_fixture;

TEST_F(adapters, keep_their_row_when_they_are_registered_again) {
  ASSERT_TRUE(apply(set_adapter{"A", "", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(set_adapter{"A", "", direct_proxy({"dummy", ""}, /*port=*/2)}));
  const auto* found = state_.find_adapter("A");
  ASSERT_NE(found, nullptr);
  EXPECT_TRUE(std::ranges::equal(found->proxy(), direct_proxy({"dummy", ""}, /*port=*/2).content()));
  ASSERT_EQ(rows_.size(), 1U);
  EXPECT_EQ(rows_[0].key, 101U);
  expect_refused(set_adapter{"", "", direct_proxy({"dummy", ""}, /*port=*/1)}, errc::invalid_argument);
}

TEST_F(adapters, may_have_no_endpoints) {
  ASSERT_TRUE(apply(set_adapter{"null", "", {}}));
  ASSERT_TRUE(apply(set_adapter{"indirect", "", encoded_proxy::indirect({"x", ""}, "Other")}));
  EXPECT_TRUE(trusted_view(state_.find_adapter("null")->proxy()).is_null());
}

TEST_F(adapters, form_a_group_that_is_removed_with_its_last_member) {
  ASSERT_TRUE(apply(set_adapter{"A", "G", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(set_adapter{"B", "G", direct_proxy({"dummy", ""}, /*port=*/2)}));
  ASSERT_NE(state_.find_replica_group("G"), nullptr);
  EXPECT_EQ(state_.find_replica_group("G")->members.size(), 2U);
  ASSERT_TRUE(apply(set_adapter{"A", "H", direct_proxy({"dummy", ""}, /*port=*/1)}));
  EXPECT_EQ(state_.find_replica_group("G")->members.size(), 1U) << "A has moved to H";
  EXPECT_EQ(state_.find_replica_group("H")->members.size(), 1U);
  ASSERT_TRUE(apply(unset_adapter{"B"}));
  EXPECT_EQ(state_.find_replica_group("G"), nullptr);
  ASSERT_TRUE(apply(set_adapter{"A", "", direct_proxy({"dummy", ""}, /*port=*/1)}));
  EXPECT_EQ(state_.find_replica_group("H"), nullptr);
}

TEST_F(adapters, may_share_an_id_with_a_dynamic_group) {
  ASSERT_TRUE(apply(set_adapter{"A", "A", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(set_adapter{"B", "A", direct_proxy({"dummy", ""}, /*port=*/2)}));
  EXPECT_NE(state_.find_adapter("A"), nullptr);
  EXPECT_EQ(state_.find_replica_group("A")->members.size(), 2U);
}

TEST_F(adapters, can_be_unregistered_even_if_they_are_not_registered) {
  ASSERT_TRUE(apply(set_adapter{"A", "", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(unset_adapter{"A"}));
  EXPECT_EQ(state_.find_adapter("A"), nullptr);
  EXPECT_EQ(rows_, (std::vector<row>{{/*table=*/2, /*key=*/101, std::nullopt}}));
  ASSERT_TRUE(apply(unset_adapter{"A"}));
  EXPECT_TRUE(rows_.empty());
}

TEST_F(adapters, are_removed_by_the_administrator) {
  ASSERT_TRUE(apply(set_adapter{"A", "", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(remove_adapter{"A"}));
  EXPECT_EQ(state_.find_adapter("A"), nullptr);
  expect_refused(remove_adapter{"A"}, errc::not_found);
  expect_refused(remove_adapter{""}, errc::not_found);
}

TEST_F(adapters, stay_when_the_administrator_removes_their_group) {
  ASSERT_TRUE(apply(set_adapter{"A", "G", direct_proxy({"dummy", ""}, /*port=*/1)}));
  ASSERT_TRUE(apply(set_adapter{"B", "G", direct_proxy({"dummy", ""}, /*port=*/2)}));
  ASSERT_TRUE(apply(remove_adapter{"G"}));
  EXPECT_EQ(state_.find_replica_group("G"), nullptr);
  ASSERT_NE(state_.find_adapter("A"), nullptr);
  EXPECT_EQ(state_.find_adapter("A")->replica_group(), "");
  EXPECT_EQ(state_.find_adapter("B")->row_key(), 102U);
  EXPECT_EQ(rows_.size(), 2U);
}

TEST(changes_nothing, is_true_if_the_state_already_has_the_change) {
  state current;
  std::vector<row> rows;
  const auto proxy = direct_proxy({"o", ""}, /*port=*/1);
  const auto other = direct_proxy({"o", ""}, /*port=*/2);
  EXPECT_FALSE(changes_nothing(current, set_adapter{"A", "G", proxy}));
  EXPECT_TRUE(changes_nothing(current, unset_adapter{"A"}));
  ASSERT_TRUE(apply(current, set_adapter{"A", "G", proxy}, /*serial=*/1, rows));
  ASSERT_TRUE(apply(current, add_object{"::T", proxy}, /*serial=*/2, rows));
  EXPECT_TRUE(changes_nothing(current, set_adapter{"A", "G", proxy}));
  EXPECT_FALSE(changes_nothing(current, set_adapter{"A", "", proxy}));
  EXPECT_FALSE(changes_nothing(current, set_adapter{"A", "G", other}));
  EXPECT_FALSE(changes_nothing(current, unset_adapter{"A"}));
  EXPECT_TRUE(changes_nothing(current, update_object{proxy}));
  EXPECT_FALSE(changes_nothing(current, update_object{other}));
  EXPECT_FALSE(changes_nothing(current, add_object{"::T", proxy})) << "a duplicate must be refused, not skipped";
}

TEST(apply, shares_unchanged_records_with_the_previous_state) {
  state current;
  std::vector<row> rows;
  for (std::uint64_t i = 1; i != 2'000; ++i) {
    ASSERT_TRUE(apply(current, add_object{"::T", direct_proxy({std::to_string(i), ""}, /*port=*/1)}, i, rows));
  }
  const state before = current;
  ASSERT_TRUE(apply(current, remove_object{{"7", ""}}, /*serial=*/2'000, rows));
  EXPECT_NE(before.find_object({"7", ""}), nullptr);
  EXPECT_EQ(before.find_objects_of_type("::T")->size(), 1'999U);
  EXPECT_EQ(current.find_objects_of_type("::T")->size(), 1'998U);
  EXPECT_EQ(before.find_object({"8", ""}), current.find_object({"8", ""}));
}

}  // namespace
}  // namespace muster::grid::catalog
