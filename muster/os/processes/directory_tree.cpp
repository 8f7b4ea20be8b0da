#include "muster/os/processes/directory_tree.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace muster::os {
namespace {

/// The depth is limited because each level needs a file descriptor and stack space.
constexpr int levels_max = 256;

result<std::vector<std::string>> names_at_level(const directory& here, int level) {
  if (level < levels_max) return here.names();
  return fail(errc::limit_exceeded, "'{}' is more than {} directories deep", here.path(), levels_max);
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
  const auto here = parent.open_child(name);
  if (!here) return fail(here.error());
  const auto entries = names_at_level(*here, level);
  if (!entries) return fail(entries.error());
  result<void> outcome;
  for (const std::string& entry : *entries) {
    if (is_cancelled) return fail(errc::unavailable, "the node stopped before it had deleted '{}'", here->path());
    if (auto removed = remove_entry(*here, entry, is_cancelled, level + 1); !removed) outcome = std::move(removed);
  }
  if (outcome && ::unlinkat(parent.fd(), name.c_str(), AT_REMOVEDIR) != 0) return parent.failure("delete", name);
  return outcome;
}

result<void> hand_over_level(const directory& here, uid_t previous, const account& owner, int level) {
  const auto entries = names_at_level(here, level);
  if (!entries) return fail(entries.error());
  for (const std::string& name : *entries) {
    const file_descriptor entry = here.open_file(name, O_PATH);
    if (!entry && errno == ENOENT) continue;
    struct stat status {};
    if (!entry || ::fstat(entry.get(), &status) != 0) return here.failure("open", name);
    // A hard link may lead to another user's file outside the directory. Such a file keeps its owner.
    const bool is_foreign = status.st_nlink > 1 && status.st_uid != previous;
    if (S_ISDIR(status.st_mode)) {
      const auto below = here.open_child(name);
      if (!below) return fail(below.error());
      if (auto changed = hand_over_level(*below, previous, owner, level + 1); !changed) return changed;
    } else if (!is_foreign && ::fchownat(entry.get(), "", owner.user, owner.group, AT_EMPTY_PATH) != 0) {
      return here.failure("change the owner of", name);
    }
  }
  if (::fchown(here.fd(), owner.user, owner.group) != 0) return here.failure("change the owner of", "");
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
  return hand_over_level(top, status.st_uid, owner, 0);
}

}  // namespace muster::os
