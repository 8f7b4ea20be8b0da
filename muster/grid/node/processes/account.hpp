#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/node/processes/proc_text.hpp"

namespace muster::grid::node::processes {

struct account {
  std::string name;
  uid_t user{};
  gid_t group{};
  std::string home{};
  std::string shell{};
  bool is_dynamic{false};  ///< the id belongs to one application, and is not in the user database
};

/// Returns the account that a server must switch to, or nothing if the server keeps the node daemon's account. `user`
/// comes from the server's descriptor. If the daemon can switch users, an empty `user` means `nobody`. The call blocks
/// while it queries the user database.
///
/// Fails with `invalid_argument` if there is no such account. Fails with `permission_denied` if the daemon needs to
/// switch but cannot, or if the server would run as root without `allows_root`.
[[nodiscard]] result<std::optional<account>> account_for(const std::string& user, bool allows_root);

/// The ids that this process can give to programs as both their user and their group. The range is empty if it cannot
/// switch users.
[[nodiscard]] id_range spare_ids();

/// Whether a user or a group has this id, or the kernel gives it a special meaning. The call blocks.
[[nodiscard]] result<bool> is_known_id(uid_t id);

[[nodiscard]] uid_t own_user_id();

/// This process's account. Returns nothing if the user database lacks it, as in many containers. The call blocks.
[[nodiscard]] std::optional<account> own_account();

/// The name of the user who owns the file or the symbolic link. Empty if that is unknown. The call blocks.
[[nodiscard]] std::string owner_of_file(const std::string& path);

/// The groups that initgroups(3) would set. The call blocks while it queries the group database.
[[nodiscard]] std::vector<gid_t> groups_of(const account& user);

}  // namespace muster::grid::node::processes
