#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "muster/grid/replication/journal/durable_meta.hpp"
#include "sim/replicas/ledger.hpp"
#include "sim/replicas/node.hpp"
#include "sim/replicas/workload.hpp"

namespace muster::sim::replicas {

/// Checks the rules below while the simulation runs. It judges by the content of the disks and the answers to callers.
/// Only the list of *active* (caught-up) slaves is taken on trust from the master.
///
/// 1. A change that was confirmed to a caller is on the disks of the master and of every slave that was active then.
///    Those replicas also *publish* it: their readers see it. Only rule 3 allows a disk to lose the change.
/// 2. If two disks hold a change with the same term and serial (log index), it is the same change, and it leads to the
///    same rows. A disk holds a prefix of one history of changes. Only one machine is ever master in a term.
/// 3. A disk's history only grows, with two exceptions. First, the operator may replace the database. Second, a replica
///    may drop a *diverged tail*: its last changes, which the master does not have. The replica must first save exactly
///    these changes to a file, and must never drop a change that it knows to have reached another replica.
/// 4. The published state equals the state on the disk. It also equals the result of replaying the disk's history.
/// 5. If a caller gets an error which says that nothing changed, its change is on no disk. A replica does not change
///    its data in the phases `refused`, `start_refused` and `stepped_down`.
/// 6. Each call is answered once and within a time limit. A successful call returns the serial of its change, and these
///    answers come in ascending order. A *barrier* is a call without a change: it is answered only when all active
///    slaves hold the earlier changes. A call whose change would have no effect is treated as a barrier.
///    Such an answer, and a refusal, must follow from changes that are acknowledged; rule 1 then holds for those too.
///    With an arbiter, they must include every change that any master had confirmed before the call.
/// 7. The log and the queue of proposed changes stay within their size limits.
class checker {
 public:
  using nodes = std::vector<std::unique_ptr<node>>;

  checker(const nodes& machines, const scenario& settings, const scheduler& clock) noexcept
      : nodes_{machines}, settings_{settings}, clock_{clock}, views_(settings.nodes) {}

  /// Called just before the replica receives the call.
  void on_proposal(node_index index, ticket id, const generated_change& change);
  void on_barrier(node_index index, ticket id);

  void on_started(node_index index);
  void on_durable(node_index index, const durable_step& step);
  void on_effects(node_index index, const grid::replication::ready& effects);
  void on_completion(node_index index, ticket id, const result<grid::lineage::serial>& outcome);
  /// Called after each *turn*: the replica has handled its queued inputs, and their effects have been carried out.
  void on_turn(node_index index);
  /// The process of a machine continues after a pause.
  void on_resumed(node_index index) { views_[index].running_since = clock_.now(); }
  void on_ended(node_index index);
  void on_violation(std::string message);
  /// The operator has replaced the content of the disk.
  void on_overwritten(node_index index);
  /// The operator has forced a failover, and so may have given up confirmed changes.
  void on_forced() { newest_confirmed_ = {}; }

  /// Describes the first violation of a rule; empty if there is none.
  [[nodiscard]] const std::string& violation() const noexcept { return violation_; }

  /// The history on a machine's disk.
  [[nodiscard]] const grid::lineage::history& durable_history(node_index index) const { return views_[index].history; }
  /// Whether the machine's disk holds every change that was ever confirmed to a caller.
  [[nodiscard]] bool holds_all_confirmed_changes(node_index index) const;
  /// Whether `master` has a valid reason to refuse `slave`, judging by the histories on their disks.
  [[nodiscard]] bool may_be_refused(node_index slave, node_index master) const;
  /// Compares the published state with the disk and with the `ledger` of all durable changes. O(state).
  void check_full_state(node_index index);
  /// Replays the machine's history through `model`, an independent implementation of the catalog, and compares the
  /// result with the published state. Also checks that no call has been waiting for 20 s or more.
  /// With `must_keep_confirmed`, the disk must also hold every change that was ever confirmed to a caller.
  void check_at_end(node_index index, bool must_keep_confirmed);

