#pragma once

#include <optional>
#include <string>
#include <variant>

#include "muster/base/instant.hpp"
#include "muster/grid/replication/position.hpp"

namespace muster::grid::replication {

/// The conditions that a replica reports to operators. Code decides by these types, never by their text.
namespace conditions {

/// The replica has set its corrupt database aside.
struct database_lost {
  /// The serial that a slave must have so that this master can restore its database from that slave. Not set on a slave
  /// or with an arbiter.
  std::optional<serial> needed_from_slave;
};
struct cannot_follow {
  std::string reason;
};
/// A master that runs on a restored or cloned database has contacted this slave, but the slave's own searches do not
/// reach that master's address.
struct unlisted_copy {
  std::string master;
  std::string location;
};
struct stepped_down {
  std::string reason;
};
struct start_refused {
  std::string reason;
};
/// The outcome of a write is unknown, so the process must exit.
struct storage_failed {
  std::string cause;
};
/// The store has rejected a change, usually because the disk is full. The replica still serves its data.
struct storage_refusal {
  std::string cause;
  instant at;
};
struct arbiter_fault {
  bool is_unreachable{false};  ///< if false, the arbiter answers, but this replica may not claim or renew its record
  std::string cause;

  friend bool operator==(const arbiter_fault&, const arbiter_fault&) = default;
};
/// This master may have been replaced, and so rejects changes.
struct leadership_unconfirmed {
  std::optional<arbiter_fault> arbiter;
};
/// A node has reported a higher term than this master's, or another database while this master is empty and alone. So
/// the grid's data is probably elsewhere.
struct higher_term_seen {
  std::string evidence;
};
struct awaits_bootstrap {
  std::string blocker{};  ///< why `muster bootstrap` would fail, and the remedy; may be empty
};

}  // namespace conditions

using condition =
    std::variant<conditions::database_lost, conditions::cannot_follow, conditions::unlisted_copy,
                 conditions::stepped_down, conditions::start_refused, conditions::storage_failed,
                 conditions::storage_refusal, conditions::arbiter_fault, conditions::leadership_unconfirmed,
                 conditions::higher_term_seen, conditions::awaits_bootstrap>;

/// Describes a condition in one sentence, for the log, for `/health` and for errors returned to callers.
[[nodiscard]] std::string to_text(const condition& value, const std::string& replica_name);

}  // namespace muster::grid::replication
