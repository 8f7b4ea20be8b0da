#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/replication/store.hpp"
#include "muster/grid/replication/store/page_reader.hpp"

namespace muster::grid::replication {

/// Reads a replica's database in any released format (database_format.hpp), and checks all that it reads. It never
/// passes on a record with a wrong checksum. Errors about corruption have the code `corrupt`, and name the file.
///
/// If a replica may be running, the caller must hold a read transaction; see `lmdb::page_reader`.
class database_reader {
 public:
  using row_visitor = std::function<result<void>(std::uint8_t table, std::uint64_t key, byte_view value)>;
  using change_visitor = std::function<result<void>(serial number, byte_view change)>;

  /// Opens the database, and reads its list of tables and its table `meta`. Accepts any LMDB file whose last commit is
  /// known; `check_metadata` reports corrupt metadata or an unsupported format.
  [[nodiscard]] static result<database_reader> open(const std::filesystem::path& directory);

  /// Fails with `corrupt` if the list of tables or the table `meta` is corrupt, and with `incompatible` if the format
  /// is not supported.
  [[nodiscard]] const result<void>& check_metadata() const noexcept { return front_; }
  /// The format's version; 0 if the file does not state one.
  [[nodiscard]] std::uint64_t format() const noexcept { return format_; }
  /// The intact records of the table `meta`. Empty if the reader came across a page that is marked as free, because the
  /// whole table may then be stale.
  [[nodiscard]] const std::map<std::string, bytes, std::less<>>& meta() const noexcept { return meta_; }
  [[nodiscard]] std::optional<byte_view> find_meta(std::string_view name) const;
  [[nodiscard]] std::uint64_t generation() const noexcept { return generation_; }
  /// The stored digest of the rows. Format 1 has none.
  [[nodiscard]] std::optional<std::uint64_t> digest() const noexcept { return digest_; }
  /// Whether this file is a copy, such as a restored backup, rather than the original database file.
  [[nodiscard]] bool is_copy() const;

  /// Visits the rows by table and key. A missing row is detected only at the end, by the digest.
  [[nodiscard]] result<void> read_rows(const row_visitor& visit);
  /// Visits the intact log entries in order, including those after a corrupt one. A gap counts as corruption.
  [[nodiscard]] result<void> read_log(const change_visitor& visit);
  /// Checks the pages that hold no live data: the free list, and the rows of an incompletely received snapshot. Call it
  /// after `read_rows` and `read_log`.
  [[nodiscard]] result<void> check_spare_pages();
  /// Passes the metadata, the rows and the log to `visitor`, and then checks the pages that hold no live data.
  [[nodiscard]] result<void> read_all(load_visitor& visitor);

  [[nodiscard]] const std::map<std::string, lmdb::tree>& tables() const noexcept { return tables_; }
  /// The names of the tables that other programs have added.
  [[nodiscard]] std::vector<std::string> foreign_tables() const;
  [[nodiscard]] const lmdb::page_reader& pages() const noexcept { return pages_; }

 private:
  database_reader(std::filesystem::path directory, lmdb::page_reader pages)
      : directory_{std::move(directory)}, pages_{std::move(pages)} {}

  [[nodiscard]] result<void> read_front();
  [[nodiscard]] result<void> read_meta(const lmdb::tree& table);
  [[nodiscard]] result<void> refuse_format() const;
  /// Visits the records of a table with numeric keys. `checksum_of(key, content)` gives the expected checksum.
  template <typename Checksum, typename Visit>
  [[nodiscard]] result<void> read_numbered(const std::string& name, Checksum checksum_of, Visit visit);
  /// Returns the error for corruption. After an I/O error it returns that error instead, because unread data only looks
  /// corrupt.
  [[nodiscard]] std::unexpected<error> damage(std::string_view clause) const;

  std::filesystem::path directory_;
  lmdb::page_reader pages_;
  result<void> front_;
  std::map<std::string, lmdb::tree> tables_;
  std::map<std::string, bytes, std::less<>> meta_;
  std::uint64_t format_{0};
  std::uint64_t generation_{0};
  std::optional<std::uint64_t> digest_;
};

/// Returns the error for a corrupt file. `clause` gives the detail, such as "page 7 is unreadable".
[[nodiscard]] std::unexpected<error> damage_in(const std::filesystem::path& file, std::string_view clause);

}  // namespace muster::grid::replication
