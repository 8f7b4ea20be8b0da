#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/state.hpp"

/// Describes a change for `muster app` and the routes. `before` is null for an addition, and `after` for a removal.
namespace muster::grid::front_end::api {

/// Guards against a mistyped `<target>` name, which would silently drop that target's servers. Fails with
/// `invalid_argument` if there are unknown `targets` and the change would remove a server or an IceBox service.
/// `before` is null for a new application.
[[nodiscard]] result<void> check_unknown_targets(const std::vector<std::string>& targets,
                                                 const catalog::application* before,
                                                 const catalog::descriptor::contents& after);

/// The servers and IceBox services that lose their data if `after`, with the contents `expanded`, replaces `before`.
/// The copies of a `muster run` program never count, because they are interchangeable: an update scales them, moves
/// them, or replaces them under their alternate ids (`web-1b` for `web-1`).
[[nodiscard]] std::vector<std::string> lost_data(const catalog::application* before,
                                                 const IceGrid::ApplicationDescriptor& after,
                                                 const catalog::descriptor::contents& expanded);
/// Fails with `conflict` unless `lost`, a result of `lost_data`, is empty. The message names `option` as the remedy.
[[nodiscard]] result<void> check_no_data_lost(const std::vector<std::string>& lost, std::string_view option);

/// Avoids a false difference from an application that Ice 3.8's tools have deployed. They store
/// `application-distrib="false"` for every server, while the XML default is true. If the application has no
/// distribution, the attribute has no effect, so this function copies the stored value into `from_file`.
void adopt_defaults_of_ice_38(const IceGrid::ApplicationDescriptor& from_file, catalog::descriptor::contents& expanded,
                              const catalog::state& stored);

/// Classifies the change as "added", "removed", "updated" or "unchanged".
[[nodiscard]] const char* outcome_of(const catalog::application* before, const IceGrid::ApplicationDescriptor* after);
[[nodiscard]] boost::json::object servers_json(const catalog::descriptor::difference& servers);
/// Returns the values that differ, in the format of `changes_between`. They may include secrets.
[[nodiscard]] boost::json::array changed_values(const catalog::application* before,
                                                const IceGrid::ApplicationDescriptor* after);

}  // namespace muster::grid::front_end::api
