#include "muster/grid/ice/nodes/replica_connector.hpp"

#include <utility>

#include <Muster/Replica.h>

#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {
namespace {

constexpr int link_timeout_ms = 10'000;
/// The timeout for connecting to a replica. It is shorter than the node's handshake timeout, so that it expires first
/// and the log shows why each address failed.
constexpr duration link_connect_timeout = std::chrono::milliseconds{4500};

/// Ignores failures, because the answer only serves a warning.
void ask_for_caller_address(const peer_contact& peer, const std::function<void(const std::string&)>& done) {
  const auto replica = peer.proxy->ice_identity({"MusterReplica", peer.proxy->ice_getIdentity().category});
  try {
    Ice::uncheckedCast<Muster::ReplicaPrx>(replica)->getCallerAddressAsync(done, [](const std::exception_ptr&) {});
  } catch (const Ice::LocalException&) {
    // The connection has closed already.
  }
}

}  // namespace

replica_connector::replica_connector(Ice::CommunicatorPtr communicator, const options& settings, handlers callbacks)
    : communicator_{std::move(communicator)},
      requires_tls_{settings.requires_tls},
      requires_roles_{muster::ice::requires_roles(*communicator_)},
      handlers_{std::move(callbacks)},
      links_{settings.instance_name,
             {.received = std::bind_front(&replica_connector::receive, this), .closed = handlers_.closed}},
      adapter_{communicator_->createObjectAdapter("")} {
  adapter_->add(links_.make_servant(), links_.identity());
  adapter_->activate();
}

void replica_connector::open(const node::new_link& request) {
  const auto link = request.link;
  const auto decoded = muster::ice::to_proxy(communicator_, request.replica.content());
  if (!decoded) return handlers_.closed(link, decoded.error().message);
  const auto internal_proxy = requires_tls_ ? muster::ice::with_secure_endpoints_only(*decoded) : *decoded;
  if (internal_proxy->ice_getEndpoints().empty()) {
    return handlers_.closed(link,
                            "the replica has no internal endpoint with TLS, and IceGrid.Node.Endpoints requires TLS; "
                            "add an ssl endpoint to the replica's IceGrid.Registry.Internal.Endpoints");
  }
  {
    const mutex_guard lock{mutex_};
    wanted_links_.insert(link);
  }
  const auto replica = internal_proxy->ice_identity(links_.identity())
                           ->ice_collocationOptimized(false)
                           ->ice_preferSecure(true)
                           ->ice_connectionId(fmt::format("muster-node-{} ", link))
                           ->ice_timeout(link_timeout_ms);
  const peer_request session{
      .proxy = replica, .timeout = link_connect_timeout, .question = ask_for_internal_endpoints, .is_exclusive = true};
  peer_connector::of(communicator_)->connect(session, [this, link](const peer_outcome& outcome) {
    if (!outcome) return handlers_.closed(link, outcome.error().text());
    handle_connected(link, outcome->connection);
    if (handlers_.seen_as) ask_for_caller_address(*outcome, handlers_.seen_as);
  });
}

void replica_connector::handle_connected(link_id link, const Ice::ConnectionPtr& connection) {
  // Check the peer before setting the adapter, which lets the peer call this node.
  if (const auto trusted = requires_roles_
                               ? muster::ice::check_role(connection, muster::ice::peer_kind::replica, std::nullopt)
                               : check_callee(*communicator_, connection);
      !trusted) {
    connection->close(Ice::ConnectionClose::Forcefully);
    return handlers_.closed(link, trusted.error().message);
  }
  try {
    connection->setAdapter(adapter_);
  } catch (const Ice::LocalException&) {
    return handlers_.closed(link, muster::ice::to_text(std::current_exception()));
  }
  links_.add(link, connection);
  mutex_lock lock{mutex_};
  const bool is_still_wanted = wanted_links_.contains(link);
  lock.unlock();
  if (!is_still_wanted) return links_.close(link);
  handlers_.connected(link);
}

void replica_connector::send(const node::outgoing& message) {
  links_.send(message.link, node::protocol::encode(message.message));
}

void replica_connector::close(link_id link) {
  {
    const mutex_guard lock{mutex_};
    wanted_links_.erase(link);
  }
  links_.close(link);
}

void replica_connector::receive(link_id link, const Ice::Current& request, byte_view encoded) {
  auto message = node::protocol::decode_to_node(encoded);
  if (!message) return links_.close(link, message.error().message);
  if (const auto* welcome = std::get_if<node::protocol::welcome>(&*message); welcome != nullptr && requires_roles_) {
    const auto trusted = muster::ice::check_role(request.con, muster::ice::peer_kind::replica, welcome->replica);
    if (!trusted) return links_.close(link, trusted.error().message);
  }
  handlers_.received(link, *std::move(message));
}

}  // namespace muster::grid::ice
