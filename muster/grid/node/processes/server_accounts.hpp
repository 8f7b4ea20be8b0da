#pragma once

#include <filesystem>
#include <optional>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/processes/account.hpp"

namespace muster::grid::node::processes {

/// Decides which user a server runs as. Any thread may call it. The calls block while they query the user database,
/// and their results and errors are those of `account_for`.
///
/// An agent gives each application with `MUSTER_OWN_USER=1` a user id without an account (decision record 70). The
/// file `muster/users/<id>` has the name of that application. It is never deleted, so no other application gets the id,
/// and with it the files that the first one has left behind.
struct server_accounts {
  std::filesystem::path data_directory{};  ///< the node's
  bool allows_root{false};
  bool is_agent{false};

  /// Reserves an id at the first call for an application that needs one. Fails with `limit_exceeded` if none is left.
  [[nodiscard]] result<std::optional<account>> of(const catalog::descriptor::server_plan& plan) const;
  /// The user who owns the file or the symbolic link. If servers may not run as that user, it is the default user.
  [[nodiscard]] result<std::optional<account>> of_file(const std::filesystem::path& file) const;
};

}  // namespace muster::grid::node::processes
