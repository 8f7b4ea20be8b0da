#include "muster/grid/catalog/release.hpp"

#include <charconv>
#include <memory>
#include <system_error>

#include <fmt/format.h>

namespace muster::catalog {

release parse_release(std::string_view announced) {
  release parsed;
  const char* const end = std::to_address(announced.end());
  const auto [dot, failure] = std::from_chars(std::to_address(announced.begin()), end, parsed.major);
  if (failure != std::errc{} || dot == end || *dot != '.') return any_release;
  return std::from_chars(dot + 1, end, parsed.minor).ec == std::errc{} ? parsed : any_release;
}

std::string to_string(release version) { return fmt::format("{}.{}", version.major, version.minor); }

}  // namespace muster::catalog
