#pragma once

#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "muster/descriptor/contents.hpp"

namespace muster::apps::app {

/// The application as `show` and `describe` print it, and as `diff` compares it. Servers and replica groups are
/// expanded; variables, property sets and templates are as written. A part with a name, such as a server, is a JSON
/// member with that name and not a list element. So each value has a path that consists of names.
[[nodiscard]] boost::json::object application_json(const IceGrid::ApplicationDescriptor& application,
                                                   const descriptor::contents& expanded);

[[nodiscard]] boost::json::array texts_json(const std::vector<std::string>& texts);

}  // namespace muster::apps::app
