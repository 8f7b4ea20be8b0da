#pragma once

#include <cstddef>
#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/common/shared_state.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/master/master_search.hpp"
#include "muster/grid/replication/master/proposals.hpp"
#include "muster/grid/replication/ready.hpp"

namespace muster::grid::replication {

/// The part of a replica that acts as master. It commits proposals (the changes that callers request) in batches, and
/// answers callers once the slaves hold their changes.
class leader {
 public:
  leader(shared_state& shared, log_shipper& slaves, const in_sync_set& in_sync, master_search& search) noexcept
      : shared_{shared}, slaves_{slaves}, in_sync_{in_sync}, search_{search} {}

  /// Begins to accept changes. This master's term (its numbered period as master) must already be stored on disk.
  void start(instant now);
  void handle_proposal(ticket id, bytes change, instant now);
  /// Adds a barrier: a request that changes nothing. It is answered once all earlier changes are acknowledged and this
  /// replica has confirmed that it is still the master.
  void handle_barrier(ticket id, instant now);
  /// Called when the store has committed the current batch, or has failed to.
  void handle_committed(const result<void>& outcome, instant now);
  /// Asks the other replicas whether one has become the master, because this process was paused or could not be found.
  /// Until they have answered, or a time limit has passed, the leader neither commits changes nor answers callers.
  void verify_still_master(instant now);
  /// Searches for another master now, and again when the first change or barrier arrives. That request waits for the
  /// search.
  void verify_at_first_call(instant now);
  /// Begins to confirm that this replica is still the master, with a `leadership_check` and a search for a higher term.
  /// Unlike `verify_still_master`, it does not delay requests meanwhile.
  void begin_term_check(instant now);
  /// Whether `begin_term_check` has finished confirming that this replica is still the master. If it finds a higher
  /// term, the master steps down instead.
  [[nodiscard]] bool has_passed_term_check(instant now) const noexcept {
    return leadership_.answered() >= term_check_ && search_.round().is_over(now);
  }
  /// Answers all callers whose changes the slaves hold. Called after an acknowledgement and after a slave comes or
  /// goes.
  void advance(instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;
  /// Stops acting as master. Uncommitted proposals get the error `uncommitted`; committed ones that the slaves have not
  /// acknowledged get `outcome_unknown`. Closes each slave's session and sends the slave `reason`.
  void stop(refusal reason, const error& uncommitted);

  /// Begins the next batch if `batch_due` has passed and the store is free.
  void begin_batch(instant now);
  [[nodiscard]] std::size_t unanswered_count() const noexcept { return proposals_.size(); }
  [[nodiscard]] bool has_queued_proposals() const noexcept { return proposals_.has_queued(); }

 private:
  enum class verification : std::uint8_t {
    not_needed,
    due_at_first_call,
    running,  ///< the master is asking the other replicas whether it has been replaced
  };

  [[nodiscard]] bool is_verifying() const noexcept { return verification_ == verification::running; }
  /// When to commit the queued proposals; `instant::min()` means immediately. A later input may change this time.
  [[nodiscard]] instant batch_due() const;
  /// Answers all callers whose changes are acknowledged.
  void answer_callers(instant now);
  [[nodiscard]] bool answers_wait_for_slaves() const {
    return !in_sync_.maximal().empty() || slaves_.answers_wait_for_slaves();
  }

  shared_state& shared_;
  log_shipper& slaves_;
  const in_sync_set& in_sync_;
  master_search& search_;
  leadership_check leadership_{shared_, slaves_, in_sync_};
  leadership_check::number term_check_{0};
  proposals proposals_{shared_, leadership_};
  std::size_t last_active_slave_count_{0};
  verification verification_{verification::not_needed};
  bool storage_failure_reported_{false};
  instant batch_ship_time_{};   ///< when the newest batch was sent to the slaves
  instant batch_start_time_{};  ///< when the newest batch began
  /// Callers that were just answered often propose another change. The next batch waits for them until this time, or
  /// until `expected_proposals_` proposals are queued.
  instant gather_until_{};
  std::size_t expected_proposals_{0};
  /// The size limit of the next batch. It falls to 1 after a failed commit: if the disk is full, a change that frees
  /// space may still succeed alone. It doubles with each successful commit.
  std::size_t batch_changes_max_{1};
};

}  // namespace muster::grid::replication
