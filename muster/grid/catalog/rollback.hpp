#pragma once

#include <cstdint>
#include <optional>

#include "muster/grid/catalog/application.hpp"

namespace muster::catalog {

/// Whether `muster run --start-first`, or a rollback that starts first, has made the application's current version.
[[nodiscard]] bool was_started_first(const application& stored);

/// The descriptor that takes the application back to a version. A program of `muster run` keeps its present copies, and
/// gets back those that an update since then has removed for want of `--copies`. If `starts_first` is not set, it
/// follows `was_started_first` where it can.
///
/// Fails with `not_found` for an unknown version, and with `invalid_argument` if it is to start first and cannot.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> descriptor_for_rollback(const application& stored,
                                                                             std::uint64_t number,
                                                                             std::optional<bool> starts_first);

}  // namespace muster::catalog
