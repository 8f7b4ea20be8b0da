#include "muster/grid/processes/account.hpp"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>

#include "muster/os/file.hpp"

namespace muster::os {
namespace {

result<account> look_up_account(const std::string& name) {
  constexpr std::size_t entry_bytes_max = 1U << 20U;
  std::vector<char> buffer(1024);
  passwd entry{};
  passwd* found = nullptr;
  int failure = 0;
  while ((failure = ::getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found)) == ERANGE &&
         buffer.size() < entry_bytes_max) {
    buffer.resize(buffer.size() * 2);
  }
  if (failure != 0) return fail(errc::unavailable, "cannot look up the user '{}': {}", name, system_message(failure));
  if (found == nullptr) return fail(errc::invalid_argument, "the user '{}' has no account on this machine", name);
  return account{entry.pw_name, entry.pw_uid, entry.pw_gid};
}

}  // namespace

result<std::optional<account>> account_for(const std::string& user, bool allows_root) {
  const uid_t own_uid = ::geteuid();
  if (own_uid != 0 && user.empty()) return std::nullopt;
  auto found = look_up_account(user.empty() ? "nobody" : user);
  if (!found) return fail(found.error());
  if (own_uid != 0) {
    if (found->user == own_uid) return std::nullopt;
    return fail(errc::permission_denied, "cannot switch to the user '{}', because the node does not run as root", user);
  }
  if (found->user == 0 && !allows_root) {
    return fail(errc::permission_denied,
                "running as the user '{}' is allowed only with IceGrid.Node.AllowRunningServersAsRoot=1", found->name);
  }
  return *std::move(found);
}

std::vector<gid_t> groups_of(const account& user) {
  std::vector<gid_t> groups(32);
  while (true) {
    const int capacity = static_cast<int>(groups.size());
    int count = capacity;
    const bool is_complete = ::getgrouplist(user.name.c_str(), user.group, groups.data(), &count) >= 0;
    // If memory runs out, the call fails and fills in nothing. Do not return the list then: it holds only zeros, and 0
    // is root's group.
    if (!is_complete && count <= capacity) return {user.group};
    groups.resize(static_cast<std::size_t>(count));
    if (is_complete) return groups;
  }
}

}  // namespace muster::os
