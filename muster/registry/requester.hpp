#pragma once

#include <string>

#include "muster/session/session_table.hpp"

namespace muster::registry {

/// Who has sent a request. A server that registers an adapter has no session, so it has only an address.
struct requester {
  session::session_id id{};
  std::string user{};
  std::string address{};
};

}  // namespace muster::registry
