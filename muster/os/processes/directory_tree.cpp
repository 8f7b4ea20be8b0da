#include "muster/os/processes/directory_tree.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace muster::os {
namespace {

/// The depth is limited because each level needs a file descriptor and stack space.
constexpr int levels_max = 256;

result<std::vector<std::string>> names_at_level(const directory& folder, int level) {
  if (level < levels_max) return folder.names();
  return fail(errc::limit_exceeded, "'{}' is more than {} directories deep", folder.path(), levels_max);
}

result<void> remove_entry(const directory& parent, const std::string& name, const std::atomic<bool>& is_cancelled,
                          int level) {
  if (::unlinkat(parent.fd(), name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno != EISDIR) return parent.failure("delete", name);
  if (::unlinkat(parent.fd(), name.c_str(), AT_REMOVEDIR) == 0) return {};
  // Stop at any error but "not empty". A mount point gives EBUSY, so its content is not deleted.
  if (errno != ENOTEMPTY && errno != EEXIST) return parent.failure("delete", name);

  // The server may have made the directory read-only.
  if (::geteuid() != 0) ::fchmodat(parent.fd(), name.c_str(), directory::private_mode, AT_SYMLINK_NOFOLLOW);
  const auto folder = parent.open_child(name);
  if (!folder) return fail(folder.error());
  const auto entries = names_at_level(*folder, level);
  if (!entries) return fail(entries.error());
  result<void> outcome;
  for (const std::string& entry : *entries) {
    if (is_cancelled) return fail(errc::unavailable, "the node stopped before it had deleted '{}'", folder->path());
    if (auto removed = remove_entry(*folder, entry, is_cancelled, level + 1); !removed) outcome = std::move(removed);
  }
  if (outcome && ::unlinkat(parent.fd(), name.c_str(), AT_REMOVEDIR) != 0) return parent.failure("delete", name);
  return outcome;
}

result<void> chown_level(const directory& folder, uid_t old_owner, const account& owner, int level) {
  const auto entries = names_at_level(folder, level);
  if (!entries) return fail(entries.error());
  for (const std::string& name : *entries) {
    const file_descriptor entry = folder.open_file(name, O_PATH);
    if (!entry && errno == ENOENT) continue;
    struct stat status {};
    if (!entry || ::fstat(entry.get(), &status) != 0) return folder.failure("open", name);
    // A hard link may lead to another user's file outside the directory. Such a file keeps its owner.
    const bool is_foreign = status.st_nlink > 1 && status.st_uid != old_owner;
    if (S_ISDIR(status.st_mode)) {
      const auto child = folder.open_child(name);
      if (!child) return fail(child.error());
      if (auto changed = chown_level(*child, old_owner, owner, level + 1); !changed) return changed;
    } else if (!is_foreign && ::fchownat(entry.get(), "", owner.user, owner.group, AT_EMPTY_PATH) != 0) {
      return folder.failure("change the owner of", name);
    }
  }
  if (::fchown(folder.fd(), owner.user, owner.group) != 0) return folder.failure("change the owner of", "");
  return {};
}

}  // namespace

result<void> remove_tree(const directory& parent, const std::string& name, const std::atomic<bool>& is_cancelled) {
  return remove_entry(parent, name, is_cancelled, 0);
}

result<void> chown_tree(const directory& top, const account& owner) {
  struct stat status {};
  if (::fstat(top.fd(), &status) != 0) return top.failure("open", "");
  if (status.st_uid == owner.user && status.st_gid == owner.group) return {};
  return chown_level(top, status.st_uid, owner, 0);
}

}  // namespace muster::os
