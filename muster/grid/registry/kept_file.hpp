#pragma once

#include <functional>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::registry {

/// A small state file beside the database, for data that must survive a restart.
struct kept_file {
  bytes content{};  ///< as it was found at the start
  std::function<result<void>(const bytes&)> save{[](const bytes&) { return result<void>{}; }};
};

}  // namespace muster::registry
