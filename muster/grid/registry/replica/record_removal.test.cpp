#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "muster/grid/registry/replica/replication_options.hpp"

namespace muster::grid::registry {
namespace {

TEST(the_advice_to_delete_a_lease, left_the_namespace_to_the_context_of_kubectl) {
  daemon::registry_settings settings;
  settings.arbiter.kind = "kubernetes";
  settings.arbiter.key = "grid";
  EXPECT_THAT(to_replication_options(settings).record_removal, ::testing::HasSubstr("this pod's namespace"));
  settings.arbiter.kubernetes_namespace = "shop";
  EXPECT_EQ(to_replication_options(settings).record_removal, " with `kubectl delete lease grid -n shop`");
}

}  // namespace
}  // namespace muster::grid::registry
