#pragma once

#include <cstddef>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::config {

/// The limits for a configuration. A text that exceeds one is refused, because it is certainly not a configuration.
struct hocon_bounds {
  std::size_t text_bytes_max{std::size_t{1024} * 1024};
  std::size_t depth_max{32};  ///< levels of nesting; each object and each part of a dotted name is a level
  std::size_t values_max{10'000};
};

/// Reads a configuration in a subset of HOCON (docs/configuration.md). This subset includes JSON. Returns the values by
/// their full names: `cluster { receptionist { gossip-interval = 1s } }` becomes
/// `cluster.receptionist.gossip-interval`. If a name is given twice, two objects are merged; otherwise the later value
/// wins. A list becomes one text, with commas between the elements. `null` becomes an empty text.
///
/// Error messages use `source` as the name of the text. An invalid text fails with `invalid_argument`; the message
/// gives the line and column of the first error, and says what is allowed there.
[[nodiscard]] result<property_map> read_hocon(std::string_view text, std::string_view source,
                                              const hocon_bounds& bounds = {});

}  // namespace muster::config
