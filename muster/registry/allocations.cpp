#include "muster/registry/allocations.hpp"

#include <utility>

#include "muster/registry/allocatables.hpp"

namespace muster::registry {
namespace {

constexpr const char* master_replaced = "this replica is not the master any more: create a session at the new master";

bool is_acting_master(const published_state& state) {
  return state.role == replication::role::master && !state.master_name.empty();
}

}  // namespace

// --- Calls from any thread ---

void allocations::allocate(session::session_id asker, session::allocation_target target, duration timeout,
                           allocate_done done) {
  auto shared = std::make_shared<allocate_done>(std::move(done));
  auto posted = ports_.strand.try_post([this, asker, target = std::move(target), timeout, shared] {
    if (const auto admitted = admit(asker); !admitted) return (*shared)(fail(admitted.error()));
    const auto deadline = timeout < duration::zero() ? instant_never : ports_.strand.now() + timeout;
    requests_.emplace(table_.handle_request(asker, target, deadline), std::move(*shared));
    perform_effects();
  });
  if (!posted) (*shared)(fail(std::move(posted).error()));
}

void allocations::release(session::session_id holder, Ice::Identity id, release_done done) {
  auto shared = std::make_shared<release_done>(std::move(done));
  const auto posted =
      ports_.strand.try_post([this, holder, id = std::move(id), shared] { release_now(holder, id, *shared); });
  if (!posted) (*shared)(posted);
}

void allocations::stop() {
  ports_.strand.post([this] { close("the registry is shutting down"); });
}

// --- Sessions ---

void allocations::handle_created(session::session_id id, std::string user, std::function<void()> on_change) {
  clients_.emplace(id, client{std::move(user), std::move(on_change)});
}

void allocations::handle_ended(session::session_id id) {
  if (clients_.erase(id) == 0) return;
  table_.handle_ended(id);
  perform_effects();
  if (clients_.empty()) offered_.reset();
}

result<void> allocations::admit(session::session_id id) {
  if (!is_acting_master(*ports_.states.current())) return fail(error{errc::not_master, master_replaced});
  if (!clients_.contains(id)) return fail(errc::unavailable, "session destroyed");
  refresh();
  return {};
}

session::filter_entries allocations::allowed_entries_of(session::session_id holder) const {
  session::filter_entries entries;
  std::set<std::string> owned;
  for (const auto& id : table_.objects_of(holder)) {
    entries.insert({session::filter_kind::identity, id.name, id.category});
    if (const auto& server = table_.server_of(id); table_.owner_of(server) == holder) owned.insert(server);
  }
  for (const auto& server : owned) entries.merge(filter_entries_of(offered_->view.state, server));
  return entries;
}

void allocations::close(const std::string& reason) {
  table_.fail_all_requests({errc::unavailable, reason});
  perform_effects();
  for (const auto& [id, known] : clients_) ports_.sessions.destroy(id, [](const result<void>&) {});
}

// --- The table ---

void allocations::turn() {
  if (clients_.empty()) return;
  if (!is_acting_master(*ports_.states.current())) return close(master_replaced);
  if (offered_) refresh();
}

void allocations::refresh() {
  const auto former = std::exchange(offered_, ports_.states.current());
  if (!former || !have_same_offer(former->view, offered_->view)) table_.handle_offer(offer_of(offered_->view));
  perform_effects();
  if (!former || former->view.state.applications().is_same_as(offered_->view.state.applications())) return;
  // The applications have changed, so an allocated server may have other adapters. The table does not track adapters
  // and cannot report that, so notify every session.
  for (const auto& [id, known] : clients_) {
    if (known.on_change) known.on_change();
  }
}

void allocations::perform_effects() {
  const auto effects = table_.poll_effects(ports_.strand.now());
  ports_.metrics.allocated_objects.set_count(table_.held_count());
  ports_.metrics.allocations_waiting.set_count(table_.waiting_count());
  for (const auto& [server, owner] : effects.owner_changes) {
    ports_.nodes.set_owner(server, owner ? descriptor::server_owner{clients_.at(*owner).user, ++last_number_}
                                         : descriptor::server_owner{});
  }
  for (const auto id : effects.changed_sessions) {
    const auto known = clients_.find(id);
    if (known != clients_.end() && known->second.on_change) known->second.on_change();
  }
  for (const auto& [ticket, asker, outcome] : effects.answers) {
    auto done = std::move(requests_.at(ticket));
    requests_.erase(ticket);
    if (outcome) {
      start_server(asker, *outcome, std::move(done));
    } else {
      done(fail(outcome.error()));
    }
  }
}

bytes allocations::proxy_of(const Ice::Identity& id) const {
  const auto proxy = offered_->view.state.find_allocatable(catalog::view_of(id))->proxy();
  return {proxy.begin(), proxy.end()};
}

// --- Servers with session activation ---

// A node stops a server when the owner in its `server_plan` changes. The node gets the plan with the new owner first,
// and then the `start_server` command, on the same link. So after the node's answer, no locate request finds the
// process of the previous owner.
void allocations::start_server(session::session_id asker, const Ice::Identity& id, allocate_done done) {
  const auto* server = find_session_server(offered_->view.state, table_.server_of(id));
  if (server == nullptr) return done(proxy_of(id));
  ports_.nodes.send(server->node, node_protocol::start_server{server->id},
                    [this, asker, id, done = std::move(done)](const deployment::request_outcome& outcome) {
                      done(finish_start(asker, id, outcome));
                    });
}

// A failed start does not fail the allocation, because each locate request tries to start the server again. But the
// allocation does fail if the node did not answer and the process of the previous owner may still run.
result<bytes> allocations::finish_start(session::session_id asker, const Ice::Identity& id,
                                        const deployment::request_outcome& outcome) {
  if (!table_.objects_of(asker).contains(id)) {
    return fail(errc::unavailable, "the allocation ended while its server was starting");
  }
  if (outcome || outcome.error().origin == deployment::failure_origin::node) return proxy_of(id);
  const auto present = ports_.states.current();
  const auto* reported = present->nodes.servers.find(table_.server_of(id));
  if (reported == nullptr || reported->status.pid == 0) return proxy_of(id);
  ports_.strand.post([this, asker, id] { release_now(asker, id, [](const result<void>&) {}); });
  return fail(errc::unavailable, "server '{}' may still run for another session: {}", reported->id(),
              outcome.error().cause.message);
}

void allocations::release_now(session::session_id holder, const Ice::Identity& id, const release_done& done) {
  if (const auto admitted = admit(holder); !admitted) return done(admitted);
  const auto frees_server = table_.handle_release(holder, id);
  if (!frees_server) return done(fail(frees_server.error()));
  const auto* server = *frees_server ? find_session_server(offered_->view.state, table_.server_of(id)) : nullptr;
  // The node would stop the server anyway when it learns that the owner has changed, but only the reply to
  // `stop_server` shows when the server has stopped. Send it before `perform_effects`, which may start the server for
  // the next owner.
  if (server != nullptr) {
    ports_.nodes.send(server->node, node_protocol::stop_server{server->id},
                      [done](const deployment::request_outcome&) { done({}); });
  }
  perform_effects();
  if (server == nullptr) done({});
}

}  // namespace muster::registry
