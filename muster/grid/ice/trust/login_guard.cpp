#include "muster/grid/ice/trust/login_guard.hpp"

#include <Ice/Ice.h>

#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/certificate_subject.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {

login_guard::login_guard(const Ice::Communicator& communicator)
    : is_configured_{!communicator.getProperties()->getProperty("Muster.Tls.RequireRoles").empty()},
      has_roles_{muster::ice::requires_roles(communicator)} {}

void login_guard::note(const Ice::ConnectionPtr& connection) {
  if (is_configured_ || !connection) return;
  const auto certificate = muster::ice::received_certificate(connection);
  if (!certificate) return;
  for (const auto& unit : muster::ice::attribute_values_of(muster::ice::subject_text(**certificate), "ou")) {
    has_roles_ |= unit == "server" || unit == "agent";
  }
}

void login_guard::note_locator(const Ice::ObjectPrx& locator) { note(locator.ice_getCachedConnection()); }

result<std::shared_ptr<Ice::ObjectPrx>> login_guard::check(const std::shared_ptr<Ice::ObjectPrx>& registry) {
  const auto connection = registry->ice_getConnection();
  note(connection);
  // There is no connection if the registry runs in the same communicator.
  const auto& communicator = *registry->ice_getCommunicator();
  if (!connection || (!has_roles_ && !requires_own_user(communicator))) return registry;
  const auto trusted =
      has_roles_ ? muster::ice::check_role(connection, muster::ice::peer_kind::replica, /*claimed_name=*/std::nullopt)
                 : check_callee(communicator, connection);
  if (trusted) return registry->ice_fixed(connection);
  return fail(errc::unavailable,
              "the login credentials were not sent to {}, because that peer has not proved that it is a replica: {}",
              muster::ice::remote_address(connection), trusted.error().message);
}

}  // namespace muster::grid::ice
