#include <gmock/gmock.h>

#include "muster/grid/daemon/settings/registry_settings.hpp"

namespace muster::grid::daemon {
namespace {

std::string refusal_without_locator(const std::string& property, const std::string& value) {
  const config::property_map properties{{"IceGrid.Registry.Client.Endpoints", "tcp -h localhost -p 4061"},
                                        {"IceGrid.Registry.Server.Endpoints", "tcp -h localhost"},
                                        {"IceGrid.Registry.Internal.Endpoints", "tcp -h localhost"},
                                        {"IceGrid.Registry.LMDB.Path", "/data"},
                                        {property, value}};
  const auto parsed = read_registry_settings(properties);
  return parsed ? "not refused" : parsed.error().message;
}

TEST(a_missing_locator, is_not_blamed_on_the_name_if_the_first_role_makes_the_replica_a_slave) {
  EXPECT_THAT(refusal_without_locator("Muster.Registry.FirstRole", "slave"),
              ::testing::HasSubstr("is a slave (Muster.Registry.FirstRole=slave)"));
  EXPECT_THAT(refusal_without_locator("IceGrid.Registry.ReplicaName", "b"),
              ::testing::HasSubstr("is a slave (IceGrid.Registry.ReplicaName is not Master)"));
}

}  // namespace
}  // namespace muster::grid::daemon
