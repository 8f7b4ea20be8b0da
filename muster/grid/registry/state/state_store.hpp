#pragma once

#include <functional>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::registry {

/// A small state file beside the database, for data that must survive a restart.
struct state_store {
  bytes content{};  ///< the file's content when the process started
  std::function<result<void>(const bytes&)> save{[](const bytes&) { return result<void>{}; }};
};

}  // namespace muster::grid::registry
