#pragma once

#include <cstdint>
#include <exception>
#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <Ice/Connection.h>

#include "muster/base/instant.hpp"
#include "muster/grid/ice/peers/peer_address.hpp"

/// The arguments and results of `peer_connector`.
namespace muster::grid::ice {

/// A peer that has answered.
struct peer_contact {
  peer_address address;
  Ice::ConnectionPtr connection;          ///< null if the object is in this process
  std::shared_ptr<Ice::ObjectPrx> proxy;  ///< the request's proxy, bound to that connection
  /// The result of `peer_request::question`: a proxy with the endpoints that the peer publishes. It may be null.
  std::shared_ptr<Ice::ObjectPrx> answer{};
};

using proxy_handler = std::function<void(const std::shared_ptr<Ice::ObjectPrx>&)>;
using exception_handler = std::function<void(const std::exception_ptr&)>;
/// Gets a host name whose first lookup is slow, so that no address is known for it yet.
using slow_lookup_handler = std::function<void(const std::string&)>;
/// A remote call that identifies the peer at the other end of a connection. Its result is a proxy with the endpoints
/// that the peer publishes.
using identity_query = std::function<void(const peer_contact&, const proxy_handler&, const exception_handler&)>;

/// Two `identity_query` functions, which request a replica's internal endpoints and its client endpoints. Each needs a
/// connection to an endpoint of the same kind.
void ask_for_internal_endpoints(const peer_contact& peer, const proxy_handler& done, const exception_handler& failed);
void ask_for_client_endpoints(const peer_contact& peer, const proxy_handler& done, const exception_handler& failed);
/// Returns an `identity_query` that asks a locator for the internal endpoints of the locator's own replica.
[[nodiscard]] identity_query ask_for_replica_of(std::string instance_name);

struct failed_attempt {
  /// A cause of the failure that the exception does not show.
  enum class finding : std::uint8_t { none, other_peer, closed_after_handshake };

  peer_address address;
  std::exception_ptr cause;  ///< an Ice exception
  finding found{finding::none};

  /// Whether a process listens at the address, but the TLS handshake with it has failed.
  [[nodiscard]] bool is_rejection() const;
  /// The cause in one line. It omits details that vary between attempts.
  [[nodiscard]] std::string reason() const;
};

/// Returns the failure to report if `address` gives no answer: a DNS error if its name is unresolved, and otherwise a
/// timeout.
[[nodiscard]] failed_attempt silence_at(const peer_address& address);

struct unreached_peer {
  /// Never empty. The most informative failure comes first: TLS rejections, then other errors such as a refused
  /// connection, then timeouts. This machine's own addresses come last.
  std::vector<failed_attempt> attempts;
  /// True if the peer's host refused the connection, which shortened the wait for its other addresses.
  bool is_down{false};

  /// Lists each address and why it failed, in one line.
  [[nodiscard]] std::string text() const;
};

struct peer_request {
  /// The proxy's settings apply to each attempt, such as its connection id, its timeout and its preference for TLS.
  std::shared_ptr<Ice::ObjectPrx> proxy;
  duration timeout{};
  identity_query question{};
  /// Set this if no other request uses the proxy's connection id. The connector then closes the connections that it
  /// does not return. Otherwise Ice closes them when they are idle.
  bool is_exclusive{false};
  /// If true, the peer counts as down once it refuses a connection at any endpoint that has another machine's IP
  /// address. Set this if the caller has an alternative to this peer.
  bool fails_fast{false};
  /// Called immediately for a TLS rejection, while the attempts at other addresses continue. A rejection at one of this
  /// machine's own addresses is reported only if the peer has no address elsewhere.
  std::function<void(const failed_attempt&)> on_rejection{};
  slow_lookup_handler on_slow_lookup{};
};

using attempt_outcome = std::expected<peer_contact, failed_attempt>;
using peer_outcome = std::expected<peer_contact, unreached_peer>;

/// Whether the exception has one of these types, or is derived from one.
template <typename... Exceptions>
[[nodiscard]] bool is_one_of(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& caught) {
    return (... || (dynamic_cast<const Exceptions*>(&caught) != nullptr));
  }
}

}  // namespace muster::grid::ice
