#pragma once

#include <functional>
#include <memory>
#include <vector>

#include <Ice/Plugin.h>

#include "muster/grid/ice/peers/peer_request.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::ice {

/// Connects replicas, nodes, agents and commands to their peers, trying a peer's addresses concurrently. Ice itself
/// tries addresses one after another, so that one dead address uses up the whole timeout. See
/// docs/internals/adr/0056-one-connector-reaches-all-peers.md.
///
/// To reach one peer, call `connect`. To reach every peer behind a list of names, call `resolve`, and then `ask` for
/// each address.
///
/// Any thread may call the functions, and none of them blocks. Each handler runs once, on the connector's thread, and
/// must neither block nor throw. The connector is a plug-in of its communicator, so no handler runs after the
/// communicator has been destroyed.
class peer_connector final : public Ice::Plugin {
 public:
  /// Returns the communicator's connector, which the first call creates. Do not call this from one of the connector's
  /// callbacks.
  [[nodiscard]] static std::shared_ptr<peer_connector> of(const Ice::CommunicatorPtr& communicator);

  explicit peer_connector(const Ice::CommunicatorPtr& communicator);
  ~peer_connector() override;

  /// Connects to the proxy's addresses concurrently. If the request has a `question` (a call that identifies the peer),
  /// the proxy denotes one specific peer: the address that worked last is tried first, and an address at which another
  /// peer answers counts as failed. Without a `question`, any peer is accepted.
  void connect(peer_request request, std::function<void(const peer_outcome&)> done);
  /// Resolves the endpoint's host name, and passes the addresses to `done`; see `endpoint_resolver`.
  void resolve(Ice::EndpointPtr endpoint, duration timeout, std::function<void(const std::vector<peer_address>&)> done,
               slow_lookup_handler on_slow = {});
  /// Makes connections to `published_host` go to the `listening` address of this process instead, if the ports match.
  /// A machine behind NAT often cannot reach its own public address.
  void add_shortcut(std::string published_host, peer_address listening);
  /// Connects to `address`, ignoring the endpoints of `request.proxy`, and then identifies the peer by calling
  /// `request.question`.
  void ask(peer_address address, peer_request request, std::function<void(const attempt_outcome&)> done);
  /// Whether TLS must check the host name from which the address was resolved. If so, only this connector can connect
  /// to the numeric address. Call this only from one of the connector's callbacks.
  [[nodiscard]] bool must_check_name_of(const peer_address& address) const;

  void initialize() override {}
  void destroy() override;

 private:
  struct parts;

  const std::shared_ptr<os::strand> strand_;
  std::unique_ptr<parts> parts_;
};

/// A blocking form of `peer_connector::connect`, for command-line tools. Returns the proxy bound to a connection, with
/// the request's timeout for its invocations. Throws the most informative of the attempts' Ice exceptions.
[[nodiscard]] std::shared_ptr<Ice::ObjectPrx> connect_or_throw(peer_request request);

}  // namespace muster::grid::ice
