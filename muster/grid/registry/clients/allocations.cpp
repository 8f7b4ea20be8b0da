#include "muster/grid/registry/clients/allocations.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/registry/clients/allocatables.hpp"

namespace muster::grid::registry {
namespace {

constexpr const char* not_master_message =
    "this replica is not the master any more: create a session at the new master";

/// Whether this replica is working as the master now. A master that does not serve yet, or has stepped down, has the
/// role `master` but an empty `master_name`.
bool is_acting_master(const published_state& state) {
  return state.role == replication::role::master && !state.master_name.empty();
}

}  // namespace

// --- Calls from any thread ---

void allocations::allocate(session::session_id caller, session::allocation_target target, duration timeout,
                           allocate_done done) {
  auto shared_done = std::make_shared<allocate_done>(std::move(done));
  auto posted = ports_.strand.try_post([this, caller, target = std::move(target), timeout, shared_done] {
    if (const auto checked = check_session_and_refresh(caller); !checked) return (*shared_done)(fail(checked.error()));
    const auto deadline = timeout < duration::zero() ? instant_never : ports_.strand.now() + timeout;
    requests_.emplace(table_.handle_request(caller, target, deadline), std::move(*shared_done));
    perform_effects();
  });
  if (!posted) (*shared_done)(fail(std::move(posted).error()));
}

void allocations::release(session::session_id holder, Ice::Identity id, release_done done) {
  auto shared_done = std::make_shared<release_done>(std::move(done));
  const auto posted = ports_.strand.try_post(
      [this, holder, id = std::move(id), shared_done] { release_now(holder, id, *shared_done); });
  if (!posted) (*shared_done)(posted);
}

void allocations::stop() {
  ports_.strand.post([this] { end_all_sessions("the registry is shutting down"); });
}

// --- Sessions ---

void allocations::handle_created(session::session_id id, std::string user, change_handler on_change) {
  clients_.emplace(id, client{std::move(user), std::move(on_change)});
}

void allocations::handle_ended(session::session_id id) {
  if (clients_.erase(id) == 0) return;
  table_.handle_ended(id);
  const auto pending = std::make_shared<pending_effects>();
  std::erase_if(pending_ends_, [](const auto& entry) { return entry.second.expired(); });
  pending_ends_.emplace(id, pending);
  perform_effects(pending);
}

void allocations::await_end(session::session_id id, const std::function<void()>& done) {
  const bool is_posted = ports_.strand.post([this, id, done] {
    const auto found = pending_ends_.find(id);
    const auto pending = found != pending_ends_.end() ? found->second.lock() : nullptr;
    pending ? pending->waiters.push_back(done) : done();
  });
  if (!is_posted) done();
}

void allocations::await_change(lineage::serial serial, std::function<void()> done) {
  const auto found = std::ranges::find_if(
      pending_changes_, [&](const pending_change& change) { return change.after < serial && serial <= change.up_to; });
  const auto pending = found != pending_changes_.end() ? found->effects.lock() : nullptr;
  pending ? pending->waiters.push_back(std::move(done)) : done();
}

result<void> allocations::check_session_and_refresh(session::session_id id) {
  if (!is_acting_master(*ports_.current())) return fail(error{errc::not_master, not_master_message});
  if (!clients_.contains(id)) return fail(errc::unavailable, "session destroyed");
  refresh_table();
  return {};
}

session::filter_entries allocations::allowed_entries_of(session::session_id holder) const {
  session::filter_entries entries;
  std::set<std::string> owned_servers;
  for (const auto& id : table_.objects_of(holder)) {
    entries.insert({session::filter_kind::identity, id.name, id.category});
    if (const auto& server = table_.server_of(id); table_.owner_of(server) == holder) owned_servers.insert(server);
  }
  for (const auto& server : owned_servers) entries.merge(filter_entries_of(offered_state_->view.state, server));
  return entries;
}

void allocations::end_all_sessions(const std::string& reason) {
  table_.fail_all_requests({errc::unavailable, reason});
  perform_effects();
  for (const auto& [id, entry] : clients_) ports_.sessions.destroy(id, [](const result<void>&) {});
}

// --- The table ---

void allocations::turn() {
  if (clients_.empty()) {
    // The next session can use the table for as long as its offer stays the same. No session needs a new offer now.
    if (offered_state_ && !have_same_offer(offered_state_->view, ports_.current()->view)) offered_state_.reset();
    if (offered_state_) offered_state_ = ports_.current();
    return;
  }
  if (!is_acting_master(*ports_.current())) return end_all_sessions(not_master_message);
  if (offered_state_) refresh_table();
}

void allocations::refresh_table() {
  const auto previous = std::exchange(offered_state_, ports_.current());
  if (!previous || !have_same_offer(previous->view, offered_state_->view)) {
    table_.handle_offer(offer_of(offered_state_->view));
  }
  if (!previous || previous->view.state.applications().is_same_as(offered_state_->view.state.applications())) {
    return perform_effects();
  }
  const auto pending = std::make_shared<pending_effects>();
  std::erase_if(pending_changes_, [](const pending_change& change) { return change.effects.expired(); });
  pending_changes_.push_back({previous->serial, offered_state_->serial, pending});
  perform_effects(pending);
  // The applications have changed, so the adapters of an allocated server may have changed too. `table_` does not
  // track adapters and cannot say which sessions are affected, so notify every session.
  for (const auto& [id, entry] : clients_) {
    if (entry.on_change) entry.on_change(pending);
  }
}

void allocations::perform_effects(const std::shared_ptr<pending_effects>& pending) {
  const auto effects = table_.poll_effects(ports_.strand.now());
  ports_.metrics.allocated_objects.set_count(table_.held_count());
  ports_.metrics.allocations_waiting.set_count(table_.waiting_count());
  for (const auto& [server, owner] : effects.owner_changes) {
    // Stop a released server explicitly. The node would stop it anyway when it learns that the owner has changed, but
    // only the reply to `stop_server` shows when the server has stopped. That command must come before the next owner's
    // start.
    const bool was_owned = owned_servers_.erase(server) != 0;
    const auto* entry = was_owned && pending ? find_session_server(offered_state_->view.state, server) : nullptr;
    if (entry != nullptr) {
      ports_.nodes.send(entry->node, node::protocol::stop_server{server}, [pending](const auto&) {});
    }
    if (owner) owned_servers_.insert(server);
    ports_.nodes.set_owner(server, owner
                                       ? catalog::descriptor::server_owner{clients_.at(*owner).user, ++last_allocation_}
                                       : catalog::descriptor::server_owner{});
  }
  for (const auto id : effects.changed_sessions) {
    const auto found = clients_.find(id);
    if (found != clients_.end() && found->second.on_change) found->second.on_change(/*effects=*/nullptr);
  }
  for (const auto& [ticket, caller, outcome] : effects.answers) {
    auto done = std::move(requests_.at(ticket));
    requests_.erase(ticket);
    if (outcome) {
      start_server(caller, *outcome, std::move(done));
    } else {
      done(fail(outcome.error()));
    }
  }
}

bytes allocations::proxy_of(const Ice::Identity& id) const {
  const auto proxy = offered_state_->view.state.find_allocatable(catalog::view_of(id))->proxy();
  return {proxy.begin(), proxy.end()};
}

// --- Servers with session activation ---

// A server's *owner* is the session that has allocated it. A node stops a server when it learns that the owner has
// changed. The node learns this before it gets the `start_server` command, because both messages use the same link.
// So after the node's answer, no locate request finds the process of the previous owner.
void allocations::start_server(session::session_id caller, const Ice::Identity& id, allocate_done done) {
  const auto* server = find_session_server(offered_state_->view.state, table_.server_of(id));
  if (server == nullptr) return done(proxy_of(id));
  if (const auto state = ports_.current(); state->is_migrating && state->nodes.nodes.find(server->node) == nullptr) {
    ports_.strand.post([this, caller, id] { release_now(caller, id, [](const result<void>&) {}); });
    return done(fail(errc::unavailable,
                     "server '{}' cannot start for a session until node '{}' has been migrated from IceGrid",
                     server->id, server->node));
  }
  ports_.nodes.send(server->node, node::protocol::start_server{server->id},
                    [this, caller, id, done = std::move(done)](const deployment::request_outcome& outcome) {
                      done(finish_start(caller, id, outcome));
                    });
}

// A failed start does not fail the allocation, because each locate request tries to start the server again. But the
// allocation does fail if the node did not answer and the process of the previous owner may still run.
result<bytes> allocations::finish_start(session::session_id caller, const Ice::Identity& id,
                                        const deployment::request_outcome& outcome) {
  if (!table_.objects_of(caller).contains(id)) {
    return fail(errc::unavailable,
                "the allocation ended while its server was starting, because the object was released or removed, or "
                "the session ended");
  }
  if (outcome || outcome.error().origin == deployment::failure_origin::node) return proxy_of(id);
  const auto state = ports_.current();
  const auto* server = state->nodes.servers.find(table_.server_of(id));
  if (server == nullptr || server->status.pid == 0) return proxy_of(id);
  ports_.strand.post([this, caller, id] { release_now(caller, id, [](const result<void>&) {}); });
  return fail(errc::unavailable,
              "the allocation was cancelled, because server '{}' may still run for another session: {}", server->id(),
              outcome.error().cause.message);
}

void allocations::release_now(session::session_id holder, const Ice::Identity& id, const release_done& done) {
  if (const auto checked = check_session_and_refresh(holder); !checked) return done(checked);
  if (const auto released = table_.handle_release(holder, id); !released) return done(released);
  const auto pending = std::make_shared<pending_effects>();
  pending->waiters.emplace_back([done] { done({}); });
  perform_effects(pending);
}

}  // namespace muster::grid::registry
