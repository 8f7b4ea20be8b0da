#pragma once

#include <cstdint>

#include "muster/grid/lineage/position.hpp"

namespace muster::replication {

/// How another history is related to one's own. The names describe the other one.
enum class relation : std::uint8_t {
  other_database,  ///< or one of the two has no database
  // Both have the same terms:
  same,
  behind,
  ahead,
  // Their last terms differ:
  predecessor,  ///< it has a lower number
  successor,    ///< it has a higher number
  rival,        ///< it has the same number: two masters have begun independently
};

/// Which of two histories differs from the other only by terms that restored or cloned copies have begun. If both do,
/// the one that two replicas have gone on with is the *original*. The numbers of a copy's terms prove nothing.
enum class copy_side : std::uint8_t { neither, own, other };

/// Why the other history lacks changes of one's own. The changes that a copy has taken alone do not count.
enum class shortfall : std::uint8_t {
  none,
  lag,           ///< it may yet get them
  by_copy,       ///< a copy has begun a term without them
  by_promotion,  ///< a replica was promoted without them, and no force `overrules` them
  given_up,      ///< by force or an import, or by a takeover, which drops only what was never acknowledged
};

struct comparison {
  replication::relation relation{relation::other_database};
  copy_side copy{copy_side::neither};
  replication::shortfall shortfall{shortfall::none};
  serial fork{};  ///< the last change that both have
  /// The other history has a term of `term_origin::decision` that one's own lacks. If both have such a term, only the
  /// one that ends in the higher term overrules.
  bool overrules{false};

  [[nodiscard]] bool has_same_database() const noexcept { return relation != relation::other_database; }
  /// The other history has a later term, which a copy has not merely begun by itself.
  [[nodiscard]] bool is_successor() const noexcept {
    return relation == relation::successor && copy != copy_side::other;
  }
  [[nodiscard]] bool has_same_terms() const noexcept {
    return relation == relation::same || relation == relation::behind || relation == relation::ahead;
  }

  friend bool operator==(const comparison&, const comparison&) = default;
};

/// Replicas and nodes decide by this function whom to follow and to believe.
[[nodiscard]] comparison compare(const history& own, const history& other) noexcept;

/// Whether two replicas hold a change of a term that `own` has and `other` lacks.
[[nodiscard]] bool has_replicated_apart(const history& own, const history& other) noexcept;

}  // namespace muster::replication
