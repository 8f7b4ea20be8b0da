#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/base/shell_word.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

/// Pure functions that compare replicas and decide whether a slave may follow a master, and whether a master may start
/// or must step down. Master and slave call the same functions, so both report a refusal with the same message.
namespace muster::grid::replication {

[[nodiscard]] inline bool is_serving_master(const self_description& replica) noexcept {
  return replica.role == role::master && replica.phase == phase::serving;
}

/// Whether the replica is starting as master: it still asks the other replicas whether it may serve, or stores its
/// role.
[[nodiscard]] inline bool is_starting_master(const self_description& replica) noexcept {
  return replica.role == role::master && (replica.phase == phase::asking || replica.phase == phase::storing_role);
}

/// Whether a database has had no change except the creation of its first token. Such a database may come from a replica
/// that lost its disk and bootstrapped again.
[[nodiscard]] inline bool is_newly_bootstrapped(const history& own) noexcept { return own.last <= serial{1}; }

/// Whether this database has, or once had, a copy on another replica.
[[nodiscard]] inline bool has_been_replicated(const durable_meta& meta) noexcept {
  return meta.history.replicated > serial{0} || !meta.known_replicas.empty();
}

/// Whether a slave may follow a master, and from which change on.
struct follow_verdict {
  /// The reason of a refusal; nothing if the slave may follow.
  std::optional<refusal> refused;
  /// Tells the operator why the slave is refused, and what to do.
  std::string message;
  /// The last change that slave and master have in common; 0 for a slave that has no database yet.
  serial fork;
  /// The slave holds changes after `fork`. It must save them to a file (a *diverged tail*) and drop them.
  bool has_tail{false};
};

/// Decides whether `slave` may follow `master`. A slave that has no database yet may follow any master. Other slaves
/// may be refused for these reasons: `other_database`, `lower_term` (the master's term is lower), `split_brain`, and
/// `lost_acknowledged` (the master lacks changes that the slave knows to be replicated: see `history::replicated`). A
/// slave may drop changes that only it has stored, because the operator accepted their loss by promoting another
/// replica. That does not hold if the master is a copy (copy_checks.hpp), or has the same term as the slave.
[[nodiscard]] follow_verdict check_follow(const self_description& slave, const self_description& master);

/// Returns the error text for replicas without a common protocol version. It names their versions and says which
/// replica to upgrade.
[[nodiscard]] std::string no_common_version_message(const self_description& left, const self_description& right);
[[nodiscard]] std::string duplicate_name_message(std::string_view name);

/// What happens when a replica starts as master. A *term* is the period in which one master orders the changes.
enum class start_kind : std::uint8_t {
  fresh,      ///< there is no database: begins a new one, with term 1
  restart,    ///< the database was a master's: continues its term
  promotion,  ///< the database was a slave's, or was restored: begins a new term
};

struct start_verdict {
  start_kind kind{start_kind::fresh};
  /// Set if the replica must not start. The text names the other replica and says what to do.
  std::optional<std::string> refused;
  /// The reason for the refusal alone. It omits the advice in `refused`, which applies only to a process that exits.
  std::string cause;
  /// Set if --force overrode a refusal; the text gives its reason.
  std::optional<std::string> overridden;
  /// The replica that caused `refused` or `overridden`. Points into the `others` argument of `check_start`.
  const self_description* conflicting_replica{nullptr};
  /// The number of the term to begin; nothing for a restart without --force. A forced start always begins a term above
  /// all known ones, so that the master's new changes cannot be confused with the changes that it gives up.
  std::optional<std::uint64_t> new_term_number;
  /// The changes of other replicas that a start with --force gives up. Set whenever --force begins a new term in an
  /// existing database, and stored in `durable_meta::abandoned`.
  std::optional<abandoned_history> abandoned{};

  /// The cause of the refusal, followed by the remedy for a failed promotion.
  [[nodiscard]] std::string cause_for_promotion(bool is_forced) const {
    const bool is_only_ahead = !is_forced && conflicting_replica->role == role::slave;
    return cause + (is_only_ahead ? "; promote that replica, or discard its newer changes with --force" : "");
  }
};

/// Decides whether `self` may start as master. `others` are the replicas that answered, without `self`. The start is
/// refused if another replica
/// - runs under the same name, unless it is an old master that `self` has replaced;
/// - is a master that `self` has not replaced. A master of another database counts too, unless `self` resumes a stored
///   role (`options::keeps_role`) and has had a slave;
/// - has a higher term, unless `is_role_vacant`;
/// - has the whole history of `self` and further changes;
/// - holds changes that `self` lacks, and whose callers may have been told of success (`history::acknowledged`);
/// - has a database while `self` has none.
///
/// A replica on a copied database that will step down for `self`, or follow it, does not prevent the start. --force
/// overrides these refusals, but it overrides the first one only together with --readonly.
///
/// `self` has *replaced* a master that has the same database and a lower term. If that master still serves, the
/// failover must also be *final*: the current term of `self` must have had a change or a slave, or that master must
/// have another name. Until then the failover can be undone.
///
/// Two kinds of changes on another replica do not prevent a restart, because `self` gave them up when it began its
/// term:
/// - changes that `self` gave up with --force;
/// - changes that the master of a lower term committed but did not replicate to a slave, if the failover is final.
[[nodiscard]] start_verdict check_start(const self_description& self, const durable_meta& meta,
                                        const std::vector<self_description>& others, const options& options);

/// Returns why the running master `self` must step down, or nothing if it may continue. It must step down if `other`
/// has a higher term, is a slave with more changes in the same term, or is a master with the same term number. Of two
/// masters in the very same term, one continues if it `outranks_twin`. A master that is still starting or is read-only
/// is ignored. If that master begins to serve, it announces itself immediately, and this check runs again. If one
/// replica runs on a restored or cloned copy of the other's database, the rules of copy_checks.hpp apply instead.
[[nodiscard]] std::optional<std::string> reason_to_step_down(const self_description& self,
                                                             const self_description& other);

/// Whether the master `self`, which must step down for `other`, continues as a slave. A replica that is `configured` as
/// the master does so only if its successor is serving. Until then it may get its role back, or the successor may turn
/// out to have the same name.
[[nodiscard]] bool may_become_slave(const self_description& self, const self_description& other, role configured);

/// Whether a former master may resume its role without losing data, because the operator has restored the configuration
/// from before a promotion. `self` must be configured as the master. Every replica that it knows must be a slave that
/// has no master, and no change that `self` lacks.
[[nodiscard]] bool is_role_vacant(const self_description& self, const durable_meta& meta,
                                  const std::vector<self_description>& others, const options& options);

/// Returns the command line that replaces the data of `replica` with the master's, in backticks for use in a message.
[[nodiscard]] inline std::string rejoin_command(std::string_view replica) {
  return "`muster replicas rejoin " + shell_word(replica) + '`';
}

}  // namespace muster::grid::replication
