#pragma once

#include <string>

#include "apps/common/configuration.hpp"

namespace muster::apps {

/// The options among `arguments` that select a grid, quoted for a shell, each with a leading space. Append them to any
/// command that a message suggests, so that it acts on the same grid. Credentials are left out.
[[nodiscard]] std::string grid_options_text(const property_arguments& arguments);

}  // namespace muster::apps
