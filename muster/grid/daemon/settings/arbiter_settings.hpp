#pragma once

#include <string>
#include "muster/base/result.hpp"
#include "muster/config/arbiter_options.hpp"

namespace muster::grid::daemon {

class value_reader;

/// Reads Muster.Registry.Arbiter and the properties below it. The endpoints and files are checked only later, by
/// `arbiter::connect`.
[[nodiscard]] result<arbiter::options> read_arbiter_settings(value_reader& reader, const std::string& instance_name);

}  // namespace muster::grid::daemon
