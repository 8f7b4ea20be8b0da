#include "muster/grid/replication/checks/copy_checks.hpp"

#include <tuple>

namespace muster::grid::replication {

bool has_succeeded(const self_description& copy, const self_description& original) noexcept {
  if (lineage::has_replicated_apart(copy.history, original.history)) return true;
  const bool is_followed = copy.evidence.has_active_slaves || copy.phase == phase::active;
  return is_followed && !original.evidence.has_active_slaves &&
         lineage::terms_apart(original.history, copy.history).empty() &&
         original.history.last == lineage::fork_point(copy.history, original.history);
}

bool is_stray_copy(const self_description& other, const self_description& self) noexcept {
  return lineage::compare(self.history, other.history).copy == lineage::copy_side::other && !has_succeeded(other, self);
}

bool outranks_twin(const self_description& self, const self_description& twin) noexcept {
  const auto rank = [](const self_description& one) {
    return std::tuple{one.history.replicated, one.evidence.has_active_slaves, one.history.last};
  };
  return rank(self) > rank(twin) || (rank(self) == rank(twin) && twin.phase == phase::stepped_down);
}

bool restores_lost_master(const durable_meta& own, const history& source) noexcept {
  // The stored `acknowledged` lags behind the replies to callers, so `source` must have every change up to `last`.
  return own.lost && own.last_role == role::master &&
         lineage::compare(own.lost->history, source).relation == lineage::relation::same;
}

}  // namespace muster::grid::replication
