// An LMDB file, as a replica or an agent finds it at its start. If its pages pass, LMDB must find the same records.

#include "fuzz/target.hpp"
#include "muster/grid/replication/store/page_reader.hpp"

#include <fstream>

#include "muster/base/invariant.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_reader.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "tests/support/scratch_directory.hpp"
#include "tests/support/store_content.hpp"

namespace fuzz_lmdb_pages {
namespace {

namespace lmdb = muster::grid::replication::lmdb;

using records = std::vector<std::pair<std::string, std::string>>;
/// By the table's name. The list of tables has the empty name.
using tables = std::map<std::string, records>;

std::string text_of(muster::byte_view content) { return {content.begin(), content.end()}; }

/// Returns nothing if Muster would not give the file to LMDB as it is.
std::optional<tables> read_pages(const std::filesystem::path& file) {
  auto pages = lmdb::page_reader::open(file);
  if (!pages) return std::nullopt;
  tables out;
  std::map<std::string, lmdb::tree> named;
  const auto read = [&](const std::string& name, const lmdb::tree& table, unsigned flags) {
    return pages->read(table, flags, [&, &found = out[name]](const lmdb::page_reader::record& record) {
      found.emplace_back(text_of(record.key), text_of(record.value));
      if (name.empty() && record.table) named.emplace(text_of(record.key), *record.table);
      return muster::result<void>{};
    });
  };
  bool is_sound = read("", pages->header().main, /*flags=*/0).has_value();
  for (const auto& [name, table] : named) {
    // LMDB cannot be asked for a name with a zero byte.
    if (name.empty() || name.find('\0') != std::string::npos) continue;
    is_sound = read(name, table, table.flags & MDB_INTEGERKEY) && is_sound;
  }
  if (!is_sound || !pages->check_free_list() || pages->has_hidden_commit()) return std::nullopt;
  return out;
}

/// Walks through the table, and also searches for each key.
records read_with_lmdb(const lmdb::transaction& reading, const std::string& name) {
  MDB_dbi table{};
  lmdb::cursor cursor;
  MUSTER_INVARIANT(mdb_dbi_open(reading.get(), name.empty() ? nullptr : name.c_str(), 0, &table) == 0 &&
                       cursor.open(reading.get(), table) == 0,
                   "LMDB opens each table that has passed");
  records out;
  for (MDB_val key{}, value{}; cursor.move(key, value, MDB_NEXT) == 0;) {
    MUSTER_INVARIANT(mdb_get(reading.get(), table, &key, &value) == 0, "LMDB finds each key that it lists");
    out.emplace_back(lmdb::text_of(key), lmdb::text_of(value));
  }
  return out;
}

void run(const std::uint8_t* data, std::size_t size) {
  static const muster::tests::scratch_directory scratch;
  const auto file = scratch.path() / "data.mdb";
  std::ofstream{file, std::ios::binary} << text_of({data, size});

  if (auto database = muster::grid::replication::database_reader::open(scratch.path())) {
    muster::tests::content_reader visitor;
    (void)database->read_all(visitor);
  }

  const auto passed = read_pages(file);
  if (!passed) return;
  auto environment =
      lmdb::environment::open(scratch.path(), {.map_bytes = size,
                                               .read_only = true,
                                               .without_lock_file = true,
                                               .tables_max = muster::grid::replication::database_format::tables_max});
  lmdb::transaction reading;
  MUSTER_INVARIANT(environment && environment->begin_read(reading) == 0, "LMDB opens a file that has passed");
  for (const auto& [name, expected] : *passed) {
    MUSTER_INVARIANT(read_with_lmdb(reading, name) == expected, "LMDB finds the records that have passed");
  }
}

const fuzz::target registered{"lmdb_pages", run};

}  // namespace
}  // namespace fuzz_lmdb_pages
