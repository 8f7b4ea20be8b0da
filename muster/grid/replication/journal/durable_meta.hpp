#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::replication {

/// Records the changes of other replicas that a master gave up by starting with --force. `term` is the highest term
/// number that the master knew at that start. `last` is the highest serial (change number) of the other replicas.
struct abandoned_history {
  std::uint64_t term{0};
  serial last;

  friend bool operator==(const abandoned_history&, const abandoned_history&) = default;
};

/// A role that a replica has taken at run time, and that overrides the configured one. It applies until the replica is
/// renamed.
struct persisted_role {
  std::string name;
  replication::role role{};

  friend bool operator==(const persisted_role&, const persisted_role&) = default;
};

/// The metadata that remains of a database that the replica has set aside as corrupt.
struct lost_database {
  replication::history history;  ///< empty if the metadata was corrupt too

  friend bool operator==(const lost_database&, const lost_database&) = default;
};

/// The metadata that a replica stores together with its data and its log. `commit::meta` is the encoded form.
struct durable_meta {
  replication::history history;
  /// The role of the replica that last wrote this database; nothing before the first start. If this is not `master`, a
  /// start as master begins a new term.
  std::optional<role> last_role;
  /// The other replicas that this replica has met; the newest entry is last. A starting master asks them whether it may
  /// serve.
  std::vector<replica_info> known_replicas;
  /// `history.terms` as it was before this master began its term. It is kept until the master commits a change or a
  /// slave follows it. Before that, no other replica depends on the new term, so a restart as a slave undoes the term
  /// by restoring this value.
  std::optional<lineage::lineage> previous_terms{};
  /// Set if this master began its term with --force. When the master restarts, the changes that it gave up may still be
  /// on other replicas. This record lets it start without --force.
  std::optional<abandoned_history> abandoned{};
  std::optional<persisted_role> appointed{};
  /// The id under which an arbiter's record lists this database. It is reset whenever that listing no longer proves
  /// that the data is up to date: after a restore, and under a master without the arbiter.
  uuid disk{};
  /// Set from the loss of a corrupt database until the replica has copied another one. Meanwhile `history` is empty,
  /// but the replica must not act as a new replica.
  std::optional<lost_database> lost{};

  friend bool operator==(const durable_meta&, const durable_meta&) = default;
};

[[nodiscard]] bytes encode(const durable_meta& meta);
/// Fails with `corrupt` if the input is malformed, and with `incompatible` if a later version of the program wrote it.
[[nodiscard]] result<durable_meta> decode_meta(byte_view input);

/// Returns `meta` without its `last_role`, for a database that was restored from a backup or copied. A master that
/// starts with this database then begins a new term. The old term cannot continue, because other replicas may hold
/// changes of that term that are newer than the backup, and the master would reuse their serials. The mark ends when
/// the replica follows a master. If the replica that is `configured` would start as a slave because of the
/// `last_role`, it still does.
[[nodiscard]] result<bytes> mark_restored(byte_view meta, const options& configured = {});

/// The metadata of the empty database that replaces a corrupt one. `verified` is the corrupt database's metadata, or
/// empty if it is unreadable.
[[nodiscard]] durable_meta after_loss(const durable_meta& verified);

[[nodiscard]] role role_at_start(const options& configured, const durable_meta& meta);

}  // namespace muster::grid::replication
