#include "muster/grid/replication/copy_checks.hpp"

#include <algorithm>
#include <tuple>

namespace muster::replication {
namespace {

bool differs_only_as_copy(const history& own, const history& other) noexcept {
  const auto apart = terms_apart(own, other);
  return !apart.empty() && std::ranges::all_of(apart, &term::is_begun_by_copy, &lineage_step::term);
}

/// `own` must have a term that `other` lacks.
bool has_replicated_apart(const history& own, const history& other) noexcept {
  return own.replicated >= terms_apart(own, other).front().first;
}

}  // namespace

bool is_copy_beside(const history& copy, const history& original) noexcept {
  if (copy.database != original.database || !differs_only_as_copy(copy, original)) return false;
  // Of two copies, the one that the grid has gone on with is the original.
  return !differs_only_as_copy(original, copy) ||
         (has_replicated_apart(original, copy) && !has_replicated_apart(copy, original));
}

bool has_succeeded(const self_description& copy, const self_description& original) noexcept {
  if (has_replicated_apart(copy.history, original.history)) return true;
  const bool is_followed = copy.evidence.has_active_slaves || copy.phase == phase::active;
  return is_followed && !original.evidence.has_active_slaves && terms_apart(original.history, copy.history).empty() &&
         original.history.last == fork_point(copy.history, original.history);
}

bool is_stray_copy(const self_description& other, const self_description& self) noexcept {
  return is_copy_beside(other.history, self.history) && !has_succeeded(other, self);
}

bool outranks_twin(const self_description& self, const self_description& twin) noexcept {
  const auto rank = [](const self_description& one) {
    return std::tuple{one.history.replicated, one.evidence.has_active_slaves, one.history.last};
  };
  return rank(self) > rank(twin) || (rank(self) == rank(twin) && twin.phase == phase::stepped_down);
}

bool restores_lost_master(const durable_meta& own, const history& source) noexcept {
  // The stored `acknowledged` lags behind the answers, so only `last` is a bound.
  return own.lost && own.last_role == role::master && source.database == own.lost->history.database &&
         source.terms == own.lost->history.terms && source.last == own.lost->history.last;
}

}  // namespace muster::replication
