#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/replication/discovery.hpp"
#include "muster/replication/proposals.hpp"
#include "muster/replication/ready.hpp"
#include "muster/replication/shared_state.hpp"
#include "muster/replication/shipping.hpp"

namespace muster::replication {

/// The work of a started master. It commits proposals in batches, answers callers once the slaves hold their changes,
/// and steps down permanently when it meets another master of its database.
class leader {
 public:
  leader(shared_state& shared, shipping& slaves) noexcept : shared_{shared}, slaves_{slaves}, proposals_{shared} {}

  /// Begins to accept changes. The term must be durable.
  void start(instant now);
  void handle_proposal(ticket id, bytes change);
  void handle_barrier(ticket id, instant now);
  /// The outcome of the batch's commit.
  void handle_committed(const result<void>& outcome, instant now);
  /// Called after this process was paused for so long that its slaves may follow another master by now. The leader asks
  /// the other replicas. Until they have answered, or a time limit has passed, it commits and answers nothing.
  void doubt(instant now);
  void handle_discovery_complete(std::uint64_t round) noexcept { watch_.handle_complete(round); }
  /// Answers all callers whose changes the slaves hold. Called after an acknowledgement and after a slave comes or
  /// goes.
  void advance(instant now);
  /// Called for each replica that describes itself. Steps down if another master has taken over.
  void observe(const self_description& other, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;
  /// Stops accepting changes and changes to phase `next`. Uncommitted proposals get the error `uncommitted`; committed
  /// ones that the slaves have not acknowledged get `outcome_unknown`.
  void stop(phase next, refusal reason, const error& uncommitted, instant now);

  /// Begins the next batch if `batch_due` has passed and the store is free.
  void begin_batch(instant now);
  [[nodiscard]] std::size_t waiting() const noexcept { return proposals_.size(); }
  [[nodiscard]] bool has_changes_to_come() const noexcept { return proposals_.anything_proposed(); }

 private:
  /// When to commit the queued proposals. A later input may change this time.
  [[nodiscard]] instant batch_due() const;
  /// Answers all callers whose changes are acknowledged.
  void answer(instant now);
  void step_down(const self_description& other, const std::string& reason, instant now);
  void look_for_others(instant now);
  /// Reports another master once, not at each of its messages.
  void report_other_master(const std::string& name, std::string sentence);

  shared_state& shared_;
  shipping& slaves_;
  proposals proposals_;
  /// When to look for other masters again. Their answers go to `observe`, like all descriptions.
  instant watch_due_{instant_never};
  discovery watch_;
  instant watched_{};
  std::size_t active_seen_{0};
  bool doubts_{false};  ///< `doubt` was called, and `watch_` is not over yet
  bool storage_failure_reported_{false};
  instant shipped_{};                     ///< when the newest batch was sent to the slaves
  instant begun_{};                       ///< when the newest batch began
  instant gather_until_{};                ///< until when the next batch waits for more changes of the answered callers
  std::size_t expected_after_answer_{0};  ///< the queue's length if each answered caller proposes another change
  /// After `storage_full` the master commits changes one by one, so that changes that free space succeed.
  std::size_t batch_changes_max_{1};
  std::string reported_master_;
};

}  // namespace muster::replication
