#pragma once

#include <boost/json/value.hpp>
#include <cstddef>
#include <string_view>
#include "muster/base/result.hpp"

namespace muster::grid::front_end::consul {

inline constexpr std::size_t hcl_nesting_max = 32;

/// Reads version 1 of HCL, in which Consul's files are written, as a JSON object. `a "b" { }` means `a { b { } }`. The
/// blocks of a name that is repeated become a list. It is safe for untrusted input, and an error names its line.
[[nodiscard]] result<boost::json::value> parse_hcl(std::string_view text);

}  // namespace muster::grid::front_end::consul
