#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/grid/catalog/descriptor/difference.hpp"
#include "muster/grid/catalog/state.hpp"

/// Describes a change for `muster app` and the routes. `before` is null for an addition, and `after` for a removal.
namespace muster::api {

/// A mistyped target leaves its servers out of the file. So this fails with `invalid_argument` if there is an unknown
/// target, and the change would remove a server or an IceBox service. `before` is null for a new application.
[[nodiscard]] result<void> check_unknown_targets(const std::vector<std::string>& targets,
                                                 const catalog::application* before, const descriptor::contents& after);

/// The tools of Ice 3.8 store `application-distrib="false"` for every server, where the file's default is true. Without
/// a distribution the attribute has no effect, so the servers of `from_file` take the stored value.
void adopt_defaults_of_ice_38(const IceGrid::ApplicationDescriptor& from_file, descriptor::contents& expanded,
                              const catalog::state& stored);

/// "added", "removed", "updated" or "unchanged".
[[nodiscard]] const char* outcome_of(const catalog::application* before, const IceGrid::ApplicationDescriptor* after);
[[nodiscard]] boost::json::object servers_json(const descriptor::difference& servers);
/// See `changes_between`. The values may be secrets.
[[nodiscard]] boost::json::array changed_values(const catalog::application* before,
                                                const IceGrid::ApplicationDescriptor* after);

}  // namespace muster::api
