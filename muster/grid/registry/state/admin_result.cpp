#include "muster/grid/registry/state/admin_result.hpp"

#include <algorithm>
#include <cstddef>

#include <fmt/format.h>

namespace muster::grid::registry {

std::string join_truncated(std::span<const std::string> items, std::string_view separator) {
  constexpr std::size_t items_max = 100;
  auto text = fmt::format("{}", fmt::join(items.first(std::min(items.size(), items_max)), separator));
  if (items.size() > items_max) text += fmt::format("{}and {} more", separator, items.size() - items_max);
  return text;
}

}  // namespace muster::grid::registry
