#pragma once

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/position.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

/// Pure functions that decide which database wins when a restored or cloned *copy* meets the *original*: the history
/// that has continued without the copy. See docs/internals/adr/0033-a-machine-knows-its-grid.md.
namespace muster::grid::replication {

/// Whether a restored or cloned copy of a database has replaced the original. That is the case if either of these
/// holds:
/// - two replicas hold a change that was made on the copy;
/// - a slave follows the copy, while the original has no slave and no later change or term.
///
/// `compare` must have identified `copy` as a copy.
[[nodiscard]] bool has_succeeded(const self_description& copy, const self_description& original) noexcept;

/// Whether `other` runs on a copy of the database of `self`, and that copy has not replaced the original.
[[nodiscard]] bool is_stray_copy(const self_description& other, const self_description& self) noexcept;

/// *Twins* are two masters in the same term, one of which runs on a clone of the other's disk. Returns whether `self`
/// should stay the master. It compares the replicated changes, then who has active slaves, then the last change.
[[nodiscard]] bool outranks_twin(const self_description& self, const self_description& twin) noexcept;

/// Whether a master that has lost its database to corruption can safely restore it from the replica with the history
/// `source`. That replica must have every change that the master may have acknowledged.
[[nodiscard]] bool restores_lost_master(const durable_meta& own, const history& source) noexcept;

}  // namespace muster::grid::replication
