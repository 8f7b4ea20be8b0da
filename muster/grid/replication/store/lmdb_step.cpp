#include "muster/grid/replication/store/lmdb_step.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/sealed_value.hpp"

namespace muster::grid::replication::lmdb {
namespace {

namespace format = database_format;

static_assert(sizeof(std::size_t) == sizeof(std::uint64_t), "MDB_INTEGERKEY compares keys as size_t");

/// The space that a row takes besides its value: LMDB's 8-byte header, the 8-byte key, a 2-byte offset in the page, and
/// the checksum.
constexpr std::uint64_t row_overhead_bytes = 18 + sealed_value::checksum_bytes;

/// The average number of pages that LMDB copies to write a row in the middle of a table. The upper pages of the tree
/// are copied only once for all rows of a commit.
constexpr std::uint64_t pages_per_row = 3;

MDB_val key_of(std::uint64_t& number) noexcept { return {sizeof number, &number}; }

std::uint64_t number_of(const MDB_val& key) noexcept {
  std::uint64_t out = 0;
  std::memcpy(&out, key.mv_data, sizeof out);
  return out;
}

/// A table with numeric keys, open for one transaction.
class table_writer {
 public:
  [[nodiscard]] int open(MDB_txn* txn, const std::string& name) {
    txn_ = txn;
    if (const int status = mdb_dbi_open(txn, name.c_str(), MDB_CREATE | MDB_INTEGERKEY, &table_); status != 0) {
      return status;
    }
    if (const int status = cursor_.open(txn, table_); status != 0) return status;
    MDB_val key{};
    MDB_val value{};
    const int status = cursor_.move(key, value, MDB_LAST);
    if (status == 0) last_key_ = number_of(key);
    return status == MDB_NOTFOUND ? 0 : status;
  }

  /// Uses MDB_APPEND if the key is above all existing keys. LMDB then fills each page completely, whereas an ordinary
  /// insert may split a page into two half-empty ones.
  [[nodiscard]] int put(std::uint64_t number, const sealed_value& value) {
    MDB_val key = key_of(number);
    const bool is_last = !last_key_ || number > *last_key_;
    if (is_last) last_key_ = number;
    return value.put([&](MDB_val& space) {
      return mdb_cursor_put(cursor_.get(), &key, &space, is_last ? MDB_RESERVE | MDB_APPEND : MDB_RESERVE);
    });
  }

  /// Subtracts the checksum of the record with this key from `digest`, if that record exists.
  [[nodiscard]] int subtract(std::uint64_t number, std::uint64_t& digest) {
    if (!last_key_ || number > *last_key_) return 0;
    MDB_val key = key_of(number);
    MDB_val value{};
    const int status = mdb_get(txn_, table_, &key, &value);
    if (status != 0) return status == MDB_NOTFOUND ? 0 : status;
    const auto stored = sealed_value::split(view_of(value));
    if (!stored) return MDB_CORRUPTED;
    digest -= stored->checksum;
    return 0;
  }

  [[nodiscard]] int erase(std::uint64_t number) {
    MDB_val key = key_of(number);
    const int status = mdb_del(txn_, table_, &key, nullptr);
    return status == MDB_NOTFOUND ? 0 : status;
  }

  [[nodiscard]] int measure(std::uint64_t& pages) const {
    MDB_stat stat{};
    const int status = mdb_stat(txn_, table_, &stat);
    pages = stat.ms_branch_pages + stat.ms_leaf_pages + stat.ms_overflow_pages;
    return status;
  }

