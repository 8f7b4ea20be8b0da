#pragma once

#include <cstdint>
#include <string>

#include "muster/grid/replication/states/state.hpp"

namespace muster::grid::replication {

/// Checks the conditions for `muster bootstrap` on this replica that even --force cannot override.
[[nodiscard]] result<void> check_bootstrap(const shared_state& shared, const record_watch& arbiter, instant now);

/// The state in which an empty replica without an arbiter checks that it may create a grid. It is a *candidate*, which
/// others see as a starting master without a database.
///
/// The replica becomes a candidate before it asks the others whether they are empty. In the other order, A and B could
/// both ask, both hear that the other is an empty slave, and both create a grid. This way at least one of them sees the
/// other, and the one whose name sorts later withdraws. The other one asks again, until all have answered that they are
/// empty slaves.
class bootstrapping final : public role_state {
 public:
  bootstrapping(const replica_parts& parts, to::bootstrapping entry) : role_state{parts}, is_forced_{entry.force} {}

  void enter(instant now) override { begin_asking(now); }
  void advance(instant now) override;
  void handle_message(peer_id from, message& received, instant now) override;
  void observe(const self_description& other, instant now) override;
  void handle_search_complete(std::uint64_t round) override { search_.handle_complete(round); }
  /// Whether the search with this `round` number began after this replica started to bootstrap. Only answers to such a
  /// search prove that the other replicas are empty.
  [[nodiscard]] bool counts_round(std::uint64_t round) const noexcept { return round >= first_round_; }

  [[nodiscard]] instant next_deadline() const override {
    return search_.is_running() ? search_.deadline() : next_search_at_;
  }
  [[nodiscard]] replication::role role() const override { return role::master; }
  [[nodiscard]] replication::phase phase() const override { return phase::asking; }

 private:
  /// Begins to ask the other replicas whether they are empty, and discards their earlier answers.
  void begin_asking(instant now);
  [[nodiscard]] result<void> check_all_counted(instant now) const;
  void withdraw(const result<void>& reason);

  const bool is_forced_;
  peer_search search_;
  std::uint64_t first_round_{0};
  instant next_search_at_{};
  instant gives_up_at_{};  ///< when to stop waiting for replicas that do not answer
};

}  // namespace muster::grid::replication
