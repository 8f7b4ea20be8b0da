#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/descriptor/contents.hpp"

namespace muster::apps::app {

/// The application as `show` and `describe` print it, and as `diff` compares it. Servers and replica groups are
/// expanded; variables, property sets and templates are as written. Named parts are members of objects, so that a path
/// of names leads to each value.
[[nodiscard]] boost::json::object application_json(const IceGrid::ApplicationDescriptor& application,
                                                   const descriptor::contents& expanded);

[[nodiscard]] boost::json::array texts_json(const std::vector<std::string>& texts);

}  // namespace muster::apps::app
