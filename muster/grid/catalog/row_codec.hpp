#pragma once

#include <memory>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/adapter.hpp"
#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/object.hpp"
#include "muster/grid/catalog/row.hpp"

namespace muster::grid::catalog {

/// Encodes a record as a database row. The first byte of the value is the version of its format:
///
///     object        1, type, proxy
///     adapter       1, id, replica group, proxy
///     application   1, IceGrid::ApplicationInfo; or 2, the same, and its update strategy
///     rollout       1, target, delay, switched, failure, and the steps up to the end; format 2 adds the stable time
///                   before the steps, and format 3 adds the stable time and the update strategy
///
/// Strings and byte sequences are preceded by their length in LEB128. An object that an application's descriptor
/// defines has no row of its own.
///
/// service_codec.hpp describes the tables 5 to 7. A token's row is the version (1) and the members of `put_token`.
/// tests/golden/versions-1.hex shows a former version (table 9), and rollouts-1.hex a `rollout_record` (table 10).
[[nodiscard]] row row_of(const object& record);
[[nodiscard]] row row_of(const adapter& record);
[[nodiscard]] row row_of(const application& record);
/// Encodes the application's rollout, which must exist, as a database row.
[[nodiscard]] row rollout_row_of(const application& record);

/// The row that erases a record.
[[nodiscard]] row erasure_row(table target_table, std::uint64_t key);

struct application_row {
  std::shared_ptr<const IceGrid::ApplicationInfo> info;
  std::optional<update_strategy> strategy;
};

/// The decoded rows of an object and of an adapter. The members point into the encoded bytes.
struct object_row {
  std::string_view type;
  byte_view proxy;  ///< an encoded proxy, already validated
};
struct adapter_row {
  std::string_view id;
  std::string_view replica_group;
  byte_view proxy;  ///< an encoded proxy, already validated
};
/// These functions decode a row's value. They fail with `corrupt` for malformed bytes, and with `incompatible` for an
/// unknown version.
[[nodiscard]] result<object_row> read_object_row(byte_view value);
[[nodiscard]] result<adapter_row> read_adapter_row(byte_view value);
[[nodiscard]] result<application_row> read_application_row(byte_view value);

}  // namespace muster::grid::catalog
