#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::grid::catalog {

/// Returns the prefix for an error message about a group, server or adapter, such as "application `A': node `N'".
[[nodiscard]] std::string location_text(std::string_view application_name,
                                        const descriptor::replica_group_entry& group);
[[nodiscard]] std::string location_text(std::string_view application_name, const descriptor::server_entry& server);
[[nodiscard]] std::string location_text(std::string_view application_name, const descriptor::adapter_entry& adapter);

/// The error for an id that is already in use, if `location` names the adapter or replica group that wants the id.
/// `owner` is the application that has the id, or empty if the id was registered dynamically (outside any application).
[[nodiscard]] error name_taken(std::string_view location, std::string_view owner);
/// The error for a server or object inside `location` whose `name` is already in use. `kind` is "server" or "object".
[[nodiscard]] error name_taken(std::string_view location, std::string_view kind, std::string_view name,
                               std::string_view owner);
[[nodiscard]] error group_missing(std::string_view location, std::string_view group);

/// Checks the names in `added`, the new contents of the application `application_name`. Fails with `already_exists` if
/// another application or a dynamic registration uses one of them.
[[nodiscard]] result<void> check_names(const state& current, const descriptor::contents& added,
                                       std::string_view application_name);

/// Checks that each replica group named by an adapter in `added` is deployed by some application. Fails with
/// `invalid_argument` otherwise.
[[nodiscard]] result<void> check_groups_exist(const state& current, const descriptor::contents& added,
                                              std::string_view application_name);

/// Checks the replica groups that are in `old_contents` but not in `new_contents`. Fails with `conflict` if another
/// application has an adapter in one of them. `verb` is "remove" or "update", for the error message.
[[nodiscard]] result<void> check_groups_unused(const state& current, const descriptor::contents& old_contents,
                                               const descriptor::contents& new_contents,
                                               std::string_view application_name, std::string_view verb);

/// Whether a catalog with only this application would store it in the same way: it uses no replica group of another
/// application, and no name is disputed.
[[nodiscard]] bool stands_alone(const state& current, std::string_view application_name);

}  // namespace muster::grid::catalog
