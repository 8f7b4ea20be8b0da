#pragma once

#include <string>

namespace muster::config {

/// Prints `text` on standard output and exits with status 0.
struct show_text {
  std::string text;
};

}  // namespace muster::config
