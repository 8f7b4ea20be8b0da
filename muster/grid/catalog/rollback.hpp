#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "muster/grid/catalog/application.hpp"
#include "muster/grid/catalog/rollout_log.hpp"

namespace muster::grid::catalog {

/// Returns the application's effective update strategy. An application stored before 0.7.0 has no stored strategy, so
/// it gets the default delay and stable time. It starts new copies before stopping old ones only if its last update did
/// so.
[[nodiscard]] update_strategy strategy_of(const application& stored);
/// Whether `strategy` need not be stored: it is the default, and `strategy_of` would return it anyway once `target` is
/// deployed. `stored` is null for a new application.
[[nodiscard]] bool is_implied(const update_strategy& strategy, const application* stored,
                              const IceGrid::ApplicationDescriptor& target);

/// Chooses the server ids for the `muster run` copies in `wanted`. They normally keep the ids in `stored`. They get the
/// alternate ids, so that old and new copies can run side by side, if all of these hold:
/// - `starts_first` is set.
/// - The program has no fixed port.
/// - The update changes at least one existing copy, even if that copy could keep running with new properties.
///
/// Does nothing unless `descriptor::has_copies` is true for both descriptors.
void choose_ids(const application& stored, bool starts_first, IceGrid::ApplicationDescriptor& wanted);

/// The versions that the rollbacks in `log` have created, each with the kept earlier versions whose descriptor it has.
[[nodiscard]] std::map<std::uint64_t, std::vector<std::uint64_t>> rollbacks_of(const application& stored,
                                                                               const rollout_log& log);

/// The descriptor that rolls the application back to version `number`. For a program of `muster run`, the number and
/// placement of copies stay as they are, except that copies are restored if a later update removed them only because
/// `--copies` was omitted. If `starts_first` is not set, the application's strategy applies.
///
/// Fails with `not_found` for an unknown version, and with `invalid_argument` if start-first is requested but not
/// possible.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> descriptor_for_rollback(const application& stored,
                                                                             std::uint64_t number,
                                                                             std::optional<bool> starts_first);

}  // namespace muster::grid::catalog
