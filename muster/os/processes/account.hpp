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
};

/// Returns the account that a server with this `user` must switch to, or nothing if the server runs under the node's
/// account. If the node runs as root, an empty `user` means `nobody`. The call blocks while it queries the name
/// service. It fails with `invalid_argument` if there is no such account, and with `permission_denied` if the node
/// cannot or may not use the account.
[[nodiscard]] result<std::optional<account>> account_for(const std::string& user, bool allows_root);

/// The groups that initgroups(3) would set. The call blocks while it queries the name service.
[[nodiscard]] std::vector<gid_t> groups_of(const account& user);

}  // namespace muster::os
