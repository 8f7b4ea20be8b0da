#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/grid/catalog/descriptor/contents.hpp"

namespace muster::grid::front_end::api {

/// Returns the JSON tree that `muster app show` and `describe` print, and that `diff` compares. Servers and replica
/// groups appear with their templates and variables expanded. Everything else appears as the user wrote it.
/// Servers, adapters and other named parts are keyed by name, so that `diff` can print paths like `servers / s1 / exe`.
[[nodiscard]] boost::json::object application_json(const IceGrid::ApplicationDescriptor& application,
                                                   const catalog::descriptor::contents& expanded);

[[nodiscard]] boost::json::array texts_json(const std::vector<std::string>& texts);

/// Returns an object `{path, before, after}` for each value that differs. Null stands for a missing value. For a list,
/// only the removed and added items appear, because the others may be secrets. Both are empty if only the order
/// differs.
[[nodiscard]] boost::json::array changes_between(const boost::json::object& before, const boost::json::object& after);

}  // namespace muster::grid::front_end::api
