#pragma once

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/replication/discovery.hpp"
#include "muster/replication/history_checks.hpp"
#include "muster/replication/shared_state.hpp"

namespace muster::replication {

/// Starts a replica. A master first asks the known replicas whether it may serve. Both master and slave then persist
/// their role before they do anything else.
class starter {
 public:
  explicit starter(shared_state& shared) noexcept : shared_{shared} {}

  void start(instant now);
  void handle_description(peer_id from, const description& received, instant now);
  void handle_discovery_complete(std::uint64_t round) noexcept;
  void handle_committed(const result<void>& outcome);
  void handle_tick(instant now);
  [[nodiscard]] instant next_deadline() const noexcept;
  /// Begins the commit that stores the role (and a master's new term), if it is due and no other commit is running.
  void begin_steps();

  /// Whether the start is complete, so that the replica may begin to work as master or slave.
  [[nodiscard]] bool done() const noexcept { return step_ == step::done; }
  /// Refuses the start; the process must end.
  void refuse(const std::string& text);

 private:
  enum class step { idle, asking, ready_to_persist, persisting, done, refused };

  void decide();

  shared_state& shared_;
  step step_{step::idle};
  discovery round_;
  durable_meta new_meta_;
  std::string term_begun_message_;
};

}  // namespace muster::replication
