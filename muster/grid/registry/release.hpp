#pragma once

#include <string_view>

#include "muster/grid/catalog/release.hpp"

namespace muster::registry {

/// Like `catalog::is_at_least`, with `needed` as "MAJOR.MINOR".
[[nodiscard]] inline bool is_at_least(std::string_view announced, std::string_view needed) {
  return catalog::is_at_least(announced, catalog::parse_release(needed));
}

}  // namespace muster::registry
