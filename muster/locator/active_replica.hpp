#pragma once

#include <string>

#include "muster/catalog/encoded_proxy.hpp"

namespace muster::locator {

/// The endpoints of an active replica, from which its well-known objects are built. Each proxy is direct and has the
/// published endpoints of one object adapter; the proxy's identity does not matter. A null proxy means that the adapter
/// is not configured.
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

}  // namespace muster::locator