 private:
  MDB_txn* txn_ = nullptr;
  MDB_dbi table_ = 0;
  cursor cursor_;
  std::optional<std::uint64_t> last_key_;
};

/// Erases the oldest log entries for as long as `should_erase(number, bytes)` returns true.
template <typename Predicate>
int erase_oldest(MDB_txn* txn, Predicate should_erase) {
  MDB_dbi table = 0;
  if (const int status = mdb_dbi_open(txn, format::log_table, MDB_CREATE | MDB_INTEGERKEY, &table); status != 0) {
    return status;
  }
  cursor it;
  if (const int status = it.open(txn, table); status != 0) return status;
  MDB_val key{};
  MDB_val value{};
  int status = it.move(key, value, MDB_FIRST);
  while (status == 0 && should_erase(number_of(key), stored_bytes(value.mv_size - sealed_value::checksum_bytes))) {
    if (const int delete_status = mdb_cursor_del(it.get(), /*flags=*/0); delete_status != 0) return delete_status;
    status = it.move(key, value, MDB_FIRST);
  }
  return status == MDB_NOTFOUND ? 0 : status;
}

}  // namespace

int write_rows(MDB_txn* txn, std::uint64_t generation, const std::vector<row_write>& rows, std::uint64_t& digest,
               std::map<std::uint8_t, std::uint64_t>* tree_pages) {
  std::map<std::uint8_t, table_writer> tables;
  for (const auto& row : rows) {
    const auto [it, is_new] = tables.try_emplace(row.table);
    if (is_new) {
      if (const int status = it->second.open(txn, format::rows_table(generation, row.table)); status != 0) {
        return status;
      }
    }
    if (const int status = it->second.subtract(row.key, digest); status != 0) return status;
    const auto checksum = row.value ? row_checksum(row.table, row.key, *row.value) : 0;
    digest += checksum;
    const int status = row.value ? it->second.put(row.key, {*row.value, checksum}) : it->second.erase(row.key);
    if (status != 0) return status;
  }
  if (tree_pages != nullptr) {
    for (const auto& [number, table] : tables) {
      if (const int status = table.measure((*tree_pages)[number]); status != 0) return status;
    }
  }
  return 0;
}

int drop_rows_except(MDB_txn* txn, std::uint64_t generation) {
  std::vector<std::string> names;
  if (const int status = environment::list_tables(txn, names); status != 0) return status;
  for (const std::string& name : names) {
    const auto parsed = format::parse_rows_table(name);
    if (!parsed || parsed->generation == generation) continue;
    MDB_dbi table = 0;
    if (const int status = mdb_dbi_open(txn, name.c_str(), MDB_INTEGERKEY, &table); status != 0) return status;
    if (const int status = mdb_drop(txn, table, /*del=*/1); status != 0) return status;
  }
  return 0;
}

int append_log(MDB_txn* txn, const std::vector<log_entry>& entries) {
  if (entries.empty()) return 0;
  table_writer log;
  if (const int status = log.open(txn, format::log_table); status != 0) return status;
  for (const auto& entry : entries) {
    const sealed_value change{entry.change.view(), change_checksum(entry.number, entry.change.view())};
    if (const int status = log.put(entry.number.value(), change); status != 0) return status;
  }
  return 0;
}

int trim_log(MDB_txn* txn, serial below) {
  if (below.value() == 0) return 0;
  return erase_oldest(txn, [below](std::uint64_t number, std::uint64_t) { return number < below.value(); });
}

int shorten_log(MDB_txn* txn, std::uint64_t bytes_to_free, serial keep_from) {
  std::uint64_t erased_bytes = 0;
  return erase_oldest(txn, [&](std::uint64_t number, std::uint64_t size) {
    if (erased_bytes >= bytes_to_free || number >= keep_from.value()) return false;
    erased_bytes += size;
    return true;
  });
}

int clear_log(MDB_txn* txn) {
  MDB_dbi table = 0;
  const int status = mdb_dbi_open(txn, format::log_table, MDB_CREATE | MDB_INTEGERKEY, &table);
  return status != 0 ? status : mdb_drop(txn, table, /*del=*/0);
}

int put_meta(MDB_txn* txn, std::string_view key, byte_view value) {
  MDB_dbi table = 0;
  if (const int status = mdb_dbi_open(txn, format::meta_table, MDB_CREATE, &table); status != 0) return status;
  return sealed_value{value, named_checksum(key, value)}.put(txn, table, value_of(key));
}

std::uint64_t stored_bytes(std::uint64_t value_bytes) noexcept { return value_bytes + row_overhead_bytes; }

std::uint64_t estimate_pages(const commit& step, std::uint64_t page_bytes, std::uint64_t high_water_pages) noexcept {
  std::uint64_t pages = step_overhead_pages + step.meta.size() / page_bytes;
  std::uint64_t pages_copied = 0;
  std::uint64_t new_row_bytes = 0;
  for (const auto& row : step.rows) {
    // A new row's key is the serial of the change that creates it, so new rows go to the end of their table, where
    // they share pages. We therefore add up their bytes instead of counting `pages_per_row` for each. Otherwise the
    // estimate would be far too high for a large batch, as when a slave catches up.
    if (row.value && !step.log_append.empty() && row.key >= step.log_append.front().number.value()) {
      new_row_bytes += stored_bytes(row.value->size());
    } else {
      pages_copied += pages_per_row;
      pages += row.value ? row.value->size() / page_bytes : 0;
    }
  }
  // An ordinary commit copies each existing page at most once, so it cannot copy more pages than the database has. A
  // commit that stores a snapshot fills new tables, and may need more pages than that.
  pages += step.operation == commit::kind::changes ? std::min(pages_copied, high_water_pages) : pages_copied;
  pages += 2 * new_row_bytes / page_bytes;  // doubled to allow for pages that are not full
  std::uint64_t log_bytes = 0;
  for (const auto& entry : step.log_append) {
    log_bytes += stored_bytes(entry.change.size_bytes());
    pages += entry.change.size_bytes() / page_bytes;
  }
  return pages + 2 * log_bytes / page_bytes;
}

int measure_size_change(MDB_txn* txn, std::uint64_t generation, const std::vector<row_write>& rows, size_change& out) {
  out = {};
  std::set<std::pair<std::uint8_t, std::uint64_t>> measured_keys;
  for (const auto& row : rows) {
    if (row.value) out.added += stored_bytes(row.value->size());
    if (!measured_keys.emplace(row.table, row.key).second) continue;
    MDB_dbi table = 0;
    int status = mdb_dbi_open(txn, format::rows_table(generation, row.table).c_str(), MDB_INTEGERKEY, &table);
    if (status == 0) {
      std::uint64_t number = row.key;
      MDB_val key = key_of(number);
      MDB_val value{};
      status = mdb_get(txn, table, &key, &value);
      if (status == 0) out.removed += stored_bytes(value.mv_size - sealed_value::checksum_bytes);
    }
    if (status != 0 && status != MDB_NOTFOUND) return status;
  }
  return 0;
}

}  // namespace muster::grid::replication::lmdb
