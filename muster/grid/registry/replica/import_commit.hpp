#pragma once

#include "muster/base/prng.hpp"
#include "muster/grid/catalog/transfer/registry_data.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store.hpp"

namespace muster::grid::registry {

/// Builds the commit that replaces the database's content with `imported`. `meta` is the database's current metadata.
/// Like a new master, the import begins a new term. The imported data is not in the replication log, so the slaves must
/// catch up from a snapshot.
[[nodiscard]] replication::commit import_commit(replication::durable_meta meta,
                                                const catalog::transfer::validated_data& imported, prng& random);

}  // namespace muster::grid::registry
