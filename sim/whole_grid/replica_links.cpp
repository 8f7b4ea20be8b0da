#include "sim/whole_grid/replica_links.hpp"

#include <algorithm>
#include <set>

#include "muster/grid/replication/checks/foreign_replicas.hpp"

namespace muster::sim::whole_grid {

struct replica_links::search {
  grid::replication::describe question;
  std::map<node_index, grid::replication::address_origin> origins{};
  std::set<node_index> asked{};
};

void replica_links::open(grid::registry::replica_runtime& runtime) {
  runtime_ = &runtime;
  runtime.nodes().attach(*this);
  const auto accept = [this](network::caller kind, network::socket_pointer socket) {
    if (kind == network::caller::node) return add_node(std::move(socket));
    add_replica(std::move(socket));
  };
  network_.listen(machine_, network::listener{accept, std::bind_front(&replica_links::locate, this)});
}

void replica_links::close_all() {
  if (std::exchange(runtime_, nullptr) != nullptr) network_.listen(machine_, std::nullopt);
  sockets_.clear();
}

std::vector<std::string> replica_links::configured_locators() const {
  std::vector<std::string> out;
  if (locator_.size() > 1) std::ranges::transform(locator_, std::back_inserter(out), locator_address_of);
  return out;
}

network::replica_list replica_links::locate() const {
  const auto state = runtime_->current();
  if (!state->is_serving && !awaits_bootstrap_) return std::nullopt;
  std::vector<node_index> out;
  for (const auto& replica : state->replicas->replicas) out.push_back(machine_at(replica.published.client));
  return out;
}

void replica_links::enforce(const grid::trust::revocations& list) {
  revoked_ = list;
  for (const auto& [id, socket] : sockets_) socket->break_if_revoked(revoked_);
}

// --- Nodes ---

void replica_links::add_node(network::socket_pointer socket) {
  const grid::node::protocol::link_id link{++last_id_};
  socket->break_if_revoked(revoked_);
  socket->on_packet = [this, link,
                       origin = grid::trust::peer{.certificate = socket->peer_certificate()}](packet content) {
    auto& message = std::get<grid::node::protocol::to_replica>(content);
    if (run_.defect == sabotage::hides_missing_changes &&
        std::holds_alternative<grid::node::protocol::missing_changes>(message)) {
      return;
    }
    if (run_.defect == sabotage::hides_unreached &&
        std::holds_alternative<grid::node::protocol::unreached_replicas>(message)) {
      return;
    }
    runtime_->nodes().handle_message(link, origin, std::move(message));
  };
  socket->on_closed = [this, link] {
    close(link);
    runtime_->nodes().handle_closed(link);
  };
  sockets_[link.value()] = std::move(socket);
}

void replica_links::send(grid::node::protocol::link_id link, const grid::node::protocol::to_node& message) {
  const auto found = sockets_.find(link.value());
  if (found == sockets_.end()) return;
  auto sent = message;
  if (run_.defect == sabotage::hides_terms) {
    if (auto* welcome = std::get_if<grid::node::protocol::welcome>(&sent)) welcome->status.terms.clear();
    if (auto* status = std::get_if<grid::node::protocol::replica_status>(&sent)) status->terms.clear();
  }
  found->second->send(std::move(sent));
}

// --- Replicas ---

std::uint64_t replica_links::add_replica(network::socket_pointer socket) {
  const auto peer = ++last_id_;
  socket->break_if_revoked(revoked_);
  socket->on_packet = [this, peer,
                       origin = grid::trust::peer{.certificate = socket->peer_certificate()}](packet content) {
    receive(peer, origin, std::get<grid::replication::message>(std::move(content)));
  };
  socket->on_closed = [this, peer] {
    sockets_.erase(peer);
    runtime_->driver().post_peer_gone(grid::replication::peer_id{peer});
    // The connection may have ended long ago, so the question is asked once more on a new one.
    const auto unanswered = questions_.extract(peer);
    if (!unanswered) return;
    const auto& [round, machine] = unanswered.mapped();
    if (round->asked.insert(machine_names.size() + machine).second && round->asked.erase(machine) != 0) {
      ask_replica(round, machine);
    }
  };
  sockets_[peer] = std::move(socket);
  return peer;
}

void replica_links::send(grid::replication::outgoing message) {
  const auto found = sockets_.find(message.to.value());
  if (found != sockets_.end()) found->second->send(std::move(message.content));
}

void replica_links::receive(std::uint64_t peer, const grid::trust::peer& origin, grid::replication::message message) {
  if (const auto* sender = grid::replication::claimed_sender(message)) {
    runtime_->trust().handle_replica(origin, *sender);
  }
  const auto* answer = std::get_if<grid::replication::description>(&message);
  const bool is_awaited = answer != nullptr && answer->round == current_round_;
  if (const auto question = questions_.extract(is_awaited ? peer : 0)) {
    const auto& [round, machine] = question.mapped();
    const auto& way = round->origins[machine];
    const auto verdict = judge_answer(round->question.from, answer->from, way, /*keeps_role=*/!run_.is_plain);
    if (verdict == grid::replication::answer_verdict::foreign && !way.is_configured) {
      for (const auto& known : way.recorded) runtime_->driver().post_forget_address(known);
    }
    if (verdict == grid::replication::answer_verdict::invited) {
      send({grid::replication::peer_id{peer}, grid::replication::handshake_version,
            invitation(round->question, answer->from.name)});
    }
    if (verdict != grid::replication::answer_verdict::counts) return;
    runtime_->driver().post_message(grid::replication::peer_id{peer}, std::move(message));
    return runtime_->driver().post_search_event(round->question.round,
                                                grid::replication::contact{.peer = locator_address_of(machine)});
  }
  runtime_->driver().post_message(grid::replication::peer_id{peer}, std::move(message));
}

void replica_links::discover(grid::replication::search_request request) {
  if (runtime_ == nullptr) return;
  current_round_ = request.question.round;
  questions_.clear();
  const auto complete = strand_.guarded([this](std::uint64_t round) {
    runtime_->driver().post_search_event(round, grid::replication::search_events::complete{});
  });
  const search_pointer round{new search{std::move(request.question)}, [complete](const search* ended) {
                               complete(std::unique_ptr<const search>{ended}->question.round);
                             }};
  for (const auto& known : request.known_replicas) {
    if (known.report.empty()) continue;  // another grid has answered at its address
    const auto machine = machine_at(grid::registry::decode_replica_report(known.report).value().published.internal);
    round->origins[machine].recorded.push_back(known);
    ask_replica(round, machine);
    ask_locator(round, machine, /*is_configured=*/false);
  }
  for (const auto machine : locator_) ask_locator(round, machine, /*is_configured=*/true);
}

void replica_links::ask_locator(const search_pointer& round, node_index machine, bool is_configured) {
  network_.ask_locator(machine_, machine, strand_.guarded([=, this](const network::replica_list& listed) {
    if (listed && machine == machine_) {
      runtime_->driver().post_search_event(round->question.round,
                                           grid::replication::contact{.peer = locator_address_of(machine)});
    }
    for (const auto other : listed.value_or(std::vector<node_index>{})) {
      round->origins[other].is_configured |= is_configured;
      round->origins[other].is_listed |= is_configured && other == machine;
      ask_replica(round, other);
    }
  }));
}

void replica_links::ask_replica(const search_pointer& round, node_index machine) {
  if (machine == machine_ || round->question.round != current_round_ || !round->asked.insert(machine).second) return;
  auto& peer = called_[machine];
  if (!sockets_.contains(peer)) peer = add_replica(network_.connect(machine_, machine, network::caller::replica));
  questions_[peer] = {round, machine};
  sockets_.at(peer)->send(grid::replication::message{round->question});
}

}  // namespace muster::sim::whole_grid
