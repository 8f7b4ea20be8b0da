#pragma once

#include <filesystem>
#include <optional>

#include "muster/base/result.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/data_directory.hpp"

/// The two ways in which a starting replica recovers when `lmdb_store::open` finds its database corrupt. Both keep the
/// corrupt file in the directory, and return its new name.
namespace muster::grid::replication {

/// Rewrites the database without its corrupt parts, such as old log entries. Fails with `corrupt` if the replica needs
/// one of those parts.
[[nodiscard]] result<std::filesystem::path> drop_harmless_damage(const data_directory& directory);

/// The database's metadata, if its checksum is valid. If the database is a copy, the metadata is marked as restored.
/// Fails on a read error.
[[nodiscard]] result<std::optional<durable_meta>> verified_meta_of(const data_directory& directory);

/// Replaces the database by an empty one that remembers the loss (`durable_meta::lost`).
[[nodiscard]] result<std::filesystem::path> set_database_aside(const data_directory& directory,
                                                               const std::optional<durable_meta>& verified);

}  // namespace muster::grid::replication
