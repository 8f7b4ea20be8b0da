#pragma once

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/failover/takeover_checks.hpp"
#include "muster/grid/replication/protocol/discovery.hpp"
#include "muster/grid/replication/shared_state.hpp"
#include "muster/grid/replication/startup/history_checks.hpp"

namespace muster::replication {

/// Starts a replica in a role, and again whenever that changes. A master first asks the known replicas whether it may
/// serve. Both master and slave then persist their role before they do anything else.
class starter {
 public:
  explicit starter(shared_state& shared) noexcept : shared_{shared} {}

  void start_as(role wanted, instant now);
  /// A master that has stepped down serves again. `is_role_vacant` must hold for `others`.
  void resume(const std::vector<self_description>& others);
  /// Makes a running slave the master. If it is refused, it starts as a slave again. The store must be idle.
  void promote(bool asks_others, bool force, instant now);
  /// Likewise, in the term that the arbiter has granted.
  void take_over(const claim& won);
  /// Why the last start as master has ended as a slave.
  [[nodiscard]] const std::string& objection() const noexcept { return objection_; }
  /// A replica has answered the starting master's request to describe itself.
  void handle_description(peer_id from, const description& received, instant now);
  /// Each replica that was asked has answered or is unreachable. `round` is the number that the request carried.
  void handle_discovery_complete(std::uint64_t round) noexcept;
  void handle_committed(const result<void>& outcome);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  /// Begins the commit that stores the role and a master's new term. Does nothing unless that commit is due and the
  /// store is idle.
  void begin_steps();

  /// True once for each complete start. The replica must then begin to work as master or slave.
  [[nodiscard]] bool take_done() noexcept;
  /// Call it when the master serves. An earlier master that has answered during the start still accepts changes, which
  /// it will have to set aside. So it is told on that connection, without waiting for the next search.
  void depose_predecessors();
  /// Refuses the start; the process must end.
  void refuse(const std::string& text);

 private:
  enum class stage { idle, asking, awaiting_candidate, asking_again, ready_to_persist, persisting, done, refused };

  void start_as_slave();
  void store_role_of_master();
  void report_silent_replicas(const std::vector<self_description>& others);
  void decide_start_as_master(const std::vector<self_description>& others);
  /// A replica that has rejected the search must not pass for one that is down. But it does not stop a master's
  /// restart, or else one expired certificate would keep the whole grid from accepting changes.
  [[nodiscard]] result<void> check_rejections(start_kind kind, const std::vector<self_description>& others) const;
  [[nodiscard]] bool may_yield_to(const self_description& other) const;
  /// Whether the master of the later term that `other` knows may be among the silent replicas.
  [[nodiscard]] bool may_await_successor(const self_description& other) const;
  /// Whether a restarting master has met a slave that is being promoted. That slave withdraws if it has heard this
  /// master, so the grid would be left without one if this master yielded too.
  [[nodiscard]] bool must_await_candidate(const std::vector<self_description>& others) const;
  void yield(std::string objection);

  shared_state& shared_;
  stage stage_{stage::idle};
  discovery discovery_;
  instant candidate_decides_at_{};
  bool is_promotion_{false};  // of a running replica
  bool force_{false};
  std::string objection_;
  durable_meta new_meta_;
  std::string term_begun_message_;  // logged once the new term is stored; empty if no term begins
};

}  // namespace muster::replication
