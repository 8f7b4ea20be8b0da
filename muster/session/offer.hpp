#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <Ice/Identity.h>

namespace muster::session {

/// Decides whether an allocation by type may choose a server's objects. An allocation by identity ignores it.
/// Ordered from best to worst.
enum class availability : std::uint8_t {
  ready,
  node_awaited,  ///< the server's node is expected to report its state soon, so allocation requests wait
  unreachable,   ///< chosen only while no server of the type is `ready` or `node_awaited`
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

}  // namespace muster::session
