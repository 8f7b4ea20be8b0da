// Fuzzes the encoded changes and database rows of the registry's catalog. A slave receives such bytes from the master,
// and each replica reads them from its disk. Any input that decodes must survive a round trip, and must be safe to
// apply to a catalog.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/catalog/apply.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/loader.hpp"
#include "muster/grid/catalog/row_cursor.hpp"
#include "muster/grid/registry/replica/backup.hpp"
#include "muster/grid/registry/replica/catalog_machine.hpp"

namespace fuzz_change {
namespace {

using muster::byte_view;
using muster::bytes;
namespace catalog = muster::grid::catalog;

void apply_and_load(const catalog::change& decoded) {
  catalog::state current;
  std::vector<catalog::row> rows;
  if (!catalog::replay(current, decoded, /*serial=*/1, rows)) return;
  catalog::loader loader;
  for (const auto& row : rows) {
    if (row.value) MUSTER_INVARIANT(loader.add(row.table, row.key, *row.value).has_value(), "written rows can be read");
  }
  const auto loaded = loader.finish();
  MUSTER_INVARIANT(loaded.has_value(), "written rows can be loaded");
  MUSTER_INVARIANT(*loaded == current, "loading gives the state that was written");
}

void read_change(byte_view content) {
  const auto decoded = catalog::decode(content);
  if (!decoded) return;
  const bytes encoded = catalog::encode(*decoded);
  const auto round_trip = catalog::decode(encoded);
  MUSTER_INVARIANT(round_trip.has_value(), "an encoded value can be decoded");
  MUSTER_INVARIANT(catalog::encode(*round_trip) == encoded, "a round trip gives the same value");
  MUSTER_INVARIANT(!catalog::describe(*decoded).empty(), "every change can be described");
  apply_and_load(*decoded);
}

void read_row(std::uint8_t table, byte_view content) {
  catalog::loader loader;
  const bool is_added = loader.add(table, /*key=*/1, content).has_value();
  const auto loaded = loader.finish();
  if (!is_added || !loaded) return;
  catalog::row_cursor cursor{*loaded};
  MUSTER_INVARIANT(cursor.next().has_value(), "the loaded state has a row");
  MUSTER_INVARIANT(!cursor.next().has_value(), "the loaded state has only one row");
}

void read_snapshot_chunk(byte_view content) {
  muster::grid::registry::catalog_machine machine;
  std::vector<muster::grid::replication::row_write> rows;
  if (const auto sink = machine.begin_install(); sink->add(content, rows)) (void)sink->finish();
}

void read_backup_stream(byte_view content) {
  const auto next_piece = [&]() -> muster::result<bytes> {
    const byte_view piece = content.first(std::min<std::size_t>(content.size(), 7));
    content = content.subspan(piece.size());
    return bytes{piece.begin(), piece.end()};
  };
  (void)muster::grid::registry::read_row_stream(next_piece, [](auto&&...) { return muster::result<void>{}; });
}

void run(const std::uint8_t* data, std::size_t size) {
  const byte_view content{data, size};
  read_change(content);
  read_snapshot_chunk(content);
  read_backup_stream(content);
  if (!content.empty()) read_row(/*table=*/content.front(), content.subspan(1));
}

const fuzz::target registered{"change", run};

}  // namespace
}  // namespace fuzz_change
