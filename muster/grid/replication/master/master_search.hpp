#pragma once

#include <optional>
#include <string>

#include "muster/grid/replication/common/peer_search.hpp"
#include "muster/grid/replication/master/log_shipper.hpp"

namespace muster::grid::replication {

/// Why a master must step down, and what it does next.
struct step_down {
  std::string reason;
  bool becomes_slave{false};  ///< if false, the replica still reports the role master, but accepts no changes
  /// Whether this master steps down for a master with a higher term, rather than because of a split brain or a cloned
  /// disk. If that master gives up its role, this one may resume.
  bool has_successor{false};
};

/// A master's regular search for other masters. A search also announces this master to the other replicas.
class master_search {
 public:
  master_search(shared_state& shared, const log_shipper& slaves, instant now) noexcept
      : shared_{shared}, slaves_{slaves}, due_{now} {}

  void begin(instant now);
  /// Schedules the next search as soon as possible, but at least one second after the previous one began.
  void hurry(instant now);
  [[nodiscard]] instant due() const noexcept { return due_; }
  [[nodiscard]] peer_search& round() noexcept { return round_; }
  [[nodiscard]] const peer_search& round() const noexcept { return round_; }

  /// Decides from another replica's description whether this master must step down. If the other replica is a master
  /// that this one can ignore, it is only logged.
  [[nodiscard]] std::optional<step_down> observe(const self_description& other, instant now);
  /// Logs that this master becomes a slave, and returns the matching `step_down`.
  [[nodiscard]] step_down become_slave(const std::string& evidence);

 private:
  void report_other_master(const self_description& other);

  shared_state& shared_;
  const log_shipper& slaves_;
  peer_search round_;
  instant due_;
  instant began_at_{};
  std::string reported_master_;
};

}  // namespace muster::grid::replication
