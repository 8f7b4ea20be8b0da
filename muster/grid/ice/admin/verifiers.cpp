#include "muster/grid/ice/admin/verifiers.hpp"

#include <chrono>
#include <utility>

#include <Glacier2/PermissionsVerifier.h>
#include <IceSSL/IceSSL.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

namespace {

using verifier_prx = std::shared_ptr<Glacier2::PermissionsVerifierPrx>;
using ssl_verifier_prx = std::shared_ptr<Glacier2::SSLPermissionsVerifierPrx>;

class allow_all_users final : public permissions_verifier {
 public:
  void check(const std::string&, const std::string&, const Ice::Context&, verdict_done done) override {
    done(verdict{/*is_allowed=*/true, /*reason=*/{}});
  }
  bool accepts_all() const noexcept override { return true; }
};

class allow_all_connections final : public ssl_permissions_verifier {
 public:
  void authorise(const Glacier2::SSLInfo&, const Ice::Context&, verdict_done done) override {
    done(verdict{/*is_allowed=*/true, /*reason=*/{}});
  }
};

class password_file_verifier final : public permissions_verifier {
 public:
  explicit password_file_verifier(password_check check_password) : check_password_{std::move(check_password)} {}

  void check(const std::string& user, const std::string& password, const Ice::Context&, verdict_done done) override {
    check_password_(user, password, [done = std::move(done)](result<bool> accepted) {
      if (!accepted) {
        done(fail(std::move(accepted).error()));
      } else {
        done(verdict{*accepted, /*reason=*/{}});
      }
    });
  }

 private:
  const password_check check_password_;
};

// `PermissionDeniedException` means that the verifier denies the user. Any other exception is reported as an error.
void report_exception(const std::exception_ptr& exception, const verdict_done& done) {
  try {
    std::rethrow_exception(exception);
  } catch (const Glacier2::PermissionDeniedException& denial) {
    done(verdict{/*is_allowed=*/false, denial.reason});
  } catch (...) {
    done(fail(muster::ice::to_error(exception)));
  }
}

// Calls `start`, which sends the request to the verifier. `done` is called exactly once, even if `start` throws an Ice
// exception.
template <typename Start>
void call_verifier(const Start& start, verdict_done done) {
  const auto shared_done = std::make_shared<const verdict_done>(std::move(done));
  try {
    start(
        [shared_done](bool is_allowed, std::string reason) { (*shared_done)(verdict{is_allowed, std::move(reason)}); },
        [shared_done](const std::exception_ptr& exception) { report_exception(exception, *shared_done); });
  } catch (const Ice::Exception&) {
    report_exception(std::current_exception(), *shared_done);
  }
}

class remote_verifier final : public permissions_verifier {
 public:
  explicit remote_verifier(verifier_prx object) : object_{std::move(object)} {}

  void check(const std::string& user, const std::string& password, const Ice::Context& context,
             verdict_done done) override {
    call_verifier(
        [&](const auto& on_reply, const auto& on_failed) {
          object_->checkPermissionsAsync(user, password, on_reply, on_failed, /*sent=*/nullptr, context);
        },
        std::move(done));
  }

 private:
  const verifier_prx object_;
};

class remote_ssl_verifier final : public ssl_permissions_verifier {
 public:
  explicit remote_ssl_verifier(ssl_verifier_prx object) : object_{std::move(object)} {}

  void authorise(const Glacier2::SSLInfo& connection, const Ice::Context& context, verdict_done done) override {
    call_verifier(
        [&](const auto& on_reply, const auto& on_failed) {
          object_->authorizeAsync(connection, on_reply, on_failed, /*sent=*/nullptr, context);
        },
        std::move(done));
  }

 private:
  const ssl_verifier_prx object_;
};

class verifier_factory {
 public:
  verifier_factory(const Ice::CommunicatorPtr& communicator, const daemon::registry_settings& settings,
                   const verifier_sources& sources)
      : communicator_{communicator}, settings_{settings}, sources_{sources} {}

  [[nodiscard]] result<std::shared_ptr<permissions_verifier>> make_verifier(
      const std::string& property, const std::string& proxy_text, const password_check& check_password) const {
    if (proxy_text.empty()) {
      if (check_password) return std::make_shared<password_file_verifier>(check_password);
      return nullptr;
    }
    auto object = proxy_of(property, proxy_text);
    if (!object) return fail(std::move(object).error());
    if (is_null_verifier(*object, "NullPermissionsVerifier")) return std::make_shared<allow_all_users>();
    return std::make_shared<remote_verifier>(
        Ice::uncheckedCast<Glacier2::PermissionsVerifierPrx>(with_timeout_and_locator(*object, property)));
  }

  [[nodiscard]] result<std::shared_ptr<ssl_permissions_verifier>> make_ssl_verifier(
      const std::string& property, const std::string& proxy_text) const {
    if (proxy_text.empty()) return nullptr;
    auto object = proxy_of(property, proxy_text);
    if (!object) return fail(std::move(object).error());
    if (is_null_verifier(*object, "NullSSLPermissionsVerifier")) return std::make_shared<allow_all_connections>();
    return std::make_shared<remote_ssl_verifier>(
        Ice::uncheckedCast<Glacier2::SSLPermissionsVerifierPrx>(with_timeout_and_locator(*object, property)));
  }

