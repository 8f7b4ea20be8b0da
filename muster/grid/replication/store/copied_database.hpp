#pragma once

#include "muster/base/result.hpp"
#include "muster/grid/replication/options.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"

namespace muster::grid::replication {

/// Marks a restored or copied database, so that the next master that starts on it begins a new term (as in Raft). The
/// original database may have received more changes after the copy was made, and other replicas may have them. In
/// the old term, the master would reuse those changes' serial numbers.
/// `configured` is passed to `replication::mark_restored`.
[[nodiscard]] result<void> mark_for_new_term(replication::lmdb_store& store, const options& configured = {});

}  // namespace muster::grid::replication
