#include "muster/grid/front_end/api/application_change.hpp"

#include <IceGrid/AdminTypes.h>

#include "muster/grid/catalog/descriptor/copies.hpp"
#include "muster/grid/catalog/descriptor/marshal.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/registry/state/admin_result.hpp"

namespace muster::grid::front_end::api {
namespace {

/// Calls `visit` for each server that the application defines, in a template or directly.
template <typename Visit>
void for_each_server_descriptor(const IceGrid::ApplicationDescriptor& application, const Visit& visit) {
  for (const auto& [id, definition] : application.serverTemplates) {
    if (auto* server = dynamic_cast<IceGrid::ServerDescriptor*>(definition.descriptor.get())) visit(*server);
  }
  for (const auto& [name, node] : application.nodes) {
    for (const auto& server : node.servers) {
      if (server) visit(*server);
    }
  }
}

}  // namespace

result<void> check_unknown_targets(const std::vector<std::string>& targets, const catalog::application* before,
                                   const catalog::descriptor::contents& after) {
  if (targets.empty() || before == nullptr) return {};
  const auto lost = catalog::descriptor::deleted_data(*before->owned, after);
  if (lost.empty()) return {};
  return fail(errc::invalid_argument,
              "the target '{}' is unknown, and this change would delete the data of {}; correct or omit the target",
              targets.front(), registry::join_truncated(lost, ", "));
}

std::vector<std::string> lost_data(const catalog::application* before, const IceGrid::ApplicationDescriptor& after,
                                   const catalog::descriptor::contents& expanded) {
  if (before == nullptr) return {};
  if (catalog::descriptor::has_copies(before->info->descriptor) && catalog::descriptor::has_copies(after)) return {};
  return catalog::descriptor::deleted_data(*before->owned, expanded);
}

result<void> check_no_data_lost(const std::vector<std::string>& lost, std::string_view option) {
  if (lost.empty()) return {};
  return fail(errc::conflict, "this change would lose the data of {}; add {} if you intend that",
              registry::join_truncated(lost, ", "), option);
}

void adopt_defaults_of_ice_38(const IceGrid::ApplicationDescriptor& from_file, catalog::descriptor::contents& expanded,
                              const catalog::state& stored) {
  const auto* before = stored.find_application(from_file.name);
  if (before == nullptr || !from_file.distrib.icepatch.empty()) return;
  bool has_flag = false;
  bool has_server = false;
  for_each_server_descriptor(before->info->descriptor, [&](const auto& server) {
    has_server = true;
    has_flag |= server.applicationDistrib;
  });
  if (has_flag || !has_server) return;
  for_each_server_descriptor(from_file, [](auto& server) { server.applicationDistrib = false; });
  expanded = catalog::descriptor::expand_application(from_file);
}

const char* outcome_of(const catalog::application* before, const IceGrid::ApplicationDescriptor* after) {
  if (after == nullptr) return "removed";
  if (before == nullptr) return "added";
  return catalog::descriptor::encode(before->info->descriptor) == catalog::descriptor::encode(*after) ? "unchanged"
                                                                                                      : "updated";
}

boost::json::object servers_json(const catalog::descriptor::difference& servers) {
  return {{"added", texts_json(servers.added)},
          {"removed", texts_json(servers.removed)},
          {"changed", texts_json(servers.changed)},
          {"restarted", texts_json(servers.restarted)},
          {"untouched", texts_json(servers.untouched)}};
}

boost::json::array changed_values(const catalog::application* before, const IceGrid::ApplicationDescriptor* after) {
  const boost::json::object empty = application_json({}, {});
  return changes_between(
      before != nullptr ? application_json(before->info->descriptor, *before->owned) : empty,
      after != nullptr ? application_json(*after, catalog::descriptor::expand_application(*after)) : empty);
}

}  // namespace muster::grid::front_end::api
