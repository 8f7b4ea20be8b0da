#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "muster/replication/durable_meta.hpp"
#include "muster/replication/messages.hpp"
#include "muster/replication/options.hpp"
#include "muster/replication/position.hpp"

/// The decisions of replication, as pure functions of the replicas' descriptions. Master and slave call the same
/// functions, so they refuse each other with the same error message.
namespace muster::replication {

[[nodiscard]] inline bool is_serving_master(const self_description& replica) noexcept {
  return replica.role == role::master && replica.phase == phase::serving;
}

/// Whether a slave may follow a master, and from which change on.
struct follow_verdict {
  /// The reason of a refusal; nothing if the slave may follow.
  std::optional<refusal> refused;
  /// Tells the operator why the slave is refused, and what to do.
  std::string message;
  /// The last change that both have in common; 0 for a slave that has no database yet.
  serial fork;
  /// The slave holds changes after `fork`. It must save them to a file (a *diverged tail*) and drop them.
  bool has_tail{false};
};

/// A slave that has no database yet may follow any master. Otherwise the reasons for a refusal are `other_database`,
/// `lower_term` (of the master), `split_brain`, and `lost_acknowledged` (the master lacks acknowledged changes that
/// both the slave and another replica have held).
[[nodiscard]] follow_verdict check_follow(const self_description& slave, const self_description& master);

/// Names the versions of both replicas and says which one to upgrade.
[[nodiscard]] std::string no_common_version_message(const self_description& left, const self_description& right);
[[nodiscard]] std::string duplicate_name_message(std::string_view name);

/// The effect of a start as master. A *term* is the period in which one master orders the changes.
enum class start_kind : std::uint8_t {
  fresh,      ///< there is no database: begins a new one, with term 1
  restart,    ///< the database was a master's: continues its term
  promotion,  ///< the database was a slave's, or was restored: begins a new term
};

struct start_verdict {
  start_kind kind{start_kind::fresh};
  /// Set if the replica must not start. The text names the other replica and says what to do.
  std::optional<std::string> refused;
  /// Set if --force overrode a refusal; the text gives its reason.
  std::optional<std::string> overridden;
  /// The element of `others` that caused `refused` or `overridden`.
  const self_description* conflicting_replica{nullptr};
  /// The number of the term to begin; nothing for a restart without --force. A forced start always begins a term above
  /// all known ones, so that its changes cannot be confused with those that it gives up.
  std::optional<std::uint64_t> new_term_number;
  /// With a new term and --force: the value for `durable_meta::abandoned`.
  std::optional<abandoned_history> abandoned{};
};

/// Decides whether `self` may start as master. `others` are the replicas that answered, without `self`. The start is
/// refused if another replica
/// - runs under the same name and is not a replaced master (--force overrides this only together with `read_only`);
/// - is a master, even of another database, that `self` has not replaced;
/// - has a higher term;
/// - has the whole history of `self` and further changes, or has acknowledged changes that `self` lacks;
/// - has a database while `self` has none.
///
/// Two kinds of changes on another replica do not prevent a restart, because `self` gave them up when it began its
/// term:
/// - changes that `self` gave up with --force;
/// - changes that only the master of a lower term has committed, once the term of `self` has a change or a slave.
[[nodiscard]] start_verdict check_start(const self_description& self, const durable_meta& meta,
                                        const std::vector<self_description>& others, const options& options);

/// Why the running master `self` must step down. It must do so if `other` has a higher term, or is a master with the
/// same term number as `self`. Nothing if `self` may continue. A master that is still starting or is read-only is no
/// reason to step down: if it begins to serve, it announces itself immediately.
[[nodiscard]] std::optional<std::string> reason_to_step_down(const self_description& self,
                                                             const self_description& other);

}  // namespace muster::replication
