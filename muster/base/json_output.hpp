#pragma once

#include <string>

#include <boost/json/serialize.hpp>

#include "muster/base/control_characters.hpp"

namespace muster {

/// Serializes JSON and escapes all control characters. Use it instead of `boost::json::serialize`. The caller must link
/// Boost.JSON.
template <typename Value>
[[nodiscard]] std::string serialize_json(const Value& value) {
  return escape_controls_in_json(boost::json::serialize(value));  // tidy: allow, because this is the one wrapper
}

}  // namespace muster
