#pragma once

#include <optional>
#include <string>
#include <vector>

#include "muster/grid/replication/checks/history_checks.hpp"
#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// The state in which the replica takes a role, at the start of the process or later. A master first asks the known
/// replicas whether it may serve. Both master and slave then persist their role before they do anything else.
class starting final : public role_state {
 public:
  starting(const replica_parts& parts, to::starting entry) : role_state{parts}, entry_{std::move(entry)} {}

  void enter(instant now) override;
  void handle_tick(instant now) override;
  void handle_message(peer_id from, message& received, instant now) override;
  void handle_search_complete(std::uint64_t round) override { search_.handle_complete(round); }
  void handle_committed(write_purpose purpose, const result<void>& outcome, instant now) override;

  [[nodiscard]] instant next_deadline() const override;
  [[nodiscard]] replication::role role() const override {
    return entry_.as == cause::slave ? role::slave : role::master;
  }
  [[nodiscard]] replication::phase phase() const override {
    return stage_ == stage::storing ? phase::storing_role : phase::asking;
  }

 private:
  using cause = to::starting::cause;
  enum class stage : std::uint8_t { not_asking, asking, awaiting_candidate, asking_again, storing };

  [[nodiscard]] bool is_promotion() const noexcept {
    return entry_.as == cause::promotion || entry_.as == cause::designation;
  }
  void start_as_slave();
  void take_over(const claim& won);
  void report_silent_replicas(const std::vector<self_description>& others);
  void decide_start_as_master(const std::vector<self_description>& others, instant now);
  void handle_objection(const start_verdict& verdict, instant now);
  void begin_term(const start_verdict& verdict);
  /// Fails if a replica has rejected the connection during the search, because that replica must not be mistaken for
  /// one that is down. A master's restart is exempt: otherwise one expired certificate would keep the whole grid from
  /// accepting changes.
  [[nodiscard]] result<void> check_rejections(start_kind kind, const std::vector<self_description>& others) const;
  [[nodiscard]] bool may_yield_to(const self_description& other) const;
  /// Whether this former master should wait for its successor instead of exiting. This requires that the slave `other`
  /// knows a later term, whose master may be one of the replicas that did not answer.
  [[nodiscard]] bool may_await_successor(const self_description& other) const;
  /// Whether a restarting master must wait for the outcome of a slave's concurrent promotion, instead of yielding to it
  /// at once. That slave cancels its promotion if it has heard from this master, so yielding could leave no master.
  [[nodiscard]] bool must_await_candidate(const std::vector<self_description>& others) const;
  void store_role_of_master();
  void store_role();
  void finish();
  void fall_back_to_slave(const std::string& objection, instant now);
  void refuse(const std::string& reason);

  const to::starting entry_;
  stage stage_{stage::not_asking};
  peer_search search_;
  instant candidate_decides_at_{};
  durable_meta new_meta_{shared_.journal.meta()};
  std::optional<std::string> new_term_report_;  // logged once the new term is stored
};

}  // namespace muster::grid::replication
