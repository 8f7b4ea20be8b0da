#pragma once

#include <optional>
#include <string>
#include <utility>
#include "muster/grid/replication/failover/in_sync_set.hpp"
#include "muster/grid/replication/failover/master_sighting.hpp"
#include "muster/grid/replication/failover/record_watch.hpp"
#include "muster/grid/replication/failover/takeover_checks.hpp"
#include "muster/grid/replication/master/leader.hpp"
#include "muster/grid/replication/slave/follower.hpp"
#include "muster/grid/replication/startup/emptiness_check.hpp"

namespace muster::replication {

/// A replica's dealings with the arbiter (docs/internals/protocols/takeover.md). As a slave it reads the record, and
/// claims it if it may. As the holder it renews it. `succession` changes the role accordingly.
class arbitration {
 public:
  arbitration(shared_state& shared, const log_shipper& shipper, follower& own_follower,
              std::optional<leader>& own_leader, instant now);

  /// A request from outside. One without content is fulfilled by the holder's next renewal.
  struct order {
    replication::mandate mandate{};
  };
  /// Replaces the previous order. It ends in `take_outcome`, or with a mandate for a slave perhaps in `take_won_claim`.
  void set_order(std::optional<order> next);
  [[nodiscard]] std::optional<result<void>> take_outcome() { return std::exchange(outcome_, std::nullopt); }
  /// The record is this replica's now, and its follower has stopped. It must begin the term, or call `stand_by`.
  [[nodiscard]] std::optional<claim> take_won_claim() { return std::exchange(won_, std::nullopt); }
  /// The name of a replica that has claimed the record from this master.
  [[nodiscard]] std::optional<std::string> successor() const;
  /// This replica is a slave again, and leaves the next claim to the others for `restraint`.
  void stand_by(instant now, duration restraint);

  /// Forgets what this replica has concluded in its previous role.
  void begin_following(instant now);

  /// A pause reads and writes the record by itself, in any role.
  void begin_pause(ticket caller, bool pauses, instant now);
  void proceed_with_pause(instant now);
  void finish_pause(const result<void>& outcome);
  [[nodiscard]] bool is_pausing() const noexcept { return pause_.has_value(); }
  [[nodiscard]] const record_watch& watch() const noexcept { return watch_; }

  /// This replica gives up its history, so what others have said about that no longer counts.
  void forget_history() { furthest_ = furthest_before_call_ = {}; }
  /// Called with what each other replica says about itself.
  void observe(const self_description& other, instant now);
  /// The replica at this one of `options::locators` has described itself, or is this one.
  void handle_locator_answer(const std::string& locator, instant now) { others_.handle_locator_answer(locator, now); }
  void handle_answer(const result<arbiter::record>& answer, instant now);
  /// Call it after each input.
  void proceed(instant now);
  [[nodiscard]] instant next_deadline() const noexcept {
    return std::min(deadline_, pause_ ? pause_->deadline : instant_never);
  }
  [[nodiscard]] const std::optional<grid_record>& record() const noexcept { return watch_.record(); }
  [[nodiscard]] bool has_won() const noexcept { return won_.has_value(); }
  [[nodiscard]] bool is_claiming() const noexcept { return claim_ || won_; }
  [[nodiscard]] bool is_arbiter_away() const noexcept { return is_arbiter_away_; }
  /// See `replica::is_cut_off`.
  [[nodiscard]] bool is_cut_off() const noexcept { return is_cut_off_; }
  /// See `replica::awaits_founding`.
  [[nodiscard]] bool awaits_founding() const noexcept { return awaits_founding_; }

 private:
  void proceed_as_holder(instant now);
  void proceed_as_slave(instant now);
  void consider_renewal(instant now);
  void consider_claim(instant now);
  [[nodiscard]] bool may_write_anew(instant now);
  [[nodiscard]] bool has_stranded_quorum(instant now) const;
  void handle_written();
  void call(std::optional<grid_record> replacement, instant now);
  void finish_order(result<void> outcome);
  void update_trouble(instant now);
  [[nodiscard]] grid_record own_record() const;

  shared_state& shared_;
  const log_shipper& shipper_;
  follower& follower_;
  std::optional<leader>& leader_;
  record_watch watch_{shared_};
  instant call_due_{};
  instant deadline_{};
  bool may_renew_{false};  ///< otherwise the holder reads first
  bool is_arbiter_away_{false};
  bool is_record_missing_{false};  ///< the arbiter has said so
  bool is_paused_{false};          ///< by the last record that was usable
  std::string obstacle_;           ///< what is wrong with the record

  struct pause_request {
    ticket caller;
    bool pauses;
    instant deadline;
  };
  enum class call_owner : std::uint8_t { role, pause, nobody };
  void continue_pause(record_watch::news news, instant now);
  std::optional<pause_request> pause_;
  call_owner call_owner_{call_owner::nobody};

  std::optional<order> order_;
  bool is_order_sent_{false};  ///< the last call began after `set_order`
  std::optional<result<void>> outcome_;

  // As a slave:
  std::optional<claim> claim_;  ///< it is being written
  std::optional<claim> won_;
  std::optional<grid_record> probe_;  ///< what it has last written to try the arbiter; see `consider_claim`
  std::optional<master_sighting> sighting_;
  bool is_cut_off_{false};
  emptiness_check others_{shared_.options, shared_.contacts};
  instant claim_not_before_{};
  instant next_claim_not_before_{};
  instant founding_not_before_;
  bool awaits_founding_{false};
  std::optional<instant> last_search_end_;  ///< before the last call
  history furthest_;
  instant last_followed_at_{};
  // What this replica learns during a call may rightly be newer than the answer.
  history furthest_before_call_;
  term term_before_call_;

  // As the holder:
  std::optional<in_sync_set> in_sync_;
  std::optional<instant> term_check_began_at_;  ///< while the record is missing or outdated
};

}  // namespace muster::replication
