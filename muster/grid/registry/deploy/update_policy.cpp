#include "muster/grid/registry/deploy/update_policy.hpp"

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/rollback.hpp"

namespace muster::grid::registry {

std::optional<catalog::update_strategy> update_policy::strategy_to_store(
    const catalog::application* stored, const IceGrid::ApplicationDescriptor& target) const {
  auto wanted = strategy;
  // If no strategy is given, derive one from the rolling update's options. Do not do so for an application of `muster
  // run`: that command also uses rollouts merely to scale, and passes its strategy explicitly.
  if (!wanted && rolling_delay && rollout_kind == catalog::rollout_kind::update &&
      !catalog::descriptor::has_copies(target)) {
    wanted = {.delay = *rolling_delay, .stable_time = stable_time};
  }
  // Do not store the default strategy if it would apply anyway.
  return wanted && catalog::is_implied(*wanted, stored, target) ? std::nullopt : wanted;
}

result<void> update_policy::check_tag(const std::string& name, const catalog::application* stored) const {
  if (!expected_tag || *expected_tag == tag_of(stored)) return {};
  const auto by = stored != nullptr ? fmt::format("changed by '{}'", stored->info->updateUser) : "removed";
  return fail(errc::conflict,
              "application '{}' was {} meanwhile, so this change was not applied; review the application's current "
              "state, and try again",
              name, by);
}

std::string tag_of(const catalog::application* stored) {
  // The tag includes the update time, because two different descriptors can have the same revision, for example after a
  // restore.
  return stored != nullptr ? fmt::format("{}-{}", stored->info->revision, stored->info->updateTime) : "none";
}

}  // namespace muster::grid::registry
