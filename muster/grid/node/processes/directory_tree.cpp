#include "muster/grid/node/processes/directory_tree.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <tuple>

namespace muster::grid::node::processes {
namespace {

/// The depth is limited because each level needs a file descriptor and stack space.
constexpr int tree_depth_max = 256;

result<std::vector<std::string>> list_unless_too_deep(const directory& folder, int depth) {
  if (depth < tree_depth_max) return folder.names();
  return fail(errc::limit_exceeded,
              "'{}' is more than {} directories deep, which is too deep for the node to delete it or change its owner",
              folder.path(), tree_depth_max);
}

result<void> remove_entry(const directory& parent, const std::string& name, const std::atomic<bool>& is_cancelled,
                          int depth) {
  if (::unlinkat(parent.fd(), name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno != EISDIR) return parent.failure("delete", name);
  if (::unlinkat(parent.fd(), name.c_str(), AT_REMOVEDIR) == 0) return {};
  // Stop at any error but "not empty". This also keeps the deletion out of mounted file systems, because a mount point
  // gives EBUSY.
  if (errno != ENOTEMPTY && errno != EEXIST) return parent.failure("delete", name);

  // Make the directory writable, because its server may have made it read-only. If this fails, a later step reports the
  // error.
  if (::geteuid() != 0) {
    std::ignore = ::fchmodat(parent.fd(), name.c_str(), directory::private_mode, AT_SYMLINK_NOFOLLOW);
  }
  const auto folder = parent.open_child(name);
  if (!folder) return fail(folder.error());
  const auto entries = list_unless_too_deep(*folder, depth);
  if (!entries) return fail(entries.error());
  result<void> outcome;
  for (const std::string& entry : *entries) {
    if (is_cancelled) return fail(errc::unavailable, "the node stopped before it had deleted '{}'", folder->path());
    if (auto removed = remove_entry(*folder, entry, is_cancelled, depth + 1); !removed) outcome = std::move(removed);
  }
  if (outcome && ::unlinkat(parent.fd(), name.c_str(), AT_REMOVEDIR) != 0) return parent.failure("delete", name);
  return outcome;
}

result<void> chown_recursively(const directory& folder, uid_t old_owner, const account& owner, int depth) {
  const auto entries = list_unless_too_deep(folder, depth);
  if (!entries) return fail(entries.error());
  for (const std::string& name : *entries) {
    const os::file_descriptor entry = folder.open_file(name, O_PATH);
    if (!entry && errno == ENOENT) continue;
    struct stat status{};
    if (!entry || ::fstat(entry.get(), &status) != 0) return folder.failure("open", name);
    // Do not change the owner of another user's hard-linked file, because it may also exist outside this directory.
    const bool is_foreign = status.st_nlink > 1 && status.st_uid != old_owner;
    if (S_ISDIR(status.st_mode)) {
      const auto child = folder.open_child(name);
      if (!child) return fail(child.error());
      if (auto changed = chown_recursively(*child, old_owner, owner, depth + 1); !changed) return changed;
    } else if (!is_foreign && ::fchownat(entry.get(), "", owner.user, owner.group, AT_EMPTY_PATH) != 0) {
      return folder.failure("change the owner of", name);
    }
  }
  if (::fchown(folder.fd(), owner.user, owner.group) != 0) return folder.failure("change the owner of", "");
  return {};
}

}  // namespace

result<void> remove_tree(const directory& parent, const std::string& name, const std::atomic<bool>& is_cancelled) {
  return remove_entry(parent, name, is_cancelled, /*depth=*/0);
}

result<void> chown_tree(const directory& top, const account& owner) {
  struct stat status{};
  if (::fstat(top.fd(), &status) != 0) return top.failure("open", "");
  if (status.st_uid == owner.user && status.st_gid == owner.group) return {};
  return chown_recursively(top, status.st_uid, owner, /*depth=*/0);
}

}  // namespace muster::grid::node::processes
