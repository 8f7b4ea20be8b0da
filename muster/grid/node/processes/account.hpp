#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::os {

struct account {
  std::string name;
  uid_t user{};
  gid_t group{};
  std::string home{};
  std::string shell{};
};

/// Returns the account that a server must switch to, or nothing if the server keeps the node daemon's account. `user`
/// comes from the server's descriptor. If the daemon can switch users, an empty `user` means `nobody`. The call blocks
/// while it queries the user database.
///
/// Fails with `invalid_argument` if there is no such account. Fails with `permission_denied` if the daemon needs to
/// switch but cannot, or if the server would run as root without `allows_root`.
[[nodiscard]] result<std::optional<account>> account_for(const std::string& user, bool allows_root);

/// This process's account. Returns nothing if the user database lacks it, as in many containers. The call blocks.
[[nodiscard]] std::optional<account> own_account();

/// The name of the user who owns the file or the symbolic link. Empty if that is unknown. The call blocks.
[[nodiscard]] std::string owner_of_file(const std::string& path);

/// The groups that initgroups(3) would set. The call blocks while it queries the group database.
[[nodiscard]] std::vector<gid_t> groups_of(const account& user);

}  // namespace muster::os
