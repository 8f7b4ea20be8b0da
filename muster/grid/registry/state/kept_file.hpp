#pragma once

#include <functional>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

namespace muster::registry {

/// A small state file beside the database, for data that must survive a restart.
struct kept_file {
  bytes content{};  ///< the file's content when the process started
  std::function<result<void>(const bytes&)> save{[](const bytes&) { return result<void>{}; }};
};

}  // namespace muster::registry
