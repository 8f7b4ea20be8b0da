#pragma once

#include <cstdint>
#include <optional>

#include "muster/grid/catalog/application.hpp"

namespace muster::catalog {

/// The strategy in effect. Releases before 0.7.0 store none; their applications have the default times, and start first
/// if their last update did.
[[nodiscard]] update_strategy strategy_of(const application& stored);
/// Whether this is the default strategy, and would be in effect after the deployment of `target` without being stored.
/// `stored` is null for a new application.
[[nodiscard]] bool is_implied(const update_strategy& strategy, const application* stored,
                              const IceGrid::ApplicationDescriptor& target);

/// Gives the copies in `wanted` the ids with which they replace those of `stored`. They get other ids than those only
/// if they are to start first, have no fixed port, and need new processes. Does nothing unless both have copies.
void choose_ids(const application& stored, bool starts_first, IceGrid::ApplicationDescriptor& wanted);

/// The descriptor that takes the application back to a version. A program of `muster run` keeps its present copies, and
/// gets back those that an update since then has removed for want of `--copies`. If `starts_first` is not set, it
/// follows the application's strategy.
///
/// Fails with `not_found` for an unknown version, and with `invalid_argument` if it is to start first and cannot.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> descriptor_for_rollback(const application& stored,
                                                                             std::uint64_t number,
                                                                             std::optional<bool> starts_first);

}  // namespace muster::catalog
