#pragma once

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/discovery.hpp"
#include "muster/grid/replication/history_checks.hpp"
#include "muster/grid/replication/shared_state.hpp"

namespace muster::replication {

/// Starts a replica. A master first asks the known replicas whether it may serve. Both master and slave then persist
/// their role before they do anything else.
class starter {
 public:
  explicit starter(shared_state& shared) noexcept : shared_{shared} {}

  void start(instant now);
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

  /// Whether the start is complete, so that the replica may begin to work as master or slave.
  [[nodiscard]] bool done() const noexcept { return stage_ == stage::done; }
  /// Refuses the start; the process must end.
  void refuse(const std::string& text);

 private:
  enum class stage { idle, asking, ready_to_persist, persisting, done, refused };

  void decide_start_as_master();

  shared_state& shared_;
  stage stage_{stage::idle};
  discovery discovery_;
  durable_meta new_meta_;
  std::string term_begun_message_;  // logged once the new term is stored; empty if no term begins
};

}  // namespace muster::replication
