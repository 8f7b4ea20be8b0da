#include "muster/grid/registry/replica/admit_change.hpp"

#include <IceGrid/Descriptor.h>
#include <gtest/gtest.h>

#include "muster/grid/registry/replica/replica_directory.test.hpp"

namespace muster::grid::registry {
namespace {

catalog::sync_application sync_of_web() {
  const auto application = std::make_shared<IceGrid::ApplicationDescriptor>();
  application->name = "web";
  return {.edit = {}, .descriptor = application};
}

struct the_admission_of_a_change : testing::Test {
  result<void> admit(catalog::change wanted) {
    change = std::move(wanted);
    return admit_change(change, state, accepts_deployments);
  }
  [[nodiscard]] const auto& admitted() const { return std::get<catalog::sync_application>(change); }

  published_state state = state_of_master();
  bool accepts_deployments{true};
  catalog::change change;
};

TEST_F(the_admission_of_a_change, fails_only_for_deployments_if_the_grid_accepts_none) {
  accepts_deployments = false;
  EXPECT_EQ(admit(sync_of_web()).error().code, errc::permission_denied);
  EXPECT_TRUE(admit(catalog::remove_application{"web"}));
}

TEST_F(the_admission_of_a_change, fails_for_applications_during_a_migration) {
  state.is_migrating = true;
  EXPECT_EQ(admit(sync_of_web()).error().code, errc::conflict);
  EXPECT_EQ(admit(catalog::remove_application{"web"}).error().code, errc::conflict);
  EXPECT_TRUE(admit(catalog::remove_adapter{"A"}));
}

TEST_F(the_admission_of_a_change, begins_the_history_of_its_application) {
  ASSERT_TRUE(admit(sync_of_web()));
  EXPECT_TRUE(admitted().begins_history);
}

}  // namespace
}  // namespace muster::grid::registry
