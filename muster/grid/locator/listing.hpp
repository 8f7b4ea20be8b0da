#pragma once

#include <string_view>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/identity.hpp"
#include "muster/grid/locator/pattern.hpp"
#include "muster/grid/locator/view.hpp"

namespace muster::grid::locator {

/// The lists of objects and adapters that `IceGrid::Admin` returns. They include the registry's own objects, such as
/// its locator. All results point into the given `view` and are valid as long as the view lives.

struct object_entry {
  byte_view proxy;
  std::string_view type;
  /// The application whose descriptor defines the object; empty if there is none.
  std::string_view application;
};

/// Implements `Admin::getObjectInfo`. Fails with `not_found` for an unknown identity.
[[nodiscard]] result<object_entry> find_object_entry(const view& current, catalog::identity_view id);

/// Implements `Admin::getObjectInfosByType`. Objects of applications come first, ordered by category and name. The
/// others follow in the order of `key_less` (key_order.hpp), which puts shorter names first.
[[nodiscard]] std::vector<object_entry> list_objects_of_type(const view& current, std::string_view type);

/// `Admin::getAllObjectInfos`: all objects whose identity, written as text, matches the pattern. The order is that of
/// `list_objects_of_type`.
[[nodiscard]] std::vector<object_entry> list_objects(const view& current, const pattern& id_pattern);

struct adapter_entry {
  std::string_view id;
  /// The null proxy (two zero bytes) if the adapter belongs to an application and is not active.
  byte_view proxy;
  std::string_view replica_group;
};

/// Implements `Admin::getAdapterInfo`. If `id` names an adapter, returns that adapter. If it names a replica group,
/// returns the group's members, possibly none. Otherwise fails with `not_found`.
[[nodiscard]] result<std::vector<adapter_entry>> find_adapter_entries(const view& current, std::string_view id);

/// `Admin::getAllAdapterIds`: first the adapters and replica groups of applications, then the adapters that were
/// registered at run time, in the order of `key_less`, then the remaining replica groups.
[[nodiscard]] std::vector<std::string_view> list_adapter_ids(const view& current);

}  // namespace muster::grid::locator
