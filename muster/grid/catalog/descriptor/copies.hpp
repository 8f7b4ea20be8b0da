#pragma once

#include <string_view>

#include "muster/grid/catalog/descriptor/slice_types.hpp"

/// An application of `muster run` has one template for its program. Its nodes hold the *copies*, which are plain
/// instances of that template, and its variables say where further copies may go.
namespace muster::descriptor {

/// The description that marks such an application.
inline constexpr std::string_view run_description =
    "Made by muster run. Without this description, that leaves it alone.";

/// Whether the application is of `muster run`, and its nodes hold nothing but copies.
[[nodiscard]] bool has_copies(const IceGrid::ApplicationDescriptor& application);

/// `version` with the copies of `current`, if both have copies. Otherwise `version` as it is.
[[nodiscard]] IceGrid::ApplicationDescriptor with_copies_of(const IceGrid::ApplicationDescriptor& current,
                                                            IceGrid::ApplicationDescriptor version);

// The rest is for an application that `has_copies`.

[[nodiscard]] std::size_t count_copies(const IceGrid::ApplicationDescriptor& application);
/// Whether the update that has made this version has removed copies only because it named no number.
[[nodiscard]] bool has_dropped_copies(const IceGrid::ApplicationDescriptor& application);
/// Whether the program has a fixed port, so that two copies cannot share a machine.
[[nodiscard]] bool needs_free_port(const IceGrid::ApplicationDescriptor& application);
/// A rollout starts first if the ids of the copies change, between `web-1` and the *second* id `web-1b`.
[[nodiscard]] bool has_second_ids(const IceGrid::ApplicationDescriptor& application);
void set_second_ids(IceGrid::ApplicationDescriptor& application, bool are_wanted);

}  // namespace muster::descriptor
