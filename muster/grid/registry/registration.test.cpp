#include "muster/grid/registry/state/registration.hpp"

#include <gtest/gtest.h>

#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/change.hpp"

namespace {

using muster::grid::catalog::encoded_proxy;
using muster::grid::catalog::set_adapter;
using muster::grid::catalog::state;
using muster::grid::registry::adapter_registration;
using muster::grid::registry::may_register;
using muster::grid::registry::registration_failure;

encoded_proxy some_proxy() { return encoded_proxy::indirect({.name = "dummy", .category = ""}, /*adapter_id=*/""); }

adapter_registration registration_of(std::string id, std::string group = {}) {
  return {std::move(id), std::move(group), some_proxy()};
}

state catalog_with_adapter(std::string id, std::string group = {}) {
  state contents;
  std::vector<muster::grid::catalog::row> rows;
  EXPECT_TRUE(
      muster::grid::catalog::apply(contents, set_adapter{std::move(id), std::move(group), some_proxy()}, /*serial=*/1, rows));
  return contents;
}

TEST(registration, a_new_adapter_is_accepted_while_dynamic_registration_is_on) {
  EXPECT_TRUE(may_register(state{}, registration_of("hello"), /*dynamic_registration=*/true));
}

TEST(registration, a_new_adapter_is_refused_while_dynamic_registration_is_off_and_the_reason_names_the_property) {
  const auto outcome = may_register(state{}, registration_of("hello"), /*dynamic_registration=*/false);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().failure, registration_failure::adapter_unknown);
  EXPECT_NE(outcome.error().reason.find("IceGrid.Registry.DynamicRegistration"), std::string::npos);
}

TEST(registration, a_registered_adapter_cannot_register_again_once_dynamic_registration_is_switched_off) {
  const auto outcome =
      may_register(catalog_with_adapter("hello"), registration_of("hello"), /*dynamic_registration=*/false);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().failure, registration_failure::adapter_unknown);
}

TEST(registration, an_adapter_can_deregister_after_its_group_id_has_become_an_adapter_id) {
  const state contents = catalog_with_adapter("group");
  EXPECT_FALSE(may_register(contents, registration_of("member", "group"), /*dynamic_registration=*/true));
  EXPECT_TRUE(may_register(contents, {"member", "group", /*proxy=*/{}}, /*dynamic_registration=*/true));
}

TEST(registration, an_empty_id_is_refused) {
  const auto outcome = may_register(state{}, registration_of(""), /*dynamic_registration=*/true);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().failure, registration_failure::adapter_unknown);
}

TEST(registration, an_adapter_and_a_replica_group_cannot_share_an_id) {
  const auto named_like_group =
      may_register(catalog_with_adapter("member", "group"), registration_of("group"), /*dynamic_registration=*/true);
  ASSERT_FALSE(named_like_group);
  EXPECT_EQ(named_like_group.error().failure, registration_failure::adapter_unknown);

  const auto group_is_adapter =
      may_register(catalog_with_adapter("hello"), registration_of("other", "hello"), /*dynamic_registration=*/true);
  ASSERT_FALSE(group_is_adapter);
  EXPECT_EQ(group_is_adapter.error().failure, registration_failure::replica_group_invalid);

  const auto group_is_itself = may_register(state{}, registration_of("self", "self"), /*dynamic_registration=*/true);
  ASSERT_FALSE(group_is_itself);
  EXPECT_EQ(group_is_itself.error().failure, registration_failure::replica_group_invalid);
}

TEST(registration, fails_for_certain_on_a_full_disk_and_has_an_unknown_outcome_after_an_io_error) {
  using muster::errc;
  EXPECT_EQ(to_refusal({errc::storage_full, "full"}, registration_of("a")).failure, registration_failure::unavailable);
  EXPECT_EQ(to_refusal({errc::io_error, "broken"}, registration_of("a")).failure,
            registration_failure::outcome_unknown);
  EXPECT_EQ(to_refusal({errc::conflict, "deployed"}, registration_of("a", "g")).failure,
            registration_failure::replica_group_invalid);
}

}  // namespace
