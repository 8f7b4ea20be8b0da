#pragma once

#include <string>

#include "muster/grid/catalog/encoded_proxy.hpp"

namespace muster::grid::locator {

/// The endpoints of an active registry replica. The proxies of the replica's well-known objects, such as its locator,
/// are built from them. Each field of type `encoded_proxy` is a direct proxy with the published endpoints of one object
/// adapter; the proxy's identity does not matter. A null proxy means that the adapter is not configured.
struct active_replica {
  std::string name{};
  bool is_master{false};
  catalog::encoded_proxy client{};
  catalog::encoded_proxy server{};
  catalog::encoded_proxy internal{};
  catalog::encoded_proxy session_manager{};
  catalog::encoded_proxy admin_session_manager{};
  /// Whether the replica serves a user account mapper on its internal endpoints.
  bool has_user_account_mapper{false};

  friend bool operator==(const active_replica&, const active_replica&) = default;
};

}  // namespace muster::grid::locator
