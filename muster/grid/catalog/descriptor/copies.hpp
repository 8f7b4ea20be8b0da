#pragma once

#include <string_view>

#include "muster/grid/catalog/descriptor/slice_types.hpp"

/// An application of `muster run` has one server template, for its program. The *copies* are the instances of that
/// template on the nodes. The application's variables say on which nodes further copies may be placed.
namespace muster::grid::catalog::descriptor {

/// The description that marks an application as made by `muster run`. It is stored, so it must never change.
/// `muster app` and the console show "(managed by `muster run`)" instead.
inline constexpr std::string_view run_description =
    "Made by muster run. Without this description, that leaves it alone.";

/// Whether `muster run` made the application, its nodes contain nothing but plain instances of the server template, and
/// it has no variables other than `on` and `former`.
[[nodiscard]] bool has_copies(const IceGrid::ApplicationDescriptor& application);

/// Returns `version` with the number and placement of copies taken from `current`. Returns `version` unchanged unless
/// `has_copies` is true for both.
[[nodiscard]] IceGrid::ApplicationDescriptor with_copies_of(const IceGrid::ApplicationDescriptor& current,
                                                            IceGrid::ApplicationDescriptor version);

// The functions below require an application for which `has_copies` is true.

[[nodiscard]] std::size_t count_copies(const IceGrid::ApplicationDescriptor& application);
/// Whether the update that made this version removed copies only because `--copies` was omitted.
[[nodiscard]] bool has_dropped_copies(const IceGrid::ApplicationDescriptor& application);
/// Whether the program has a fixed port, so that two copies cannot share a machine.
[[nodiscard]] bool needs_free_port(const IceGrid::ApplicationDescriptor& application);
/// Whether the copies have the alternate ids, such as `web-1b` instead of `web-1`. Each start-first rollout switches
/// between the two forms.
[[nodiscard]] bool has_second_ids(const IceGrid::ApplicationDescriptor& application);
void set_second_ids(IceGrid::ApplicationDescriptor& application, bool are_wanted);

}  // namespace muster::grid::catalog::descriptor
