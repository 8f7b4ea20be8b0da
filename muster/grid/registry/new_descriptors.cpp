#include "muster/grid/registry/new_descriptors.hpp"

#include <algorithm>

#include "muster/grid/catalog/apply_application.hpp"
#include "muster/grid/catalog/descriptor/communicators.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::registry {
namespace {

/// The application's descriptor after the change. Null if the change deploys nothing, or will be refused.
std::shared_ptr<const IceGrid::ApplicationDescriptor> descriptor_after(const catalog::change& change,
                                                                       const catalog::state& current) {
  if (const auto* added = std::get_if<catalog::add_application>(&change)) return added->descriptor;
  if (const auto* synced = std::get_if<catalog::sync_application>(&change)) return synced->descriptor;
  if (const auto* rolled = std::get_if<catalog::set_rollout>(&change)) return rolled->rollout->target;
  const auto* updated = std::get_if<catalog::update_application>(&change);
  if (updated == nullptr) return nullptr;
  const auto merged = catalog::as_sync_application(current, *updated, catalog::change_origin::proposal);
  return merged ? merged->descriptor : nullptr;
}

bool has_new_value(const descriptor::server_entry& entry) {
  const descriptor::property_index properties{entry.server->propertySet.properties};
  return properties["Muster.Service.Port"] == "auto" || properties["Muster.Check"].starts_with("grpc");
}

}  // namespace

bool deploys_what_0_2_refuses(const catalog::change& change, const catalog::state& current) {
  const auto deployed = descriptor_after(change, current);
  return deployed && std::ranges::any_of(descriptor::expand_application(*deployed).servers, has_new_value);
}

std::set<std::string> nodes_that_need(const deployment::server_feature& feature, const catalog::change& change,
                                      const catalog::state& current) {
  const auto deployed = descriptor_after(change, current);
  if (!deployed) return {};
  std::set<std::string> out;
  for (const auto& entry : descriptor::expand_application(*deployed).servers) {
    if (feature.is_used_by(entry)) out.insert(entry.node);
  }
  return out;
}

}  // namespace muster::registry
