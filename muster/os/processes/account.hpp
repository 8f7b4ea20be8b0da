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

/// The account that a server with this `user` must switch to; nothing if it runs under the node's own. Under root, an
/// empty `user` means `nobody`. Blocks while the name service is asked. `invalid_argument` if there is no such account,
/// `permission_denied` if the node cannot or may not use it.
[[nodiscard]] result<std::optional<account>> account_for(const std::string& user, bool allows_root);

/// The groups that initgroups(3) would set. Blocks while the name service is asked.
[[nodiscard]] std::vector<gid_t> groups_of(const account& member);

}  // namespace muster::os
