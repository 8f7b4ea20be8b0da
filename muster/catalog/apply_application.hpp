#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/catalog/change.hpp"
#include "muster/catalog/state.hpp"

/// The part of `apply` and `replay` that handles applications.
namespace muster::catalog {

enum class change_origin {
  proposal,  ///< is judged
  log,       ///< a master has accepted it, perhaps by the rules of an earlier version
};

/// These functions return the application that a change makes, expanded but not judged.
[[nodiscard]] result<ref<application>> add(const state& current, const add_application& proposed, std::uint64_t serial);
[[nodiscard]] result<ref<application>> sync(const state& current, const sync_application& proposed);

/// The change with the same effect that carries the whole descriptor.
[[nodiscard]] result<sync_application> as_sync(const state& current, const update_application& proposed,
                                               change_origin origin);

/// Adds or replaces an application. A failure leaves the state unchanged.
[[nodiscard]] result<void> store_application(state& current, const ref<application>& record, change_origin origin);
/// Removes an application, and returns the key of its row. A proposal fails while others use its replica groups.
[[nodiscard]] result<std::uint64_t> drop_application(state& current, std::string_view name, change_origin origin);

}  // namespace muster::catalog
