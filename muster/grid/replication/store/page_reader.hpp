#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::replication::lmdb {

/// LMDB's on-disk description of one B-tree.
struct tree {
  std::uint32_t page_bytes;  ///< the page size; set only in the tree of free pages
  std::uint16_t flags;
  std::uint16_t depth;
  std::uint64_t branch_pages;
  std::uint64_t leaf_pages;
  std::uint64_t overflow_pages;
  std::uint64_t records;
  std::uint64_t root;

  [[nodiscard]] std::uint64_t pages() const noexcept { return branch_pages + leaf_pages + overflow_pages; }
};

/// One commit, as one of the file's first two pages describes it.
struct commit_header {
  std::uint32_t magic;
  std::uint32_t version;
  std::uint64_t address;
  std::uint64_t map_bytes;
  tree free_list;
  tree main;  ///< LMDB's main tree, which lists the named tables if the file has any
  std::uint64_t last_page;
  std::uint64_t transaction;
};

/// Reads the last commit of an LMDB file without using LMDB. LMDB trusts the file, so a corrupt page crashes it, or
/// makes it overwrite other data. This class checks each page before it uses it, and a file that passes is safe for
/// LMDB. It knows LMDB 0.9's format on 64-bit machines, without duplicate keys. See docs/internals/adr/0034.
///
/// If another process may write the file, the caller must hold a read transaction from before `open`. All errors about
/// corruption have the code `corrupt`, and their message is a clause such as "page 7 is malformed". An I/O error does
/// not show that the file is corrupt: that call and all later ones fail with `io_error`.
class page_reader {
 public:
  struct record {
    byte_view key;
    byte_view value;
    std::optional<tree> table;  ///< set if the record is a named table
  };
  /// Called for each record. The record's views are valid only during the call. Returning an error stops the read.
  using record_visitor = std::function<result<void>(const record&)>;

  /// Checks only what LMDB needs to open the file and begin a read transaction.
  [[nodiscard]] static result<void> check_headers(const std::filesystem::path& file);
  /// Opens the file at its last commit. Fails with `corrupt` if it is uncertain which commit is the last.
  [[nodiscard]] static result<page_reader> open(const std::filesystem::path& file);

  /// Visits all reachable records, including those after a corrupt page, and then returns the first corruption found.
  /// `flags` are those with which the table was created.
  [[nodiscard]] result<void> read(const tree& table, unsigned flags, const record_visitor& visit);

  /// Fails if the list of free pages is corrupt, or contains a page that `read` has visited. In the latter case either
  /// the list is wrong, or a corrupt pointer has led to a stale page.
  [[nodiscard]] result<void> check_free_list() const;
  /// Fails if any read has had an I/O error.
  [[nodiscard]] const result<void>& check_reads() const noexcept { return reads_; }
  [[nodiscard]] bool has_met_free_page() const noexcept { return met_free_page_.has_value(); }

  /// Whether LMDB would mistake an older commit for the last one. The file must then be rewritten before LMDB opens it.
  [[nodiscard]] bool has_hidden_commit() const noexcept { return has_hidden_commit_; }

  [[nodiscard]] const commit_header& header() const noexcept { return header_; }
  [[nodiscard]] std::uint64_t page_bytes() const noexcept { return header_.free_list.page_bytes; }
  [[nodiscard]] std::uint64_t file_bytes() const noexcept { return file_bytes_; }
  [[nodiscard]] std::uint64_t free_pages() const noexcept { return free_pages_; }
  [[nodiscard]] int file() const noexcept { return file_.get(); }

 private:
  class tree_walk;

  page_reader() = default;
  [[nodiscard]] bool read_exactly(std::uint64_t offset, std::span<std::uint8_t> out);
  [[nodiscard]] std::optional<commit_header> read_commit_header(std::uint64_t offset);
  [[nodiscard]] result<void> read_headers(const std::filesystem::path& file);
  [[nodiscard]] result<void> read_free_list();
  void adopt_hidden_commit();

  std::filesystem::path path_;
  os::file_descriptor file_;
  result<void> reads_;
  std::uint64_t file_bytes_{0};
  commit_header header_{};
  commit_header previous_{};
  bool has_hidden_commit_{false};
  std::vector<bool> is_free_;
  std::uint64_t free_pages_{0};
  std::optional<std::uint64_t> last_freeing_transaction_;
  result<void> free_list_state_;
  std::optional<std::uint64_t> met_free_page_;
};

}  // namespace muster::grid::replication::lmdb
