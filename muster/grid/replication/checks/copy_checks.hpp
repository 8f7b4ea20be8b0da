#pragma once

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

/// Pure functions that decide between a restored or cloned copy of a database and the *original*: the history that
/// went on without it. See docs/internals/adr/0033-a-machine-knows-its-grid.md.
namespace muster::replication {

/// Whether the grid has gone on with the copy: two replicas hold a change of it, or a slave follows it while the
/// original has nothing to lose. `compare` must have found the copy.
[[nodiscard]] bool has_succeeded(const self_description& copy, const self_description& original) noexcept;

/// Whether `other` is a copy that must give way to `self`.
[[nodiscard]] bool is_stray_copy(const self_description& other, const self_description& self) noexcept;

/// Of two masters in the same term, one runs on a clone of the other's disk. Whether `self` has more to show.
[[nodiscard]] bool outranks_twin(const self_description& self, const self_description& twin) noexcept;

/// Whether a master with these metadata gets back all that it may have acknowledged by copying `source`.
[[nodiscard]] bool restores_lost_master(const durable_meta& own, const history& source) noexcept;

}  // namespace muster::replication
