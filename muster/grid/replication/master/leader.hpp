#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"
#include "muster/grid/replication/master/proposals.hpp"
#include "muster/grid/replication/protocol/discovery.hpp"
#include "muster/grid/replication/ready.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// The part of a replica that acts as master. It commits proposals (the changes that callers request) in batches, and
/// answers callers once the slaves hold their changes. It steps down when it learns that another master has
/// taken over, and then keeps searching until it can follow that one, or until the role is vacant.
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
  /// Asks the other replicas whether one has become the master, because this process was paused or could not be found.
  /// Until they have answered, or a time limit has passed, the leader neither commits changes nor answers callers.
  void verify_still_master(instant now);
  /// Begins a roll call and a search for a higher term. Unlike `verify_still_master`, it holds up no caller.
  void begin_term_check(instant now);
  /// Whether both have ended since. A master that has met a higher term has stepped down instead.
  [[nodiscard]] bool has_passed_term_check(instant now) const noexcept {
    return roll_.answered() >= term_check_ && search_.is_over(now);
  }
  /// Searches for other masters at once, but at most once a second.
  void search_soon(instant now);
  void handle_description(peer_id from, const description& received, instant now) {
    search_.handle_description(from, received, now);
  }
  void handle_discovery_complete(std::uint64_t round) noexcept { search_.handle_complete(round); }
  /// Answers all callers whose changes the slaves hold. Called after an acknowledgement and after a slave comes or
  /// goes.
  void advance(instant now);
  /// Called with each `self_description` that another replica sends. Steps down if another master has taken over.
  void observe(const self_description& other, instant now);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const;
  /// Steps down, after which `succession` makes this replica a slave.
  void give_way(const std::string& evidence);
  [[nodiscard]] bool has_given_way() const noexcept { return way_back_ == way_back::as_slave; }
  /// The other replicas, if a successor has deposed this master and the last search has shown that `is_role_vacant`.
  [[nodiscard]] std::optional<std::vector<self_description>> take_vacancy() {
    return std::exchange(vacancy_, std::nullopt);
  }
  /// After the last write of a master that has stepped down: begins to search, so that the other master learns of it.
  void settle(instant now);
  /// Leaves the phase `serving`, and calls `stop`.
  void step_down(refusal reason, const std::string& text);
  /// Uncommitted proposals get the error `uncommitted`; committed ones that the slaves have not acknowledged get
  /// `outcome_unknown`. Closes each slave's session and sends the slave `reason`.
  void stop(refusal reason, const error& uncommitted);

  /// Begins the next batch if `batch_due` has passed and the store is free.
  void begin_batch(instant now);
  [[nodiscard]] std::size_t unanswered_count() const noexcept { return proposals_.size(); }
  [[nodiscard]] bool has_queued_proposals() const noexcept { return proposals_.has_queued(); }

 private:
  /// How a master that has stepped down can return to the grid without an operator.
  enum class way_back : std::uint8_t {
    none,        ///< not yet, because it has met a rival, a twin or its original
    by_vacancy,  ///< a successor has deposed it, and may give the role up again
    as_slave,
  };

  /// When to commit the queued proposals; `instant::min()` means immediately. A later input may change this time.
  [[nodiscard]] instant batch_due() const;
  /// Answers all callers whose changes are acknowledged.
  void answer_callers(instant now);
  void defer_to(const self_description& other, const std::string& reason, instant now);
  void note_vacancy();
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
  bool is_settled_{false};
  std::string reported_master_;
  way_back way_back_{way_back::none};
  std::optional<std::vector<self_description>> vacancy_;
};

}  // namespace muster::replication
