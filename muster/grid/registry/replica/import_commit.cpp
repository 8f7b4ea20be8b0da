#include "muster/grid/registry/replica/import_commit.hpp"

#include <utility>

#include "muster/grid/catalog/row_cursor.hpp"

namespace muster::grid::registry {

replication::commit import_commit(replication::durable_meta meta, const catalog::transfer::validated_data& imported,
                                  prng& random) {
  auto& history = meta.history;
  if (!history.has_database()) history.database = uuid::random(random);
  const auto first = lineage::next(history.last);
  history.terms.begin({history.terms.current().number + 1, uuid::random(random)}, first);
  // The key of a new row is the serial number of the change that adds it. Advance the serial number past the imported
  // keys, so that later rows do not reuse them.
  history.last = history.acknowledged = lineage::serial{first.value() + imported.last_row_key};
  meta.last_role = replication::role::master;
  meta.previous_terms.reset();
  // Forget the disk id under which an arbiter knows this replica. The replica then counts as a master that has run
  // without an arbiter, and may claim the arbiter's record anew.
  meta.disk = {};

  replication::commit commit;
  commit.operation = replication::commit::kind::replacement_swap;
  commit.replacement_begins = true;
  commit.meta = replication::encode(meta);
  catalog::row_cursor rows{imported.state};
  while (auto row = rows.next()) commit.rows.push_back({row->table, row->key, std::move(row->value)});
  return commit;
}

}  // namespace muster::grid::registry
