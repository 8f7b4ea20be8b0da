#pragma once

#include <string>

#include "muster/grid/session/session_table.hpp"

namespace muster::registry {

/// The sender of a request. If it has no session, like a server that registers an adapter, only `address` is set.
struct requester {
  session::session_id id{};
  std::string user{};
  std::string address{};
};

}  // namespace muster::registry
