#pragma once

#include <span>
#include <string>

#include "muster/base/result.hpp"

namespace muster::config {

/// The output of `muster completion ARGUMENTS`.
[[nodiscard]] result<std::string> completion_script(std::span<const std::string> arguments);

}  // namespace muster::config
