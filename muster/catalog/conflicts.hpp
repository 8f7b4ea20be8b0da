#pragma once

#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/catalog/state.hpp"
#include "muster/descriptor/contents.hpp"

namespace muster::catalog {

/// Describes where an entry is in the application `application_name`. Error messages begin with this text.
[[nodiscard]] std::string location_text(std::string_view application_name,
                                        const descriptor::replica_group_entry& group);
[[nodiscard]] std::string location_text(std::string_view application_name, const descriptor::server_entry& server);
[[nodiscard]] std::string location_text(std::string_view application_name, const descriptor::adapter_entry& adapter);

/// The error for a name that is already in use. `owner` is the name of an application, or empty for a dynamic
/// registration.
[[nodiscard]] error name_taken(std::string_view location, std::string_view kind, std::string_view name,
                               std::string_view owner);
[[nodiscard]] error group_missing(std::string_view location, std::string_view group);

/// Checks that the names in `added` are free. Fails with `already_exists` if another application or a dynamic
/// registration uses one. The current names of `application_name` count as free, because `added` replaces its contents.
[[nodiscard]] result<void> check_names(const state& current, const descriptor::contents& added,
                                       std::string_view application_name);

/// Checks that each replica group named by an adapter in `added` is deployed by some application. Fails with
/// `invalid_argument` otherwise.
[[nodiscard]] result<void> check_groups_exist(const state& current, const descriptor::contents& added,
                                              std::string_view application_name);

/// Checks that no other application has adapters in the groups that are in `removed` but not in `kept`. Fails with
/// `conflict` otherwise. `verb` is "remove" or "update", for the error message.
[[nodiscard]] result<void> check_groups_unused(const state& current, const descriptor::contents& removed,
                                               const descriptor::contents& kept, std::string_view application_name,
                                               std::string_view verb);

}  // namespace muster::catalog
