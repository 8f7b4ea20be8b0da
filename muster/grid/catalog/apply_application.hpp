#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/change.hpp"
#include "muster/grid/catalog/state.hpp"

/// The part of `apply` and `replay` that handles applications.
namespace muster::grid::catalog {

enum class change_origin {
  proposal,  ///< a new change, which must be validated
  log,       ///< a change that a master has already accepted, perhaps by the rules of an earlier version of Muster
};

/// These functions return the application that results from a change, with its templates and variables expanded.
/// An invalid descriptor does not make them fail; its errors are listed in the result's `expanded->problems`.
[[nodiscard]] result<ref<application>> build_added_application(const state& current, const add_application& proposed,
                                                               std::uint64_t serial);
[[nodiscard]] result<ref<application>> build_synced_application(const state& current, const sync_application& proposed,
                                                                std::uint64_t serial);
[[nodiscard]] result<ref<application>> build_rolled_application(const state& current, std::string_view name,
                                                                std::shared_ptr<const rollout> rolling);

/// Merges an update into the stored descriptor, and returns a `sync_application` that carries the result.
[[nodiscard]] result<sync_application> as_sync_application(const state& current, const update_application& proposed,
                                                           change_origin origin);

/// Adds or replaces an application. A failure leaves the state unchanged.
[[nodiscard]] result<void> store_application(state& current, const ref<application>& record, change_origin origin);
/// Removes an application, and returns the key of its row in the database. With `change_origin::proposal`, it fails
/// while other applications use the application's replica groups.
[[nodiscard]] result<std::uint64_t> drop_application(state& current, std::string_view name, change_origin origin);

}  // namespace muster::grid::catalog
