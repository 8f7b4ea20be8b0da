#pragma once

#include <string>
#include "muster/base/result.hpp"
#include "muster/config/arbiter_options.hpp"

namespace muster::config {

class value_reader;

/// Reads Muster.Registry.Arbiter and the properties below it. `arbiter::connect` checks the endpoints and the files.
[[nodiscard]] result<arbiter::options> read_arbiter_settings(value_reader& reader, const std::string& instance_name);

}  // namespace muster::config