 private:
  // Parses `proxy_text`. `propertyToProxy` is preferred, because it also applies `<property>.PreferSecure` and the
  // like. But it reads the communicator's `property`, so it is used only if that property equals `proxy_text`.
  [[nodiscard]] result<std::shared_ptr<Ice::ObjectPrx>> proxy_of(const std::string& property,
                                                                 const std::string& proxy_text) const {
    try {
      const bool matches_property = communicator_->getProperties()->getProperty(property) == proxy_text;
      auto proxy =
          matches_property ? communicator_->propertyToProxy(property) : communicator_->stringToProxy(proxy_text);
      if (proxy) return proxy;
      return fail(errc::invalid_argument, "{}={} is not a proxy; set it to one such as {}/NullPermissionsVerifier",
                  property, proxy_text, settings_.instance_name);
    } catch (const Ice::Exception&) {
      return fail(errc::invalid_argument, "{}={} is not a valid proxy: {}", property, proxy_text,
                  muster::ice::to_text(std::current_exception()));
    }
  }

  [[nodiscard]] bool is_null_verifier(const std::shared_ptr<Ice::ObjectPrx>& proxy, std::string_view name) const {
    const auto id = proxy->ice_getIdentity();
    return id.category == settings_.instance_name && id.name == name;
  }

  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> with_timeout_and_locator(const std::shared_ptr<Ice::ObjectPrx>& proxy,
                                                                         const std::string& property) const {
    const int property_timeout_ms = communicator_->getProperties()->getPropertyAsInt(property + ".InvocationTimeout");
    const auto timeout_ms =
        property_timeout_ms > 0 ? property_timeout_ms : static_cast<int>(settings_.requests.verifier_timeout.count());
    auto verifier = proxy->ice_invocationTimeout(timeout_ms);
    return sources_.locator ? verifier->ice_locator(sources_.locator) : verifier;
  }

  const Ice::CommunicatorPtr& communicator_;
  const daemon::registry_settings& settings_;
  const verifier_sources& sources_;
};

}  // namespace

result<permissions_verifiers> make_verifiers(const Ice::CommunicatorPtr& communicator,
                                             const daemon::registry_settings& settings,
                                             const verifier_sources& sources) {
  const verifier_factory factory{communicator, settings, sources};
  const auto& clients = settings.client_permissions;
  const auto& admins = settings.admin_permissions;
  auto client =
      factory.make_verifier("IceGrid.Registry.PermissionsVerifier", clients.verifier, sources.client_passwords);
  if (!client) return fail(std::move(client).error());
  auto client_ssl = factory.make_ssl_verifier("IceGrid.Registry.SSLPermissionsVerifier", clients.ssl_verifier);
  if (!client_ssl) return fail(std::move(client_ssl).error());
  auto admin =
      factory.make_verifier("IceGrid.Registry.AdminPermissionsVerifier", admins.verifier, sources.admin_passwords);
  if (!admin) return fail(std::move(admin).error());
  auto admin_ssl = factory.make_ssl_verifier("IceGrid.Registry.AdminSSLPermissionsVerifier", admins.ssl_verifier);
  if (!admin_ssl) return fail(std::move(admin_ssl).error());
  return permissions_verifiers{*std::move(client), *std::move(client_ssl), *std::move(admin), *std::move(admin_ssl)};
}

result<Glacier2::SSLInfo> ssl_info_of(const Ice::ConnectionPtr& connection) {
  if (!connection) return fail(errc::unsupported, "not ssl connection");
  try {
    Ice::ConnectionInfoPtr info = connection->getInfo();
    Glacier2::SSLInfo out;
    bool is_secure = false;
    // Collect the details from each layer of the connection, for example WebSocket over TLS over TCP.
    for (; info; info = info->underlying) {
      if (const auto ip = std::dynamic_pointer_cast<Ice::IPConnectionInfo>(info)) {
        out.remoteHost = ip->remoteAddress;
        out.remotePort = ip->remotePort;
        out.localHost = ip->localAddress;
        out.localPort = ip->localPort;
      }
      if (const auto tls = std::dynamic_pointer_cast<IceSSL::ConnectionInfo>(info)) {
        is_secure = true;
        out.cipher = tls->cipher;
        for (const auto& certificate : tls->certs) out.certs.push_back(certificate->encode());
      }
    }
    if (!is_secure) return fail(errc::unsupported, "not ssl connection");
    return out;
  } catch (const Ice::Exception&) {
    return fail(errc::unavailable, "the client's connection closed before its TLS details could be read: {}",
                muster::ice::to_text(std::current_exception()));
  }
}

std::string subject_of(const Ice::ConnectionPtr& connection) {
  if (!connection) return {};
  try {
    for (auto info = connection->getInfo(); info; info = info->underlying) {
      const auto tls = std::dynamic_pointer_cast<IceSSL::ConnectionInfo>(info);
      if (tls && !tls->certs.empty()) return static_cast<std::string>(tls->certs.front()->getSubjectDN());
    }
  } catch (const Ice::Exception&) {
    // The connection is closed, so return an empty subject. That does no harm, because no reply can reach the peer.
  }
  return {};
}

}  // namespace muster::grid::ice
