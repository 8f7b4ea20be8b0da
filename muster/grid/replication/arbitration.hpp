#pragma once

#include <optional>
#include <string>
#include <utility>
#include "muster/grid/replication/follower.hpp"
#include "muster/grid/replication/in_sync_set.hpp"
#include "muster/grid/replication/record_watch.hpp"
#include "muster/grid/replication/takeover_checks.hpp"

namespace muster::replication {

/// A replica's dealings with the arbiter (docs/internals/protocols/takeover.md). As a slave it reads the record, and
/// claims it if it may. As the holder it renews it. `succession` changes the role accordingly.
class arbitration {
 public:
  arbitration(shared_state& shared, const log_shipper& shipper, follower& own_follower, instant now);

  /// A request from outside. One without content is fulfilled by the holder's next renewal.
  struct order {
    replication::mandate mandate{};
    std::optional<bool> pauses{};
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

  /// Called with what each other replica says about itself.
  void observe(const history& other);
  void handle_answer(const result<arbiter::record>& answer, instant now);
  /// Call it after each input.
  void proceed(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }
  [[nodiscard]] const std::optional<grid_record>& record() const noexcept { return watch_.record(); }
  [[nodiscard]] bool is_arbiter_away() const noexcept { return is_arbiter_away_; }

 private:
  void proceed_as_holder(instant now);
  void proceed_as_slave(instant now);
  void consider_renewal(instant now);
  void consider_claim(instant now);
  [[nodiscard]] bool has_stranded_quorum(instant now) const;
  void handle_written();
  void call(std::optional<grid_record> replacement, instant now);
  void finish_order(result<void> outcome);
  void update_trouble(instant now);
  [[nodiscard]] grid_record own_record() const;

  shared_state& shared_;
  const log_shipper& shipper_;
  follower& follower_;
  record_watch watch_{shared_};
  instant call_due_{};
  instant deadline_{};
  bool may_renew_{false};  ///< otherwise the holder reads first
  bool is_arbiter_away_{false};
  std::string obstacle_;  ///< what is wrong with the record

  std::optional<order> order_;
  bool is_order_sent_{false};  ///< the last call began after `set_order`
  std::optional<result<void>> outcome_;

  // As a slave:
  std::optional<claim> claim_;  ///< it is being written
  std::optional<claim> won_;
  instant claim_not_before_{};
  instant founding_not_before_;
  std::optional<instant> last_search_end_;  ///< before the last call
  history furthest_;
  instant last_followed_at_{};
  // What this replica learns during a call may rightly be newer than the answer.
  history furthest_before_call_;
  term term_before_call_;

  std::optional<in_sync_set> in_sync_;  ///< as the holder
};

}  // namespace muster::replication
