#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <Ice/Identity.h>

namespace muster::grid::registry::session {

/// Decides whether a request for any object of a type may get this server's objects. A request for one particular
/// object ignores the availability. The values are ordered from best to worst.
enum class availability : std::uint8_t {
  ready,
  node_awaited,  ///< not chosen until the server's node reports its state, which is expected soon
  unreachable,   ///< chosen only while no server with objects of that type is `ready` or `node_awaited`
  disabled,
};

struct offered_object {
  Ice::Identity id{};
  std::string type{};

  friend bool operator==(const offered_object&, const offered_object&) = default;
};

struct offered_server {
  std::string id{};
  bool is_exclusive{false};  ///< only one session at a time can hold objects of this server
  availability state{availability::ready};
  std::vector<offered_object> objects{};

  friend bool operator==(const offered_server&, const offered_server&) = default;
};

/// The servers and objects that sessions can allocate. Server ids and object identities are unique.
using offer = std::vector<offered_server>;

}  // namespace muster::grid::registry::session
