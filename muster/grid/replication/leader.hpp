#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/discovery.hpp"
#include "muster/grid/replication/log_shipper.hpp"
#include "muster/grid/replication/proposals.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// The part of a replica that acts as master. It commits proposals (the changes that callers request) in batches, and
/// answers callers once the slaves hold their changes. It steps down when it learns that another master has
/// taken over.
class leader {
 public:
  leader(shared_state& shared, log_shipper& slaves) noexcept : shared_{shared}, slaves_{slaves} {}

  /// Begins to accept changes. This master's term (its numbered period as master) must already be stored on disk.
  void start(instant now);
  void handle_proposal(ticket id, bytes change);
  /// A barrier changes nothing. It is answered once all earlier changes are acknowledged, and after a roll call.
  void handle_barrier(ticket id, instant now);
  /// Called when the store has committed the current batch, or has failed to.
  void handle_committed(const result<void>& outcome, instant now);
  /// Called after this process was paused for so long that its slaves may follow another master by now. The leader asks
  /// the other replicas whether that has happened. Until they have answered, or a time limit has passed, the leader
  /// neither commits changes nor answers callers.
  void verify_still_master(instant now);
  /// Begins a roll call and a search for a higher term. Unlike `verify_still_master`, it holds up no caller.
  void begin_term_check(instant now);
  /// Whether both have ended since. A master that has met a higher term has stepped down instead.
  [[nodiscard]] bool has_passed_term_check(instant now) const noexcept {
    return roll_.answered() >= term_check_ && search_.is_over(now);
  }
  void handle_discovery_complete(std::uint64_t round) noexcept { search_.handle_complete(round); }
  /// Answers all callers whose changes the slaves hold. Called after an acknowledgement and after a slave comes or
  /// goes.
  void advance(instant now);
  /// Called with each `self_description` that another replica sends. Steps down if another master has taken over.
  void observe(const self_description& other, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;
  /// Steps down under an arbiter, after which `succession` makes this replica a slave.
  void give_way(const std::string& evidence, instant now);
  /// Stops accepting changes and enters phase `next`. Uncommitted proposals get the error `uncommitted`; committed
  /// ones that the slaves have not acknowledged get `outcome_unknown`. Closes each slave's session and sends the
  /// slave `reason`.
  void stop(phase next, refusal reason, const error& uncommitted, instant now);

  /// Begins the next batch if `batch_due` has passed and the store is free.
  void begin_batch(instant now);
  [[nodiscard]] std::size_t unanswered_count() const noexcept { return proposals_.size(); }
  [[nodiscard]] bool has_queued_proposals() const noexcept { return proposals_.has_queued(); }

 private:
  /// When to commit the queued proposals; `instant::min()` means immediately. A later input may change this time.
  [[nodiscard]] instant batch_due() const;
  /// Answers all callers whose changes are acknowledged.
  void answer_callers(instant now);
  void step_down(const self_description& other, const std::string& reason, instant now);
  void search_for_masters(instant now);
  /// Reports that another master exists. Does nothing if the previous report was about a master of the same name.
  void report_other_master(const std::string& name, std::string text);

  shared_state& shared_;
  log_shipper& slaves_;
  roll_call roll_{shared_, slaves_};
  roll_call::number term_check_{0};
  proposals proposals_{shared_, roll_};
  /// When to search for other masters again. A search also announces this master to the other replicas. Their answers
  /// arrive in `observe`.
  instant search_due_{instant_never};
  discovery search_;
  instant last_search_time_{};
  std::size_t last_active_slave_count_{0};
  bool is_verifying_{false};  ///< `verify_still_master` was called, and `search_` is not over yet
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
  std::string reported_master_;
};

}  // namespace muster::replication
