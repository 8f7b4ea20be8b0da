#include "muster/grid/ice/trust/local_peers.hpp"

#include <cstdint>
#include <cstdlib>
#include <optional>
#include <set>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/mutex.hpp"
#include "muster/config/ip_network.hpp"
#include "muster/grid/daemon/http/bearer_token.hpp"
#include "muster/grid/node/processes/account.hpp"
#include "muster/grid/node/processes/listening_process.hpp"
#include "muster/ice/base/remote_address.hpp"

namespace muster::grid::ice {
namespace {

checked_mutex administrators_mutex;
/// The users who have shown an administrator's token to this process. A server agent's replica learns them, and its
/// node needs them too, although the two share no communicator.
std::set<uid_t> administrators MUSTER_GUARDED_BY(administrators_mutex);

struct local_peer {
  std::optional<uid_t> user{};  ///< unknown if the peer is on another machine, has closed its socket, or uses TLS
  bool is_callee{false};

  [[nodiscard]] bool is_trusted() const { return user == uid_t{0} || user == node::processes::own_user_id(); }
};

local_peer local_peer_of(const Ice::ConnectionPtr& connection) try {
  const auto tcp = std::dynamic_pointer_cast<Ice::TCPConnectionInfo>(connection->getInfo());
  const auto remote = config::parse_ip_address(tcp ? tcp->remoteAddress : "");
  const auto local = config::parse_ip_address(tcp ? tcp->localAddress : "");
  if (!remote || !local) return {};
  return {node::processes::owner_of({remote->octets, static_cast<std::uint16_t>(tcp->remotePort),
                                     static_cast<std::uint16_t>(tcp->localPort), local->octets}),
          !tcp->incoming};
} catch (const Ice::LocalException&) {
  return {};  // The connection is closed.
}

std::string own_token() {
  const char* token = std::getenv("MUSTER_TOKEN");  // NOLINT(concurrency-mt-unsafe): nothing changes the environment
  return token != nullptr ? token : "";
}

std::string owner_text(const local_peer& peer) {
  return peer.user ? fmt::format("belongs to the user {}", *peer.user) : "has no known owner on this machine";
}

}  // namespace

bool requires_own_user(const Ice::Communicator& communicator) {
  return communicator.getProperties()->getPropertyAsInt("Muster.Peers.RequireOwnUser") > 0;
}

bool is_from_other_user(const Ice::Current& request) {
  return request.con && requires_own_user(*request.adapter->getCommunicator()) &&
         !local_peer_of(request.con).is_trusted();
}

result<void> check_caller(const Ice::Current& request, const catalog::token_map& tokens, event_log& log) {
  if (!requires_own_user(*request.adapter->getCommunicator())) return {};
  const auto peer = local_peer_of(request.con);
  if (peer.is_callee || peer.is_trusted()) return {};
  const auto shown = request.ctx.find("token");
  const auto* token = shown != request.ctx.end() ? tokens.get(daemon::hash_of_token(shown->second)) : nullptr;
  if (token != nullptr && token->content.right == "admin") {
    const mutex_guard lock{administrators_mutex};
    if (peer.user) administrators.insert(*peer.user);
    return {};
  }
  const auto reason = fmt::format(
      "without TLS, a replica or node must run as root or as the server's user, or have an administrator's token in "
      "MUSTER_TOKEN, but this one's socket {}",
      owner_text(peer));
  log.write(event{severity::error, "local_peer_refused"}
                .with("address", muster::ice::remote_address(request.con))
                .with("message", reason));
  return fail(error{errc::permission_denied, reason});
}

result<void> check_callee(const Ice::Communicator& communicator, const Ice::ConnectionPtr& connection) {
  if (!requires_own_user(communicator)) return {};
  const auto peer = local_peer_of(connection);
  const bool has_joined = communicator.getProperties()->getProperty("Muster.Registry.FirstRole") == "slave";
  if (peer.is_trusted() || (has_joined && !own_token().empty())) return {};
  const mutex_guard lock{administrators_mutex};
  if (peer.user && administrators.contains(*peer.user)) return {};
  return fail(errc::permission_denied,
              "the socket at {} {}, so it is not trusted as a replica; to join another user's grid without TLS, set "
              "MUSTER_TOKEN to the token of one of its administrators",
              muster::ice::remote_address(connection), owner_text(peer));
}

Ice::Context credentials_for(const Ice::ConnectionPtr& connection) {
  if (node::processes::own_user_id() == 0 || own_token().empty()) return {};
  const auto peer = local_peer_of(connection);
  return peer.is_callee && peer.user && peer.user != node::processes::own_user_id()
             ? Ice::Context{{"token", own_token()}}
             : Ice::Context{};
}

}  // namespace muster::grid::ice
