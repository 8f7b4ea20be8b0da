#pragma once

#include <string>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

/// Formats the JSON trees that `application_json` returns.
namespace muster::apps::app {

/// Formats the tree as indented `key: value` lines. Omits empty attributes, such as a server's empty `description`.
[[nodiscard]] std::string outline(const boost::json::object& tree);

/// Formats the lists of servers in the summary of a change. An empty list gets no line.
[[nodiscard]] std::string servers_text(const boost::json::object& lists);

/// Formats the result of `changes_between`, with one line for each change.
[[nodiscard]] std::string changes_text(const boost::json::array& changes);

}  // namespace muster::apps::app
