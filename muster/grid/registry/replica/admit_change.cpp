#include "muster/grid/registry/replica/admit_change.hpp"

namespace muster::grid::registry {
namespace {

bool deploys(const catalog::change& change) {
  return std::holds_alternative<catalog::add_application>(change) ||
         std::holds_alternative<catalog::sync_application>(change) ||
         std::holds_alternative<catalog::update_application>(change) ||
         std::holds_alternative<catalog::set_rollout>(change);
}

void begin_history(catalog::change& change) {
  if (auto* sync = std::get_if<catalog::sync_application>(&change)) sync->begins_history = true;
  if (auto* update = std::get_if<catalog::update_application>(&change)) update->begins_history = true;
}

}  // namespace

result<void> admit_change(catalog::change& change, const published_state& state, bool accepts_deployments) {
  if (!accepts_deployments && deploys(change)) {
    return fail(errc::permission_denied,
                "this grid does not accept deployments (Muster.Registry.Deployments=0); with `muster agent`, use --tls "
                "instead of --insecure");
  }
  if (state.is_migrating && (deploys(change) || std::holds_alternative<catalog::remove_application>(change))) {
    return fail(errc::conflict,
                "applications cannot change during the migration from IceGrid, because IceGrid's nodes would delete "
                "the servers that IceGrid's registry does not know; finish the migration first");
  }
  begin_history(change);
  return {};
}

}  // namespace muster::grid::registry
