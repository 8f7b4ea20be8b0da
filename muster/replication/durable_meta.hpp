#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/replication/messages.hpp"
#include "muster/replication/position.hpp"

namespace muster::replication {

/// The changes of other replicas that a master gave up when it started with --force: those in terms up to `term` with
/// serials up to `last`.
struct abandoned_history {
  std::uint64_t term{0};
  serial last;

  friend bool operator==(const abandoned_history&, const abandoned_history&) = default;
};

/// The decoded form of `commit::meta`, which every commit stores beside its rows and log entries.
struct durable_meta {
  replication::history history;
  /// The role of the replica that last wrote this database; nothing before the first start. A master begins a new term
  /// unless this is `master`.
  std::optional<role> last_role;
  /// The other replicas of this database that this one has met, the most recent at the end. A starting master asks them
  /// whether it may serve.
  std::vector<replica_info> known_replicas;
  /// `history.terms` as it was before this master began its term. It is kept until the term has a change or a slave.
  /// Until then no other replica depends on the term, so this value is restored if the replica restarts as a slave.
  std::optional<lineage> previous_terms{};
  /// The changes that the present term's master gave up with --force. After a restart it does not need --force again to
  /// ignore them.
  std::optional<abandoned_history> abandoned{};

  friend bool operator==(const durable_meta&, const durable_meta&) = default;
};

[[nodiscard]] bytes encode(const durable_meta& meta);
/// `corrupt`, or `incompatible` if a later version of the program wrote the input.
[[nodiscard]] result<durable_meta> decode_meta(byte_view input);

/// Returns `meta` without its `last_role`, for a database that was restored from a backup or copied. Its next master
/// then begins a new term. It must, because other replicas may already have used the serials that follow the backup.
[[nodiscard]] result<bytes> mark_restored(byte_view meta);

}  // namespace muster::replication
