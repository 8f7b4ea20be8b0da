#include "muster/grid/ice/peers/peer_request.hpp"

#include <utility>

#include <Ice/Ice.h>
#include <IceGrid/Registry.h>
#include <Muster/Replica.h>
#include <fmt/format.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

void ask_for_internal_endpoints(const peer_contact& peer, const proxy_handler& done, const exception_handler& failed) {
  const auto replica = peer.proxy->ice_identity({"MusterReplica", peer.proxy->ice_getIdentity().category});
  Ice::uncheckedCast<Muster::ReplicaPrx>(replica)->getProxyAsync(done, failed);
}

void ask_for_client_endpoints(const peer_contact& peer, const proxy_handler& done, const exception_handler& failed) {
  const auto locator = peer.proxy->ice_identity({"Locator", peer.proxy->ice_getIdentity().category});
  Ice::uncheckedCast<IceGrid::LocatorPrx>(locator)->getLocalRegistryAsync(done, failed);
}

identity_query ask_for_replica_of(std::string instance_name) {
  return [id = Ice::Identity{"MusterReplica", std::move(instance_name)}](
             const peer_contact& peer, const proxy_handler& done, const exception_handler& failed) {
    Ice::uncheckedCast<Ice::LocatorPrx>(peer.proxy)->findObjectByIdAsync(id, done, failed);
  };
}

bool failed_attempt::is_rejection() const {
  // IceSSL reports both a peer's TLS alert and a port without TLS as a `ProtocolException`. Only OpenSSL's text
  // distinguishes the two cases.
  return found == finding::closed_after_handshake || is_one_of<Ice::SecurityException>(cause) ||
         (is_one_of<Ice::ProtocolException>(cause) && muster::ice::to_text(cause).contains("alert"));
}

std::string failed_attempt::reason() const {
  if (found == finding::closed_after_handshake) {
    return "the peer closes the connection after the TLS handshake, so it probably rejects this machine's certificate";
  }
  if (found == finding::other_peer) return "this address leads to another replica, not the expected one";
  if (address.is_unresolved()) return "the host name cannot be resolved";
  // Cut off the local address, because its port differs with each attempt.
  const auto text = muster::ice::to_text(cause);
  return text.substr(0, text.find(": local address"));
}

failed_attempt silence_at(const peer_address& address) {
  return {address, address.is_unresolved()
                       ? std::make_exception_ptr(Ice::DNSException{__FILE__, __LINE__, /*error=*/0, address.name})
                       : std::make_exception_ptr(Ice::ConnectTimeoutException{__FILE__, __LINE__})};
}

std::string unreached_peer::text() const {
  std::string out;
  for (const auto& attempt : attempts) {
    out += fmt::format("{}{}: {}", out.empty() ? "" : "; ", attempt.address.text(), attempt.reason());
  }
  return out;
}

}  // namespace muster::grid::ice
