#include "muster/base/release.hpp"

#include <charconv>
#include <memory>
#include <system_error>

#include <fmt/format.h>

namespace muster {

release parse_release(std::string_view announced) {
  release parsed;
  const char* const end = std::to_address(announced.end());
  const auto [dot, failure] = std::from_chars(std::to_address(announced.begin()), end, parsed.major);
  if (failure != std::errc{} || dot == end || *dot != '.') return {};
  return std::from_chars(dot + 1, end, parsed.minor).ec == std::errc{} ? parsed : release{};
}

error old_peer_refusal(std::string_view name, std::string_view version) {
  return {errc::incompatible,
          fmt::format("'{0}' runs Muster {1}; this release needs {2}.{3}.0 or later. Upgrade it to {2}.{3}.0 first.",
                      name, version, oldest_peer.major, oldest_peer.minor)};
}

result<void> check_peer_release(std::string_view name, std::string_view announced) {
  if (announced.empty() || parse_release(announced) >= oldest_peer) return {};
  return fail(old_peer_refusal(name, announced));
}

}  // namespace muster
