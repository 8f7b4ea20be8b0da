#pragma once

#include <functional>
#include <string>
#include <vector>

#include <IceGrid/AdminTypes.h>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/row.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog::transfer {

struct object_data {
  std::string proxy;
  std::string type;
};

struct adapter_data {
  std::string id;
  std::string replica_group;
  std::string proxy;
};

/// The data that `muster db export` writes. `objects` and `adapters` hold only those registered directly, not
/// those that an application defines.
struct registry_data {
  std::vector<IceGrid::ApplicationInfo> applications;
  std::vector<object_data> objects;
  std::vector<adapter_data> adapters;
  std::vector<registration> services{};
  std::vector<host_listing> external_hosts{};
  std::vector<access_token> tokens{};
};

/// Converts proxies to and from text. The caller provides these functions, because they need the Ice runtime. `read`
/// must be the inverse of `write`.
struct proxy_text_codec {
  std::function<std::string(byte_view)> write;
  std::function<result<encoded_proxy>(const std::string&)> read;
};

/// Converts a state for export. The lists are sorted, so that equal states give equal results.
[[nodiscard]] registry_data to_registry_data(const catalog::state& state, const proxy_text_codec& codec);

/// Builds a catalog with these applications, including invalid ones. The keys of their database rows are 1, 2, and so
/// on. Fails with `corrupt` if two applications have the same name.
[[nodiscard]] result<catalog::state> build_catalog(const std::vector<IceGrid::ApplicationInfo>& applications);

struct validated_data {
  catalog::state state;
  std::uint64_t last_row_key{};
  std::vector<std::string> skipped;  ///< why each invalid item was skipped
};

/// Builds a catalog from `data`, skipping invalid items of every kind. An application may use a replica group that a
/// later application defines. An object or adapter that conflicts with an application is skipped.
[[nodiscard]] result<validated_data> validate(registry_data data, const proxy_text_codec& codec);

/// Replaces the tokens of `imported` with those of the database that it will overwrite. An export may be older than the
/// removal or the creation of a token, and an import must undo neither.
[[nodiscard]] result<void> keep_tokens(const catalog::state& existing, validated_data& imported);

}  // namespace muster::grid::catalog::transfer
