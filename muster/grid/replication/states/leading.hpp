#pragma once

#include <optional>

#include "muster/grid/replication/failover/switchover.hpp"
#include "muster/grid/replication/recovery/rejoin_orders.hpp"
#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// The replica is the master, for one term.
class leading final : public role_state {
 public:
  leading(const replica_parts& parts, to::leading entry, instant now);

  void enter(instant now) override;
  void advance(instant now) override;
  void handle_tick(instant now) override { leader_.handle_tick(now); }
  void observe(const self_description& other, instant now) override;
  void handle_search_complete(std::uint64_t round) override { search_.round().handle_complete(round); }
  void handle_arbiter_answer(record_watch::answer_kind kind, instant now) override;
  void handle_committed(write_purpose purpose, const result<void>& outcome, instant now) override;
  void stop(refusal reason, const error& cause) override;

  [[nodiscard]] instant next_deadline() const override;
  [[nodiscard]] bool is_idle() const override { return !shared_.options.read_only && leader_.unanswered_count() == 0; }
  [[nodiscard]] replication::role role() const override { return role::master; }
  [[nodiscard]] replication::phase phase() const override;
  [[nodiscard]] std::optional<replication::condition> condition() const override;
  /// Returns an error if this master must reject new changes, because it is in a switchover or may have been replaced.
  [[nodiscard]] std::optional<error> reason_to_refuse_changes() const;
  [[nodiscard]] replication::leader& leader() noexcept { return leader_; }
  [[nodiscard]] master_search& search() noexcept { return search_; }
  [[nodiscard]] rejoin_orders& orders() noexcept { return orders_; }

 private:
  void resign(const step_down& cause);

  const std::vector<peer_id> predecessors_;
  master_search search_;
  in_sync_set in_sync_;
  replication::leader leader_{shared_, shipper_, in_sync_, search_};
  std::optional<record_renewal> renewal_;  ///< set only if there is an arbiter
  switchover_runner switchover_{shared_, shipper_, arbiter_, leader_, renewal_ ? &*renewal_ : nullptr};
  rejoin_orders orders_{shared_};
  std::optional<conditions::stepped_down> stepped_down_;  ///< set after stepping down, while the last write is pending
};

}  // namespace muster::grid::replication
