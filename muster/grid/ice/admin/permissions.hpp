#pragma once

#include <functional>
#include <memory>
#include <string>

#include <Glacier2/SSLInfo.h>
#include <Ice/Current.h>

#include "muster/base/result.hpp"

namespace muster::grid::ice {

/// A permissions verifier's answer about a user who asks for a session.
struct verdict {
  bool is_allowed{false};
  std::string reason;  ///< the verifier's reason for a refusal; may be empty
};

/// Called once, on any thread, within the configured timeout. An error means that the verifier gave no answer. The
/// error's message is for the log; the user is told "internal server error".
using verdict_done = std::function<void(result<verdict>)>;

/// Checks a user by name and password. `check` is thread-safe and does not block.
class permissions_verifier {
 public:
  permissions_verifier() = default;
  permissions_verifier(const permissions_verifier&) = delete;
  permissions_verifier& operator=(const permissions_verifier&) = delete;
  virtual ~permissions_verifier() = default;

  /// `context` is the Ice context of the request for the session. Some verifiers read it.
  virtual void check(const std::string& user, const std::string& password, const Ice::Context& context,
                     verdict_done done) = 0;
  [[nodiscard]] virtual bool accepts_all() const noexcept { return false; }
};

/// Checks a user by the details of the TLS connection. `authorise` is thread-safe and does not block.
class ssl_permissions_verifier {
 public:
  ssl_permissions_verifier() = default;
  ssl_permissions_verifier(const ssl_permissions_verifier&) = delete;
  ssl_permissions_verifier& operator=(const ssl_permissions_verifier&) = delete;
  virtual ~ssl_permissions_verifier() = default;

  virtual void authorise(const Glacier2::SSLInfo& connection, const Ice::Context& context, verdict_done done) = 0;
};

/// The verifier for each kind of session. If one is null, sessions of that kind are denied with a message that names
/// the property for configuring the verifier. The exception is `admin`: if it is null and the grid has tokens, a token
/// with the right `admin` is accepted as the password.
struct permissions_verifiers {
  std::shared_ptr<permissions_verifier> client;
  std::shared_ptr<ssl_permissions_verifier> client_ssl;
  std::shared_ptr<permissions_verifier> admin;
  std::shared_ptr<ssl_permissions_verifier> admin_ssl;
};

}  // namespace muster::grid::ice
