#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::grid::catalog::descriptor {

/// The invocation mode of a proxy. The values are those that Ice uses in an encoded proxy.
enum class proxy_mode : std::uint8_t { twoway = 0, oneway = 1, batch_oneway = 2, datagram = 3, batch_datagram = 4 };

struct version {
  std::uint8_t major{1};
  std::uint8_t minor{0};

  friend bool operator==(const version&, const version&) = default;
};

/// The parsed `proxy-options` attribute of an object, adapter or replica group.
struct proxy_options {
  std::string facet;
  proxy_mode mode{proxy_mode::twoway};
  bool secure{false};
  version protocol{1, 0};
  version encoding{1, 1};

  friend bool operator==(const proxy_options&, const proxy_options&) = default;
};

/// Reads `-f FACET -t -o -O -d -D -s -e ENCODING -p PROTOCOL`, the options of a stringified proxy before its endpoints.
/// An argument may be in single or double quotes. Fails with `invalid_argument` and a message that names the first
/// invalid part.
[[nodiscard]] result<proxy_options> parse_proxy_options(std::string_view text);

}  // namespace muster::grid::catalog::descriptor
