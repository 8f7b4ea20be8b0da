#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"

namespace muster::grid::node::processes {

/// Parses "SIGTERM", "TERM" or "15". Fails with `invalid_argument` if there is no such signal.
[[nodiscard]] result<int> signal_number(std::string_view text);

/// Returns a name such as "SIGTERM", or the number if the signal has no name.
[[nodiscard]] std::string signal_name(int number);

}  // namespace muster::grid::node::processes