  /// The last replica set (list of replicas) that the replica at `index` has reported.
  [[nodiscard]] const grid::replication::replica_set& known_replicas(node_index index) const {
    return views_[index].replicas;
  }

  [[nodiscard]] std::uint64_t confirmed_count() const noexcept { return confirmed_count_; }
  [[nodiscard]] std::size_t waiting_count() const noexcept { return waiting_.size(); }

 private:
  /// What the checker knows about one machine.
  struct view {
    grid::lineage::history history;
    std::uint64_t rows_digest{0};
    bool copy_ordered{false};               ///< an operator has asked for a copy, by `copy_from` or a rejoin
    std::uint64_t last_confirmed{0};        ///< the serial of the last change that the running process confirmed
    grid::lineage::term confirming_term{};  ///< in which it did so
    std::uint64_t turns{0};
    std::uint64_t commits{0};
    /// Set when the replica gets its first database or the operator replaces it. Cleared when the replica is active.
    bool is_overwritten{false};
    grid::lineage::serial acknowledged_before_drop{};  ///< when this master last dropped a slave
    instant running_since{};                           ///< when the process last started, or resumed after a pause
    grid::replication::replica_set replicas;           ///< the last replica set that the replica reported
  };
  struct call {
    node_index node{0};
    bytes change;
    bool unique{false};  ///< no other change of the run has the same bytes
    bool is_barrier{false};
    std::uint64_t last_serial_at_start{0};
    instant start_time{};
    ledger::position confirmed_at_start{};
  };

  template <typename... Args>
  void require(bool condition, node_index index, fmt::format_string<Args...> message_format, Args&&... args) {
    if (!condition && violation_.empty()) {
      on_violation(
          fmt::format("{}: {}", nodes_[index]->name(), fmt::format(message_format, std::forward<Args>(args)...)));
    }
  }

  /// Checks a commit that may only append changes to the disk's history.
  void check_extension(node_index index, const grid::lineage::history& before, const grid::lineage::history& after,
                       const durable_step& step);
  /// Checks a commit that replaces the whole database with a copy of another replica's.
  void check_replacement(node_index index, const grid::lineage::history& before, const grid::lineage::history& after,
                         const durable_step& step);
  /// Checks that a file holds the dropped changes (rule 3). `fork` is the serial of the last change that was kept.
  void check_saved_tail(node_index index, const grid::lineage::history& before, std::uint64_t fork);
  void check_rows_digest(node_index index);
  /// Whether the call had no effect, because the state after change `number` already contained the requested change.
  [[nodiscard]] bool had_no_effect(node_index index, const call& request, grid::lineage::serial number) const;
  void check_success(node_index index, const call& request, grid::lineage::serial number);
  /// Checks that an acknowledged state justifies the state machine's refusal.
  void check_refusal(node_index index, const call& request);
  /// Checks an answer that has written nothing, and follows from the state after change `number`.
  void check_reliance(node_index index, const call& request, std::uint64_t number);
  void note_confirmed(const ledger::position& change);
  /// Checks that each active slave holds the changes up to `number`. Returns the number of active slaves.
  [[nodiscard]] std::size_t check_active_slaves_hold(node_index index, const grid::lineage::history& master_history,
                                                     std::uint64_t number);
  void check_log_bound(node_index index, const durable_step& step);
  /// Whether `holder` has the same changes as `reference`, up to `number`.
  [[nodiscard]] static bool has_same_prefix(const grid::lineage::history& holder,
                                            const grid::lineage::history& reference, std::uint64_t number);

  const nodes& nodes_;
  const scenario& settings_;
  const scheduler& clock_;
  ledger ledger_;
  std::vector<view> views_;
  std::map<ticket, call> waiting_;
  std::vector<ledger::position> confirmed_;  ///< the changes on which an answer has rested
  ledger::position newest_confirmed_;        ///< only with an arbiter, where they form one history
  std::uint64_t confirmed_count_{0};
  std::set<std::uint64_t> refused_changes_;  ///< digests of the `unique` changes whose calls were refused (see rule 5)
  std::string violation_;
};

}  // namespace muster::sim::replicas
