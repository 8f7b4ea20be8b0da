#pragma once

#include <string_view>

#include <fmt/core.h>
#include <boost/json/object.hpp>

#include "muster/base/json_output.hpp"

namespace muster::apps {

/// Prints what a command has to report: with `--json` the fields on one line, and otherwise the text.
inline void print_result(bool writes_json, const boost::json::object& fields, std::string_view text) {
  if (writes_json) {
    fmt::print("{}\n", serialize_json(fields));
  } else {
    fmt::print("{}", text);
  }
}

}  // namespace muster::apps
