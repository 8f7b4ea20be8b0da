#include "muster/grid/ice/locate/locator_failure.hpp"

#include <system_error>

#include <Ice/Ice.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

error explain_unreachable(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const Ice::ConnectionRefusedException&) {
    return {errc::unavailable, "the connection was refused; check the host and port, and that the registry is running"};
  } catch (const Ice::ConnectionLostException&) {
    return {errc::unavailable,
            "the peer closed the connection; check whether that port needs ssl or a client certificate"};
  } catch (const Ice::SocketException& failure) {
    return {errc::unavailable, std::generic_category().message(failure.error) + "; check its host and the network"};
  } catch (const Ice::DNSException& failure) {
    return {errc::unavailable, fmt::format("the host name '{}' cannot be resolved; check its spelling", failure.host)};
  } catch (const Ice::TimeoutException&) {
    return {errc::unavailable,
            "the registry does not answer in time; check its host and port, whether it needs ssl, and firewalls"};
  } catch (const Ice::NoEndpointException&) {
    return {errc::unavailable,
            "the proxy has no usable endpoint; give one, as in INSTANCE/Locator:tcp -h HOST -p 4061"};
  } catch (const Ice::RequestFailedException& failure) {
    return {errc::unavailable,
            fmt::format("that port does not serve '{}'; use the registry's IceGrid.InstanceName and its client port",
                        Ice::identityToString(failure.id))};
  } catch (const Ice::SecurityException& failure) {
    return {errc::permission_denied, fmt::format("TLS failed ({}); check IceSSL.CAs and the certificates",
                                                 muster::ice::to_one_line(failure.reason))};
  } catch (const Ice::CloseConnectionException&) {
    return {errc::unavailable, "the registry is shutting down; try again"};
  } catch (const Ice::ProtocolException& failure) {
    if (failure.reason.contains("alert") || failure.reason.contains("certificate")) {
      return {errc::permission_denied, "TLS refused a certificate; check IceSSL.CAs and IceSSL.CertFile"};
    }
    return {errc::invalid_argument,
            "that port speaks another protocol; check the port number, and whether it needs tcp or ssl"};
  } catch (const Ice::Exception&) {
    return {errc::unavailable, muster::ice::to_text(exception)};
  }
}

error explain_bad_locator(const std::string& text) {
  return {errc::invalid_argument,
          fmt::format("'{}' is not a proxy of a locator; write it as in 'INSTANCE/Locator:tcp -h HOST -p 4061'", text)};
}

}  // namespace muster::grid::ice
