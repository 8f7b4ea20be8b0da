#include "muster/grid/deployment/node_requests.hpp"

#include <iterator>

namespace muster::grid::deployment {
namespace {

using locator::node_presence;

// How long a start or stop may take if the node has not reported the server's own timeouts yet. It equals the default
// of IceGrid.Node.WaitTime.
constexpr duration default_server_timeout = std::chrono::seconds{60};

// The id of the server that the command starts or stops. Null for other commands.
const std::string* server_to_wait_for(const node::protocol::command& command) {
  if (const auto* activate = std::get_if<node::protocol::activate_adapter>(&command)) return &activate->server;
  if (const auto* start = std::get_if<node::protocol::start_server>(&command)) return &start->server;
  if (const auto* stop = std::get_if<node::protocol::stop_server>(&command)) return &stop->server;
  return nullptr;
}

// Whether the command registers a running server's adapter or process. After a pause of this replica or of the network,
// a server may register before its node has reconnected. A refusal would make the server exit. So a registration waits
// up to `silence_timeout` for the node, even if the node has no session.
bool is_registration(const node::protocol::command& command) {
  if (const auto* adapter = std::get_if<node::protocol::register_adapter>(&command)) return !adapter->proxy.is_null();
  return std::holds_alternative<node::protocol::register_process>(command);
}

// Whether the command is part of a rolling update. The node decides how long such a command takes, and it is safe to
// retry.
bool is_step_of_update(const node::protocol::command& command) {
  return std::holds_alternative<node::protocol::withdraw_server>(command) ||
         std::holds_alternative<node::protocol::await_server_ready>(command);
}

error error_for_sent_request(const std::string& node, std::optional<node_presence> presence) {
  const char* reason = "lost its session before it answered";
  if (presence == node_presence::silent) reason = "does not answer";
  if (presence == node_presence::responsive) reason = "did not finish the request in time";
  return {errc::outcome_unknown, fmt::format("node '{}' {}", node, reason)};
}

error error_for_unsent_request(const std::string& node, std::optional<node_presence> presence, bool is_migrating) {
  const char* reason = presence == node_presence::silent ? "does not answer" : "is not active";
  if (is_migrating && presence != node_presence::silent) {
    reason =
        "has not moved from IceGrid, or is down; to manage a node that is still in IceGrid, use icegridadmin with "
        "IceGrid's locator";
  }
  return {errc::unavailable, fmt::format("node '{}' {}", node, reason)};
}

}  // namespace

void node_requests::start(requester owner, const std::string& node, node::protocol::command command) {
  const auto& settings = shared_.settings;
  if (const auto found = pending_.find(node);
      found != pending_.end() && found->second.size() >= settings.requests_max) {
    finish(std::move(owner), failure_origin::replica,
           {errc::limit_exceeded,
            fmt::format("{} requests are already waiting for node '{}', which is the limit; try again later",
                        settings.requests_max, node)});
    return;
  }
  const bool is_awaited = grid_.presence_of(node) == node_presence::awaited;
  pending_request entry{.owner = std::move(owner),
                        .request = {++last_id_, std::move(command)},
                        .deadline = shared_.now + (is_awaited ? settings.arrival_timeout : settings.silence_timeout)};
  if (advance(node, entry)) pending_[node].emplace(last_id_, std::move(entry));
}

void node_requests::handle_reply(const std::string& node, const node::protocol::reply& reply) {
  const auto requests = pending_.find(node);
  if (requests == pending_.end()) return;
  const auto found = requests->second.find(reply.request);
  if (found == requests->second.end() || !found->second.is_sent) return;
  if (reply.failure) {
    finish(std::move(found->second.owner), failure_origin::node, *reply.failure);
  } else {
    finished_.emplace_back(std::move(found->second.owner), request_outcome{reply.content});
  }
  requests->second.erase(found);
}

void node_requests::handle_presence_changed(const std::string& node) {
  if (const auto found = pending_.find(node); found != pending_.end()) advance_all(node, found->second);
}

void node_requests::tick() {
  for (auto& [node, requests] : pending_) advance_all(node, requests);
  std::erase_if(pending_, [](const auto& entry) { return entry.second.empty(); });
}

void node_requests::fail_all(const request_failure& failure) {
  for (auto& [node, requests] : std::exchange(pending_, {})) {
    for (auto& [id, entry] : requests) finish(std::move(entry.owner), failure.origin, failure.cause);
  }
}

void node_requests::advance_all(const std::string& node, queue& requests) {
  for (auto it = requests.begin(); it != requests.end();) {
    it = advance(node, it->second) ? std::next(it) : requests.erase(it);
  }
}

bool node_requests::advance(const std::string& node, pending_request& entry) {
  const auto presence = grid_.presence_of(node);
  const bool is_responsive = presence == node_presence::responsive;
  // A node forgets its requests when it is reloaded, so resend those that are safe to retry.
  if (const auto& command = entry.request.content; entry.is_sent && presence == node_presence::awaited) {
    entry.is_sent = !is_registration(command) && !is_step_of_update(command) &&
                    !std::holds_alternative<node::protocol::check_start>(command) &&
                    !std::holds_alternative<node::protocol::activate_adapter>(command);
  }
  if (is_responsive && !entry.is_sent) {
    entry.is_sent = true;
    entry.deadline = shared_.now + timeout_for(entry.request.content);
    sessions_.send(node, entry.request);
  }
  // A sent request can succeed only while its node responds. An unsent one may wait if the node is connected or
  // expected soon (`presence` is set), or if it is a registration.
  const bool may_succeed = entry.is_sent ? is_responsive : presence || is_registration(entry.request.content);
  if (may_succeed && shared_.now < entry.deadline) return true;
  finish(std::move(entry.owner), failure_origin::unreachable,
         entry.is_sent ? error_for_sent_request(node, presence)
                       : error_for_unsent_request(node, presence, shared_.settings.is_migrating));
  return false;
}

// The timeout for starting or stopping a server includes both the server's activation and deactivation timeouts,
// because a start may have to wait for a stop, and a stop for a start.
duration node_requests::timeout_for(const node::protocol::command& command) const {
  const auto base_timeout = shared_.settings.request_timeout;
  if (is_step_of_update(command)) return base_timeout + std::chrono::hours{24};
  if (const auto* inspect = std::get_if<node::protocol::inspect>(&command);
      inspect != nullptr && std::holds_alternative<node::protocol::facet_call>(inspect->content)) {
    return base_timeout + node::protocol::facet_call_timeout;
  }
  const auto* id = server_to_wait_for(command);
  if (id == nullptr) return base_timeout;
  const auto* server = grid_.current().servers.find(*id);
  if (server == nullptr) return base_timeout + default_server_timeout;
  return base_timeout + server->status.activation_timeout + server->status.deactivation_timeout;
}

void node_requests::finish(requester owner, failure_origin origin, error cause) {
  finished_.emplace_back(std::move(owner), std::unexpected{request_failure{origin, std::move(cause)}});
}

}  // namespace muster::grid::deployment
