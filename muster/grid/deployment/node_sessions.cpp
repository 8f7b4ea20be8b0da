#include "muster/grid/deployment/node_sessions.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "muster/base/duration_text.hpp"
#include "muster/base/release.hpp"

namespace muster::grid::deployment {
namespace {

constexpr std::size_t facts_bytes_max = 16'384;

std::size_t bytes_of(const catalog::descriptor::node_facts& facts) {
  return facts.name.size() + facts.os.size() + facts.hostname.size() + facts.release.size() + facts.version.size() +
         facts.machine.size() + facts.data_directory.size();
}

bool asks_for_pong(const node::protocol::to_node& message) {
  if (const auto* request = std::get_if<node::protocol::request>(&message)) {
    return std::holds_alternative<node::protocol::ping_node>(request->content);
  }
  return std::holds_alternative<node::protocol::ping>(message);
}

}  // namespace

// --- Admission ---

void node_sessions::handle_hello(connecting_node node) {
  if (node_names_.contains(node.link)) {
    close_link(node.link, "the node broke the protocol by sending a second hello");
    return;
  }
  if (const auto known = incompatible_.find(node.name());
      known != incompatible_.end() && known->second.incarnation == node.hello.incarnation) {
    observer_.on_incompatible(node.name(), known->second.reason.message);
    send_refusal(node.link, known->second.reason);
    return;
  }
  if (auto allowed = check_hello(node.hello); !allowed) {
    refuse(node, std::move(allowed).error());
    return;
  }
  const auto name = node.name();
  const auto existing = sessions_.find(name);
  if (existing == sessions_.end()) {
    open_session(std::move(node));
  } else if (existing->second.node.hello.incarnation == node.hello.incarnation) {
    shared_.effects.links_to_close.push_back(existing->second.node.link);
    end_session(name, "the node has reconnected, so its old session is closed");
    open_session(std::move(node));
    if (const auto conflict = name_conflicts_.find(name); conflict != name_conflicts_.end()) {
      send(name, node::protocol::ping{shared_.replica.status.log_position});
      conflict->second.pongs_needed = 1;  // the ping above is the first of the new session
      conflict->second.deadline = shared_.now + shared_.settings.name_conflict_timeout;
    }
  } else if (name_conflicts_.contains(name)) {
    refuse(node, {errc::unavailable,
                  fmt::format(
                      "another process is also trying to connect as node '{}'; check that no two nodes have this name",
                      name)});
  } else {
    send(name, node::protocol::ping{shared_.replica.status.log_position});
    node_names_.emplace(node.link, name);
    name_conflicts_.emplace(name, name_conflict{std::move(node), existing->second.pongs_requested,
                                                shared_.now + shared_.settings.name_conflict_timeout});
  }
}

result<void> node_sessions::check_hello(const node::protocol::hello& hello) const {
  const auto& replica = shared_.settings.replica_name;
  if (hello.facts.name.empty() || bytes_of(hello.facts) > facts_bytes_max) {
    return fail(errc::invalid_argument,
                "the node was rejected, because its name is empty, or its name and machine details exceed {} bytes; "
                "check IceGrid.Node.Name",
                facts_bytes_max);
  }
  if (hello.newest_version < node::protocol::version_oldest) {
    return fail(old_peer_refusal(hello.facts.name, node::protocol::releases_before_oldest_version));
  }
  if (hello.oldest_version > node::protocol::version_newest) {
    return fail(
        errc::incompatible,
        "node '{}' needs version {} of the protocol, and replica '{}' speaks only up to {}; upgrade the replica",
        hello.facts.name, hello.oldest_version, replica, node::protocol::version_newest);
  }
  if (!shared_.replica.is_serving) return fail(errc::unavailable, "replica '{}' is starting or stopping", replica);
  if (sessions_.size() >= shared_.settings.nodes_max && !sessions_.contains(hello.facts.name)) {
    return fail(
        errc::limit_exceeded,
        "replica '{}' has reached its limit of {} nodes, and rejects this node; stop nodes that you no longer need",
        replica, sessions_.size());
  }
  return {};
}

void node_sessions::open_session(connecting_node node) {
  const auto name = node.name();
  if (sessions_.empty()) next_ping_ = shared_.now + ping_interval();
  node_names_[node.link] = name;
  const auto version = std::min(node.hello.newest_version, node::protocol::version_newest);
  shared_.send(node.link, node::protocol::welcome{version, shared_.settings.replica_name,
                                                  shared_.settings.session_timeout, shared_.replica.status});
  send_revocations(node);
  send_members(node);
  if (shared_.settings.logs_nodes) {
    shared_.log(event{severity::info, "node_up"}.with("node", name).with("address", node.origin.address));
  }
  const auto it = sessions_.emplace(name, session{.node = std::move(node), .last_heard = shared_.now}).first;
  observer_.on_opened(it->second.node);
}

void node_sessions::refuse(const connecting_node& node, error reason) {
  if (reason.code != errc::unavailable) {
    ++shared_.effects.nodes_refused;
    shared_.log(event{severity::warning, "node_refused"}
                    .with("node", node.name().substr(0, facts_bytes_max))
                    .with("address", node.origin.address)
                    .with("message", reason.message));
  }
  if (reason.code == errc::incompatible) {
    if (incompatible_.size() >= shared_.settings.nodes_max) incompatible_.clear();
    incompatible_[node.name()] = {node.hello.incarnation, reason};
    observer_.on_incompatible(node.name(), reason.message);
  }
  send_refusal(node.link, std::move(reason));
}

void node_sessions::send_refusal(node::protocol::link_id link, error reason) {
  shared_.send(link, node::protocol::refusal{std::move(reason)});
  shared_.effects.links_to_close.push_back(link);
}

// --- Liveness ---

std::optional<std::string> node_sessions::handle_traffic(node::protocol::link_id link) {
  const auto found = node_names_.find(link);
  auto* peer = found == node_names_.end() ? nullptr : &sessions_.at(found->second);
  if (peer == nullptr || peer->node.link != link) {
    close_link(link, "the node sent a message without an open session");
    return std::nullopt;
  }
  peer->last_heard = shared_.now;
  peer->missed_pings = 0;
  if (std::exchange(peer->is_silent, false)) {
    shared_.log(event{severity::info, "node_responsive"}.with("node", found->second));
    observer_.on_silence_changed(found->second, /*is_silent=*/false);
  }
  return found->second;
}

void node_sessions::handle_pong(const std::string& node) {
  auto& peer = sessions_.at(node);
  ++peer.pongs_received;
  const auto conflict = name_conflicts_.find(node);
  if (conflict == name_conflicts_.end() || peer.pongs_received < conflict->second.pongs_needed) return;
  refuse(conflict->second.duplicate,
         {errc::already_exists,
          fmt::format("node '{}' is already active, at {} on host '{}': stop it, or choose another IceGrid.Node.Name",
                      node, peer.node.origin.address, peer.node.hello.facts.hostname)});
  const auto& duplicate = conflict->second.duplicate;
  observer_.on_duplicate_refused(
      node,
      fmt::format("node '{}' runs on host '{}', so a second node with the same name on host '{}' ({}) was "
                  "refused; give the second node another name",
                  node, peer.node.hello.facts.hostname, duplicate.hello.facts.hostname, duplicate.origin.address));
  node_names_.erase(duplicate.link);
  name_conflicts_.erase(conflict);
}

void node_sessions::tick() {
  std::vector<node::protocol::link_id> timed_out;
  for (const auto& [name, conflict] : name_conflicts_) {
    if (shared_.now >= conflict.deadline) timed_out.push_back(sessions_.at(name).node.link);
  }
  for (const auto link : timed_out) {
    close_link(link, "the node does not answer, and a new process with the same name replaces it");
  }
  if (shared_.now >= next_ping_) ping_all();
}

// Only a node that has missed pings can count as silent or lose its session here. If elapsed time alone decided, all
// nodes would seem silent after a pause of this replica's own process.
void node_sessions::ping_all() {
  next_ping_ = shared_.now + ping_interval();
  const auto timeout = shared_.settings.session_timeout;
  std::vector<node::protocol::link_id> expired;
  for (auto& [name, peer] : sessions_) {
    if (timeout != duration::zero() && peer.missed_pings != 0 && shared_.now - peer.last_heard >= timeout) {
      expired.push_back(peer.node.link);
      continue;
    }
    if (peer.missed_pings >= shared_.settings.missed_pings_max && !std::exchange(peer.is_silent, true)) {
      shared_.log(event{severity::warning, "node_silent"}
                      .with("node", name)
                      .with("address", peer.node.origin.address)
                      .with("message",
                            "the node does not answer pings, so requests to it fail; check its process and network"));
      observer_.on_silence_changed(name, /*is_silent=*/true);
    }
    ++peer.missed_pings;
    send(name, node::protocol::ping{shared_.replica.status.log_position});
  }
  for (const auto link : expired) {
    close_link(
        link,
        fmt::format("the node was silent for {} (IceGrid.Registry.NodeSessionTimeout); check its process and network",
                    to_duration_text(timeout)));
  }
}

duration node_sessions::ping_interval() const noexcept {
  const auto& settings = shared_.settings;
  if (settings.session_timeout == duration::zero()) return settings.ping_interval;
  return std::min(settings.ping_interval, settings.session_timeout / 3);
}

instant node_sessions::next_deadline() const noexcept {
  auto next = sessions_.empty() ? instant_never : next_ping_;
  for (const auto& [name, conflict] : name_conflicts_) next = std::min(next, conflict.deadline);
  return next;
}

// --- Sending ---

void node_sessions::send(const std::string& node, node::protocol::to_node message) {
  auto& peer = sessions_.at(node);
  if (asks_for_pong(message)) ++peer.pongs_requested;
  shared_.send(peer.node.link, std::move(message));
}

void node_sessions::broadcast_status() {
  for (const auto& [name, peer] : sessions_) send(name, shared_.replica.status);
}

void node_sessions::broadcast_members() {
  for (const auto& [name, peer] : sessions_) send_members(peer.node);
}

void node_sessions::send_members(const connecting_node& node) {
  if (shared_.replica.members.empty()) return;
  shared_.send(node.link, node::protocol::member_list{shared_.replica.members});
}

void node_sessions::broadcast_revocations() {
  for (const auto& [name, peer] : sessions_) send_revocations(peer.node);
}

void node_sessions::send_revocations(const connecting_node& node) {
  if (!shared_.revoked) return;
  shared_.send(node.link, node::protocol::revocation_list{*shared_.revoked});
}

const catalog::descriptor::node_facts& node_sessions::facts_of(const std::string& node) const {
  return sessions_.at(node).node.hello.facts;
}

// --- Ending sessions ---

void node_sessions::handle_closed(node::protocol::link_id link) {
  forget_link(link, "the node's connection has closed");
}

void node_sessions::close_link(node::protocol::link_id link, std::string_view reason) {
  shared_.effects.links_to_close.push_back(link);
  forget_link(link, reason);
}

void node_sessions::expel(const std::string& node, const error& reason) {
  const auto& refused = sessions_.at(node).node;
  refuse(refused, reason);
  forget_link(refused.link, "the node was refused");
}

void node_sessions::close_all(std::string_view reason) {
  while (!name_conflicts_.empty()) close_link(name_conflicts_.begin()->second.duplicate.link, reason);
  while (!sessions_.empty()) close_link(sessions_.begin()->second.node.link, reason);
}

void node_sessions::forget_link(node::protocol::link_id link, std::string_view reason) {
  const auto entry = node_names_.extract(link);
  if (entry.empty()) return;
  const auto& name = entry.mapped();
  const auto conflict = name_conflicts_.extract(name);
  if (sessions_.at(name).node.link != link) return;  // the link belonged to a second process that claimed the name
  end_session(name, reason);
  if (!conflict.empty()) open_session(std::move(conflict.mapped().duplicate));
}

void node_sessions::end_session(const std::string& node, std::string_view reason) {
  const auto entry = sessions_.extract(node);
  node_names_.erase(entry.mapped().node.link);
  ++shared_.effects.sessions_ended;
  if (const bool was_silent = entry.mapped().is_silent; was_silent || shared_.settings.logs_nodes) {
    shared_.log(
        event{was_silent ? severity::warning : severity::info, "node_down"}.with("node", node).with("message", reason));
  }
  observer_.on_ended(node);
}

}  // namespace muster::grid::deployment
