#pragma once

#include <string_view>

#include <fmt/core.h>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

namespace muster::apps {

/// Prints what a command has to report: with `--json` the fields on one line, and otherwise the text.
inline void print_result(bool writes_json, const boost::json::object& fields, std::string_view text) {
  if (writes_json) {
    fmt::print("{}\n", boost::json::serialize(fields));
  } else {
    fmt::print("{}", text);
  }
}

}  // namespace muster::apps
