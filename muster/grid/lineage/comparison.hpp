#pragma once

#include <cstdint>

#include "muster/grid/lineage/position.hpp"

namespace muster::grid::lineage {

/// How another history relates to the local one. Each name describes the other history.
enum class relation : std::uint8_t {
  other_database,  ///< the databases differ, or one of the histories has none
  // In the next three cases, both histories have the same terms.
  same,
  behind,
  ahead,
  // In the remaining cases, the last terms of the two histories differ.
  predecessor,  ///< the other history's last term has a lower number
  successor,    ///< the other history's last term has a higher number
  rival,        ///< both last terms have the same number: two masters have started independently
};

/// Which of two histories is a *copy*. A history is a copy if all its extra terms (those that the other lacks) began on
/// a restored or cloned database. If that is true of both, the one whose extra terms were replicated is the *original*.
/// A higher term number does not make a copy authoritative.
enum class copy_side : std::uint8_t { neither, own, other };

/// Why the other history lacks changes of the local one. Changes that were made on a restored or cloned database and
/// never replicated do not count.
enum class lag_cause : std::uint8_t {
  none,
  lag,           ///< the other history is behind, and may still catch up
  by_copy,       ///< a restored or cloned database has begun a new term without the changes
  by_promotion,  ///< a replica was promoted without the changes, and no operator has discarded them
  given_up,      ///< the changes were discarded by force, by an import, or (if unacknowledged) by a failover
};

struct comparison {
  grid::lineage::relation relation{relation::other_database};
  copy_side copy{copy_side::neither};
  grid::lineage::lag_cause lag_cause{lag_cause::none};
  serial fork{};  ///< the last change that both histories have
  /// Whether an operator's decision makes the other history win: it has a term of `term_origin::decision`, such as a
  /// forced promotion, that the local one lacks. If each has such a term, only the history with the higher last term
  /// overrules.
  bool overrules{false};

  [[nodiscard]] bool has_same_database() const noexcept { return relation != relation::other_database; }
  /// Whether the other history has a later term, and is not merely a restored or cloned copy.
  [[nodiscard]] bool is_successor() const noexcept {
    return relation == relation::successor && copy != copy_side::other;
  }
  /// Whether a slave with the other history needs `--force` to become the master. Its forced term or import has given
  /// up only the changes of earlier terms, because the operator may not have known of the others.
  [[nodiscard]] bool blocks_promotion() const noexcept {
    return lag_cause != lag_cause::none && (lag_cause != lag_cause::given_up || relation != relation::successor);
  }
  [[nodiscard]] bool has_same_terms() const noexcept {
    return relation == relation::same || relation == relation::behind || relation == relation::ahead;
  }

  friend bool operator==(const comparison&, const comparison&) = default;
};

/// Compares two histories. Replicas and nodes use the result to decide which replica is authoritative.
[[nodiscard]] comparison compare(const history& own, const history& other) noexcept;

/// Whether any change from the terms that `own` has and `other` lacks has reached a second replica.
[[nodiscard]] bool has_replicated_apart(const history& own, const history& other) noexcept;

}  // namespace muster::grid::lineage
