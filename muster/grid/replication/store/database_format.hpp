#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"

/// The format of a replica's LMDB file. It has these tables:
///
/// - `meta`, keyed by name:
///   - `format`: the text "muster registry" and the format's `version` (a varint)
///   - `generation` (u64): the number that selects the current `rows-…` tables (see below)
///   - `digest` (u64): the sum of the checksums of the current rows, which also shows if one has vanished
///   - `state`: the `grid::replication::durable_meta`, written with each commit; the store does not interpret it
///   - `home`: the inode number and creation time of the original database file. A copy, such as a restored backup,
///     is recognized because its own values differ. `lmdb_store::commit_and_adopt` makes a copy the new original.
///   - `instance`: the IceGrid instance name with which the replica last started; may be missing
/// - `log`, keyed by serial (MDB_INTEGERKEY): the recent changes.
/// - `rows-<generation>-<table>`, keyed by u64 (MDB_INTEGERKEY): the data. To replace all rows with a snapshot, the
///   store fills tables with a new generation number, and then writes that number to `meta`. Tables with any other
///   number than the one in `meta` hold an incomplete snapshot.
///
/// Each value ends with its checksum (`sealed_value`, checksum.hpp). Format 1 has no checksums and no `digest`.
///
/// LMDB keys have the machine's byte order, because LMDB's files depend on the machine anyway. Integers in values are
/// little-endian.
namespace muster::grid::replication::database_format {

/// Increased when a release of Muster writes something that the previous release cannot read.
inline constexpr std::uint64_t version = 2;

/// The number of tables that LMDB may open: enough for `meta`, `log`, and the row tables of two generations.
inline constexpr unsigned tables_max = 600;

inline constexpr const char* meta_table = "meta";
inline constexpr const char* log_table = "log";

inline constexpr std::string_view format_key = "format";
inline constexpr std::string_view generation_key = "generation";
inline constexpr std::string_view digest_key = "digest";
inline constexpr std::string_view state_key = "state";
inline constexpr std::string_view original_file_key = "home";
inline constexpr std::string_view instance_key = "instance";

[[nodiscard]] bytes encode_format();
/// Returns the version in a `format` record. Fails with `corrupt` if Muster did not write the record.
[[nodiscard]] result<std::uint64_t> decode_format(byte_view record);

/// Encodes the value of the `generation` or `digest` record.
[[nodiscard]] bytes encode_number(std::uint64_t number);
[[nodiscard]] std::optional<std::uint64_t> decode_number(byte_view record);

[[nodiscard]] std::string rows_table(std::uint64_t generation, std::uint8_t table);

struct rows_table_name {
  std::uint64_t generation = 0;
  std::uint8_t table = 0;
};
/// The parts of a table's name, or nothing if the table does not hold rows.
[[nodiscard]] std::optional<rows_table_name> parse_rows_table(std::string_view name);

}  // namespace muster::grid::replication::database_format
