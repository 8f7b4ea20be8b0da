#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/grid/descriptor/contents.hpp"

namespace muster::apps::app {

/// Returns the JSON tree that `muster app show` and `describe` print, and that `diff` compares. Servers and replica
/// groups appear with their templates and variables expanded. Everything else appears as the user wrote it.
/// Servers, adapters and other named parts are keyed by name, so that `diff` can print paths like `servers / s1 / exe`.
[[nodiscard]] boost::json::object application_json(const IceGrid::ApplicationDescriptor& application,
                                                   const descriptor::contents& expanded);

[[nodiscard]] boost::json::array texts_json(const std::vector<std::string>& texts);

}  // namespace muster::apps::app
