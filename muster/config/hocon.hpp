#pragma once

#include <cstddef>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// `read_hocon` refuses a text that exceeds any of these limits. The defaults are far above what a configuration needs.
struct hocon_bounds {
  std::size_t text_bytes_max{std::size_t{1024} * 1024};
  std::size_t depth_max{32};  ///< levels of nesting; `a.b { c = 1 }` has three
  std::size_t values_max{10'000};
  /// The maximum length of a dotted name, including the names of the enclosing objects. It bounds the memory use,
  /// because an object's name is stored again with each of its members.
  std::size_t name_bytes_max{256};
};

/// Reads a configuration in a subset of HOCON (docs/reference/actor-properties.md), or in JSON. Returns the values
/// by their full names: `cluster { name = shop }` gives `cluster.name` the value `shop`. If a name is given twice, the
/// later value wins, unless both values are objects, which are merged. A list becomes one string, with commas between
/// the elements. `null` becomes an empty string.
///
/// `source` names the text in error messages, e.g. `shop.conf`. An invalid text fails with `invalid_argument`; the
/// message gives the line and column of the first error, and says what is allowed there.
[[nodiscard]] result<property_map> read_hocon(std::string_view text, std::string_view source,
                                              const hocon_bounds& bounds = {});

}  // namespace muster::config
