#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "muster/grid/registry/clients/session_registry.hpp"
#include "muster/grid/registry/nodes/node_registry.hpp"
#include "muster/grid/registry/session/allocation_table.hpp"
#include "muster/grid/registry/session/router_filter.hpp"
#include "muster/grid/registry/state/published_state.hpp"

namespace muster::grid::registry {

/// Allocates objects to the master's client sessions, and tells nodes to start and stop the allocated servers that have
/// `activation="session"`. Allocations live only in memory, like the sessions that hold them.
///
/// Each callback runs exactly once and must not block. It runs on `ports::strand`. If the strand is overloaded or has
/// shut down, the callback runs in the caller's thread, with an error that says so. Other errors come from
/// `session::allocation_table`.
class allocations {
 public:
  struct ports {
    executor& strand;
    state_source current;
    session_registry& sessions;
    node_registry& nodes;
    daemon::metrics::registry_metrics& metrics;
  };
  using allocate_done = std::function<void(const result<bytes>& proxy)>;
  using release_done = std::function<void(const result<void>&)>;
  /// A callback that notifies a session that its allocations may have changed. If its work is asynchronous, it must
  /// hold a copy of the pointer `effects` until that work is done: `await_change` waits until all copies are destroyed.
  using change_handler = std::function<void(const std::shared_ptr<void>& effects)>;

  allocations(const ports& dependencies, std::uint64_t seed)
      : ports_{dependencies}, table_{seed}, last_allocation_{seed / 2} {}

  /// Allocates an object to a session. Waits for a free object, without a time limit if `timeout` is negative. If the
  /// object's server has `activation="session"`, `done` runs after the server has started or has failed to start. Any
  /// thread may call it.
  void allocate(session::session_id caller, session::allocation_target target, duration timeout, allocate_done done);
  /// Releases an allocated object. If this frees a server with `activation="session"`, `done` runs after the server has
  /// stopped. Any thread may call it.
  void release(session::session_id holder, Ice::Identity id, release_done done);
  /// Fails all waiting requests, and ends all client sessions. Any thread may call it, also more than once.
  void stop();
  /// Calls `done` when the cleanup after a session is complete: its servers with `activation="session"` have stopped,
  /// and each `change_handler` is done.
  void await_end(session::session_id id, const std::function<void()>& done);

  // Call the remaining functions only on the strand.

  /// Adds a client session. `on_change`, if set, runs whenever the result of `allowed_entries_of` may have changed.
  void handle_created(session::session_id id, std::string user, change_handler on_change);
  void handle_ended(session::session_id id);
  /// Calls `done` once all allocations that a catalog change has ended are cleaned up. `serial` identifies that change.
  void await_change(lineage::serial serial, std::function<void()> done);
  /// What the session's Glacier2 filters must allow: the objects that it has allocated, and all adapters and objects of
  /// the servers that it holds exclusively.
  [[nodiscard]] session::filter_entries allowed_entries_of(session::session_id holder) const;

  /// Updates the allocatable objects from the registry's current state, and fails the requests that have timed out.
  /// Call it each time the strand has handled a batch of inputs.
  void turn();
  [[nodiscard]] instant next_deadline() const noexcept { return table_.next_deadline(); }

 private:
  struct client {
    std::string user;
    change_handler on_change;
  };

  /// Runs callbacks when a group of asynchronous operations has finished. Each operation holds a `shared_ptr` to this
  /// object, and the destructor runs the callbacks.
  struct pending_effects {
    pending_effects() = default;
    pending_effects(const pending_effects&) = delete;
    pending_effects& operator=(const pending_effects&) = delete;
    ~pending_effects() {
      for (const auto& done : waiters) done();
    }

    std::vector<std::function<void()>> waiters;
  };

  struct pending_change {
    /// `effects` is the cleanup after the catalog changes whose serials are in the range (`after`, `up_to`].
    lineage::serial after;
    lineage::serial up_to;
    std::weak_ptr<pending_effects> effects;
  };

  void end_all_sessions(const std::string& reason);
  void refresh_table();
  [[nodiscard]] result<void> check_session_and_refresh(session::session_id id);
  void perform_effects(const std::shared_ptr<pending_effects>& pending = nullptr);
  void start_server(session::session_id caller, const Ice::Identity& id, allocate_done done);
  [[nodiscard]] result<bytes> finish_start(session::session_id caller, const Ice::Identity& id,
                                           const deployment::request_outcome& outcome);
  [[nodiscard]] bytes proxy_of(const Ice::Identity& id) const;
  void release_now(session::session_id holder, const Ice::Identity& id, const release_done& done);

  const ports ports_;
  session::allocation_table table_;
  /// The registry state from which `table_` got its *offer*, the allocatable objects. Null until a session allocates,
  /// and again if the offer changes while there is no session.
  std::shared_ptr<const published_state> offered_state_;
  std::map<session::session_id, client> clients_;
  std::map<session::allocation_ticket, allocate_done> requests_;
  std::set<std::string> owned_servers_;
  std::map<session::session_id, std::weak_ptr<pending_effects>> pending_ends_;
  std::vector<pending_change> pending_changes_;
  /// The number of the last allocation. It starts at a random value, so that a node can distinguish this master's
  /// allocations from those of the previous master.
  std::uint64_t last_allocation_;
};

}  // namespace muster::grid::registry
