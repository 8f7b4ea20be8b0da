#pragma once

#include <string>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

/// Prints and compares the trees of application_json.hpp.
namespace muster::apps::app {

/// Returns one indented line for each value. Attributes that are empty are left out.
[[nodiscard]] std::string outline(const boost::json::object& tree);

/// Returns an object `{path, before, after}` for each value that differs. Null stands for a missing value.
[[nodiscard]] boost::json::array changes_between(const boost::json::object& before, const boost::json::object& after);

/// Returns one line for each change in a result of `changes_between`.
[[nodiscard]] std::string changes_text(const boost::json::array& changes);

}  // namespace muster::apps::app
