#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "muster/registry/node_registry.hpp"
#include "muster/registry/publisher.hpp"
#include "muster/registry/session_registry.hpp"
#include "muster/session/allocation_table.hpp"
#include "muster/session/router_filter.hpp"

namespace muster::registry {

/// Allocates objects to the master's client sessions, and tells nodes to start and stop the servers that run for a
/// session. Allocations live only in memory, like the sessions that hold them.
///
/// Each callback runs exactly once and must not block. It runs on `ports::strand`. If the strand is full or has shut
/// down, the callback runs in the caller's thread, with an error that says so. Other errors come from
/// `session::allocation_table`.
class allocations {
 public:
  struct ports {
    executor& strand;
    const publisher& states;
    session_registry& sessions;
    node_registry& nodes;
    metrics::registry_metrics& metrics;
  };
  using allocate_done = std::function<void(const result<bytes>& proxy)>;
  using release_done = std::function<void(const result<void>&)>;

  allocations(ports dependencies, std::uint64_t seed)
      : ports_{dependencies}, table_{seed}, last_allocation_{seed / 2} {}

  /// Waits for a free object, without a time limit if `timeout` is negative. If the object's server has
  /// `activation="session"`, `done` runs after the server has started or has failed to start. Any thread may call it.
  void allocate(session::session_id caller, session::allocation_target target, duration timeout, allocate_done done);
  /// If this frees a server with `activation="session"`, `done` runs after the server has stopped. Any thread may call
  /// it.
  void release(session::session_id holder, Ice::Identity id, release_done done);
  /// Fails all waiting requests, and ends all client sessions. Any thread may call it, also more than once.
  void stop();

  // The rest is for callers on the strand.

  /// Admits a new client session. `on_change` may be empty; it is called when `allowed_entries_of` may have changed.
  void handle_created(session::session_id id, std::string user, std::function<void()> on_change);
  void handle_ended(session::session_id id);
  /// The session's Glacier2 filters: its objects, and the adapters and objects of the servers that it owns.
  [[nodiscard]] session::filter_entries allowed_entries_of(session::session_id holder) const;

  /// Runs once per turn of the strand: catches up with the published state and expires waiting requests.
  void turn();
  [[nodiscard]] instant next_deadline() const noexcept { return table_.next_deadline(); }

 private:
  struct client {
    std::string user;
    std::function<void()> on_change;
  };

  void close(const std::string& reason);
  void refresh();
  [[nodiscard]] result<void> check_and_refresh(session::session_id id);
  void perform_effects();
  void start_server(session::session_id caller, const Ice::Identity& id, allocate_done done);
  [[nodiscard]] result<bytes> finish_start(session::session_id caller, const Ice::Identity& id,
                                           const deployment::request_outcome& outcome);
  [[nodiscard]] bytes proxy_of(const Ice::Identity& id) const;
  void release_now(session::session_id holder, const Ice::Identity& id, const release_done& done);

  const ports ports_;
  session::allocation_table table_;
  /// The registry state from which `table_` got its allocatable objects; null until a session allocates.
  std::shared_ptr<const published_state> offered_state_;
  std::map<session::session_id, client> clients_;
  std::map<session::allocation_ticket, allocate_done> requests_;
  /// The number of the last allocation. It starts at a random value, so that a node can distinguish this master's
  /// allocations from those of the previous master.
  std::uint64_t last_allocation_;
};

}  // namespace muster::registry
