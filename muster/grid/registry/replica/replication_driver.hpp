#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/registry/replica/catalog_machine.hpp"
#include "muster/grid/registry/replica/replica_metrics.hpp"
#include "muster/grid/registry/replica/replica_trace.hpp"
#include "muster/grid/registry/replica/transport.hpp"
#include "muster/grid/replication/replica.hpp"

namespace muster::grid::registry {

/// Owns the replication core (`replication::replica`, which does no I/O) and the catalog. It performs the core's
/// *effects* (sending messages, writing commits), and answers waiting callers. Any thread may call the `post_*`
/// functions. Use all others only on the strand.
class replication_driver {
 public:
  struct ports {
    executor& strand;
    replication::store& store;
    transport& peers;
    diverged_tail_files& tails;  ///< saves the changes that this replica must drop because its master lacks them
    event_log& log;
    replica_metrics& metrics;
    arbiter::port* arbiter;  ///< null if no arbiter is configured
  };

  struct hooks {
    /// Called with each newly published state of the catalog, before the proposers of its changes get their answers.
    catalog_machine::observer on_state;
    std::function<void(std::shared_ptr<const replication::replica_set>)> on_replica_set;
    std::function<void(const replication::event&)> on_event;
    /// Completes a request for a search before the transport gets it.
    std::function<void(replication::search_request&)> on_search{[](replication::search_request&) {}};
  };

  using change_done = std::function<void(result<lineage::serial>)>;

  /// `trace_level` selects which messages between replicas are logged (see `trace_of`).
  replication_driver(ports dependencies, int trace_level, std::uint64_t seed);

  /// Loads the store and builds the core. Call it once, before any other function. It calls no hook.
  [[nodiscard]] result<void> load(const replication::options& options, hooks callbacks);

  [[nodiscard]] replication::replica& replica() noexcept { return *replica_; }
  [[nodiscard]] const replication::replica& replica() const noexcept { return *replica_; }
  [[nodiscard]] catalog_machine& machine() noexcept { return machine_; }
  [[nodiscard]] const catalog_machine& machine() const noexcept { return machine_; }
  /// Whether this replica has a database and has completed its start, so that it may answer clients.
  [[nodiscard]] bool is_serving() const;

  /// Returns the first file of diverged changes (changes that this replica dropped because its master lacked them) that
  /// an operator has yet to apply or discard. Empty if there is none.
  [[nodiscard]] const std::string& undecided_tail() const noexcept { return undecided_tail_; }

  /// Whether a change is certain to have no effect if it is proposed now.
  [[nodiscard]] bool is_no_op(const catalog::change& change) const;
  /// Proposes a change. `done` gets the change's serial once all active replicas have the change, or an error (see
  /// `replica_runtime::propose`).
  void propose(const catalog::change& change, change_done done);
  /// Calls `done` once all earlier proposals are decided and this replica has verified that it is still the master, or
  /// with an error. Success proves that the state read before this call was not stale.
  void barrier(change_done done);
  /// Runs an operator's command, and calls `done` once it has completed or failed.
  void run_command(const replication::operator_command& command, change_done done);

  // These functions pass the transport's inputs to the core, each as a task of its own on the strand.
  void post_message(replication::peer_id from, replication::message message);
  void post_peer_gone(replication::peer_id peer);
  /// Reports on a search for other replicas (`transport::discover`).
  void post_search_event(std::uint64_t round, replication::search_event progress);
  /// Forgets the address of a known replica, because a replica of another database has answered there.
  void post_forget_address(replication::replica_info known);

  void tick(instant now);
  [[nodiscard]] instant next_deadline() const { return std::min(replica_->next_deadline(), tails_due_); }
  /// Performs effects until the core has no more.
  void perform_effects();
  /// Answers the waiting callers, and discards all other effects of the replication core. Use it after the core has
  /// stopped.
  void answer_callers();

 private:
  /// A caller that waits for the outcome of `propose` or `barrier`.
  struct waiter {
    change_done done;
    instant start_time{};
    bool is_proposal{true};
  };

  replication::ticket add_waiter(waiter caller);
  void perform(replication::ready& effects);
  void answer(std::vector<replication::completion> completions);
  void look_at_tails(instant now);
  void persist(replication::commit commit);
  void report(const replication::event& core_event);
  void trace(const replication::message& message, message_direction direction, replication::peer_id peer);

  executor& strand_;
  replication::store& store_;
  transport& peers_;
  diverged_tail_files& tails_;
  event_log& log_;
  replica_metrics& metrics_;
  arbiter::port* arbiter_;
  int trace_level_;
  hooks hooks_;

  prng random_;
  catalog_machine machine_;
  std::unique_ptr<replication::replica> replica_;
  boost::unordered_flat_map<std::uint64_t, waiter> waiters_;  ///< the waiting callers, by ticket
  std::uint64_t last_ticket_{0};
  std::string undecided_tail_;
  instant tails_due_{};
  std::optional<bool> is_marked_stale_;
  bool has_served_{false};  ///< keeps the replica serving while a role change repeats the start-up phases
};

}  // namespace muster::grid::registry
