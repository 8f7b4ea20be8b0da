#pragma once

#include <functional>
#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/settings/registry_settings.hpp"
#include "muster/grid/ice/admin/permissions.hpp"

namespace muster::grid::ice {

/// Checks a user against a password file. It does not block, and calls `done` once, on any thread. An empty
/// `password_check` means that no file is configured.
using password_check =
    std::function<void(std::string user, std::string password, std::function<void(result<bool> accepted)> done)>;

struct verifier_sources {
  password_check client_passwords;  ///< IceGrid.Registry.CryptPasswords
  password_check admin_passwords;   ///< IceGrid.Registry.AdminCryptPasswords
  /// This replica's own locator. It finds verifiers whose proxies are indirect.
  std::shared_ptr<Ice::LocatorPrx> locator;
};

/// Makes the verifiers that the four `IceGrid.Registry.*PermissionsVerifier` properties name. The proxies
/// `<instance>/NullPermissionsVerifier` and `<instance>/NullSSLPermissionsVerifier` accept every user. Any other proxy
/// is called with a timeout. If the property `PermissionsVerifier` or `AdminPermissionsVerifier` is not set, the
/// corresponding password file from `sources` is used instead. If a proxy cannot be parsed, this function fails with
/// `invalid_argument` and names the property.
[[nodiscard]] result<permissions_verifiers> make_verifiers(const Ice::CommunicatorPtr& communicator,
                                                           const daemon::registry_settings& settings,
                                                           const verifier_sources& sources);

/// A connection's addresses, cipher and certificates. Fails with `unsupported` for a connection without TLS.
[[nodiscard]] result<Glacier2::SSLInfo> ssl_info_of(const Ice::ConnectionPtr& connection);

/// The subject of the peer's certificate as a distinguished name; empty without TLS or certificate.
[[nodiscard]] std::string subject_of(const Ice::ConnectionPtr& connection);

}  // namespace muster::grid::ice
