#pragma once

#include <string_view>
#include <tuple>

#include "muster/grid/catalog/identity.hpp"

namespace muster::grid::locator {

/// The order in which IceGrid 3.7 lists the adapters and objects that were registered at run time. Its database sorts
/// by encoded keys, which begin with the string's length, so "b" comes before "aa". Clients see this order in lists and
/// in the endpoints of a replica group.
[[nodiscard]] inline bool key_less(std::string_view left, std::string_view right) noexcept {
  return std::tuple{left.size(), left} < std::tuple{right.size(), right};
}

[[nodiscard]] inline bool key_less(catalog::identity_view left, catalog::identity_view right) noexcept {
  if (left.name != right.name) return key_less(left.name, right.name);
  return key_less(left.category, right.category);
}

}  // namespace muster::grid::locator
