#include "muster/grid/registry/update_policy.hpp"

#include <IceGrid/AdminTypes.h>

namespace muster::registry {

result<void> update_policy::check_tag(const std::string& name, const catalog::application* stored) const {
  if (!expected_tag || *expected_tag == tag_of(stored)) return {};
  const auto by = stored != nullptr ? fmt::format("changed by '{}'", stored->info->updateUser) : "removed";
  return fail(errc::conflict, "application '{}' was {} meanwhile, so this change is not made; look, and try again",
              name, by);
}

std::string tag_of(const catalog::application* stored) {
  // The time tells apart two histories that have reached the same revision, as after a restore.
  return stored != nullptr ? fmt::format("{}-{}", stored->info->revision, stored->info->updateTime) : "none";
}

}  // namespace muster::registry
