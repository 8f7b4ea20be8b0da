#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store/database_reader.hpp"
#include "muster/grid/replication/store/lmdb_environment.hpp"
#include "muster/grid/replication/store/sealed_value.hpp"

namespace muster::grid::replication {

/// A function that calls the given visitor for each row of a database, table by table.
using row_source = std::function<result<void>(const database_reader::row_visitor&)>;

/// Writes a new `data.mdb`. The file gets that name only when it is complete and durable, so a crash at any instant
/// leaves either the former file or the new one. The caller has locked the directory, and has closed its database.
class database_file {
 public:
  static constexpr const char* unfinished_name = "data.mdb.new";

  /// Creates the new file under a temporary name. `content_bytes_max` limits its size.
  [[nodiscard]] static result<database_file> begin(const std::filesystem::path& directory,
                                                   std::uint64_t content_bytes_max);
  database_file(database_file&&) noexcept = default;
  database_file& operator=(database_file&&) = delete;
  /// Removes the new file unless it is finished.
  ~database_file();

  /// Makes later writes omit the checksums of values, as in format 1.
  void omit_checksums() noexcept { has_checksums_ = false; }
  /// Selects the table for later calls of `append`, and creates it if necessary. Null selects LMDB's main table.
  [[nodiscard]] result<void> select(const char* table, unsigned flags);
  /// Adds a record to the selected table. Ascending keys are fastest. A duplicate key is an error.
  [[nodiscard]] result<void> append(MDB_val key, const lmdb::sealed_value& value);
  /// Writes all rows to the tables of `generation`, and returns their digest.
  [[nodiscard]] result<std::uint64_t> write_rows(std::uint64_t generation, const row_source& rows);
  /// Writes a whole table whose keys are names.
  [[nodiscard]] result<void> write_named(const char* table, const std::map<std::string, bytes, std::less<>>& records);
  /// The new file's inode number and creation time, which distinguish it from any copy.
  [[nodiscard]] bytes identity() const;

  /// Replaces the former file with the new one, and keeps the owner and permissions. Unless `kept_as` is empty, the
  /// former file stays under that name. Returns the new file's size.
  [[nodiscard]] result<std::uint64_t> finish(const std::filesystem::path& kept_as = {});

 private:
  database_file(std::filesystem::path directory, lmdb::environment env)
      : directory_{std::move(directory)}, env_{std::move(env)} {}
  [[nodiscard]] result<void> outcome_of(int status) const;

  std::filesystem::path directory_;
  lmdb::environment env_;
  lmdb::transaction txn_;
  MDB_dbi table_{0};
  std::uint64_t uncommitted_bytes_{0};
  bool has_checksums_{true};
};

/// Returns an unused path in `directory`, such as "damaged-1.mdb".
[[nodiscard]] std::filesystem::path unused_file_name(const std::filesystem::path& directory, std::string_view prefix);

}  // namespace muster::grid::replication
