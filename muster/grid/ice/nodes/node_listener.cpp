#include "muster/grid/ice/nodes/node_listener.hpp"

#include <functional>
#include <utility>

#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/ice/trust/peer.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"
#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {

node_listener::node_listener(const Ice::ObjectAdapterPtr& internal, const daemon::registry_settings& settings,
                             registry::replica_runtime& replica, event_log& log)
    : requires_certificate_name_{settings.require_node_certificate_name},
      requires_roles_{settings.requires_roles},
      verifies_peers_{
          internal->getCommunicator()->getProperties()->getPropertyAsIntWithDefault("IceSSL.VerifyPeer", 2) > 0},
      replica_{replica},
      log_{log},
      links_{
          settings.instance_name,
          {.received = std::bind_front(&node_listener::receive, this),
           .closed = [this](node::protocol::link_id link, const std::string&) { replica_.nodes().handle_closed(link); },
           .accept = [this] { return node::protocol::link_id{++last_link_id_}; }}} {
  replica_.nodes().attach(*this);
  internal->add(links_.make_servant(), links_.identity());
}

void node_listener::send(node::protocol::link_id link, const node::protocol::to_node& message) {
  links_.send(link, node::protocol::encode(message));
}

void node_listener::receive(node::protocol::link_id link, const Ice::Current& request, byte_view encoded) {
  const auto& connection = request.con;
  auto message = node::protocol::decode_to_replica(encoded);
  if (!message) {
    log_.write(
        event{severity::warning, "node_message_unreadable"}
            .with("address", muster::ice::remote_address(connection))
            .with("message", fmt::format("a node's message cannot be decoded ({}), so its connection is closed; if the "
                                         "node's version differs from this replica's, upgrade the older one",
                                         message.error().message)));
    return close(link);
  }
  trust::peer origin;
  if (const auto* hello = std::get_if<node::protocol::hello>(&*message)) {
    origin = peer_of(connection);
    auto trusted = check_certificate(connection, hello->facts.name);
    if (trusted) {
      trusted = check_caller(request, replica_.current()->view.state.tokens(), log_);
    } else {
      log_.write(event{severity::error, "node_certificate_refused"}
                     .with("node", hello->facts.name)
                     .with("address", origin.address)
                     .with("message", trusted.error().message));
    }
    if (!trusted) {
      send(link, node::protocol::refusal{trusted.error()});
      return close(link);
    }
  }
  replica_.nodes().handle_message(link, std::move(origin), *std::move(message));
}

result<void> node_listener::check_certificate(const Ice::ConnectionPtr& connection, const std::string& node) const {
  if (requires_roles_) return muster::ice::check_role(connection, muster::ice::peer_kind::node, node);
  if (!requires_certificate_name_) {
    // Reject a node that uses TLS without a certificate. Ice itself accepts such connections with
    // `IceSSL.VerifyPeer=1`.
    if (!verifies_peers_ || !muster::ice::is_anonymous(connection)) return {};
    return fail(errc::permission_denied, "node '{}' has sent no certificate; over TLS it needs IceSSL.CertFile", node);
  }
  const auto name = muster::ice::peer_common_name(connection);
  if (name == node) return {};
  return fail(errc::permission_denied, "IceGrid.Registry.RequireNodeCertCN requires a certificate for '{}', but {}",
              node, name ? fmt::format("the node's certificate is for '{}'", *name) : name.error().message);
}

}  // namespace muster::grid::ice
