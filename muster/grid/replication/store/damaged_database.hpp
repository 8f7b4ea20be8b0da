#pragma once

#include <filesystem>
#include <optional>

#include "muster/base/result.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/data_directory.hpp"

/// What a starting replica can do with a database that `lmdb_store::open` has found damaged. Both remedies keep the
/// damaged file in the directory, and return its new name.
namespace muster::os {

/// Rewrites the database without its damaged part. Fails with `corrupt` if the replica needs that part.
[[nodiscard]] result<std::filesystem::path> drop_harmless_damage(const data_directory& directory);

/// The database's metadata, if a checksum vouches for it. That of a copy is marked as restored. Fails if a read fails.
[[nodiscard]] result<std::optional<replication::durable_meta>> verified_meta_of(const data_directory& directory);

/// Replaces the database by an empty one that remembers the loss (`durable_meta::lost`).
[[nodiscard]] result<std::filesystem::path> set_database_aside(
    const data_directory& directory, const std::optional<replication::durable_meta>& verified);

}  // namespace muster::os
