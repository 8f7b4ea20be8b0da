#pragma once

#include <string>

namespace muster::apps {

/// Prints `text` on standard output and exits with status 0.
struct show_text {
  std::string text;
};

}  // namespace muster::apps
