#include "muster/grid/node/processes/account.hpp"

#include <grp.h>
#include <linux/capability.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <fstream>
#include <limits>

#include "muster/os/file.hpp"

namespace muster::grid::node::processes {
namespace {

/// Looks up an account by name or by user id. `look_up` is getpwnam_r(3) or getpwuid_r(3).
template <typename Key>
result<account> look_up_account(int (*look_up)(Key, passwd*, char*, std::size_t, passwd**), Key name) {
  constexpr std::size_t entry_bytes_max = 1U << 20U;
  std::vector<char> buffer(1024);
  passwd entry{};
  passwd* found = nullptr;
  int failure = 0;
  while ((failure = look_up(name, &entry, buffer.data(), buffer.size(), &found)) == ERANGE &&
         buffer.size() < entry_bytes_max) {
    buffer.resize(buffer.size() * 2);
  }
  if (failure != 0) {
    return fail(errc::unavailable, "cannot look up the user '{}': {}", name, os::system_message(failure));
  }
  if (found == nullptr) return fail(errc::invalid_argument, "the user '{}' has no account on this machine", name);
  return account{entry.pw_name, entry.pw_uid, entry.pw_gid, entry.pw_dir, entry.pw_shell};
}

/// The user ids that this process's user namespace maps. A kernel without user namespaces maps all of them.
std::vector<id_range> mapped_users() {
  std::ifstream map{"/proc/self/uid_map"};
  if (!map) return {{.count = std::numeric_limits<uid_t>::max()}};
  return parse_id_map(map);
}

bool is_mapped(uid_t user) {
  return std::ranges::any_of(
      mapped_users(), [&](const id_range& range) { return range.inside <= user && user < range.inside + range.count; });
}

/// Whether this process can switch to another user. Being root is not enough: a container may have dropped the
/// capabilities, and a rootless container may deny setgroups(2).
bool can_switch_users() {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, /*pid=*/0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> capabilities{};
  constexpr std::uint32_t needed = (1U << CAP_SETUID) | (1U << CAP_SETGID);
  if (::geteuid() != 0) return false;
  if (::syscall(SYS_capget, &header, capabilities.data()) == 0 && (capabilities[0].effective & needed) != needed) {
    return false;
  }
  std::string setting;
  std::ifstream{"/proc/self/setgroups"} >> setting;
  return setting != "deny";
}

/// Whether this process is also root outside its user namespace. The uid map shows only the parent namespace. So this
/// also checks the owner of a kernel file, which is the machine's root however deeply the namespaces are nested.
bool is_root_outside() {
  struct stat file{};
  if (::geteuid() != 0) return false;
  const auto maps_root = [](const id_range& range) { return range.inside == 0 && range.outside == 0; };
  return std::ranges::any_of(mapped_users(), maps_root) || (::stat("/proc/version", &file) == 0 && file.st_uid == 0);
}

/// Lets a server without a `user` run under the daemon's account, when the daemon cannot switch users. Fails if that
/// account is the machine's root, unless `allows_root` is set.
result<std::optional<account>> keep_own_account(bool allows_root) {
  if (allows_root || !is_root_outside()) return std::nullopt;
  return fail(errc::permission_denied,
              "this node's container cannot switch to the user 'nobody', and running as root is allowed only with "
              "IceGrid.Node.AllowRunningServersAsRoot=1");
}

}  // namespace

result<std::optional<account>> account_for(const std::string& user, bool allows_root) {
  const uid_t own_uid = ::geteuid();
  const bool is_privileged = can_switch_users();
  if (!is_privileged && user.empty()) return keep_own_account(allows_root);
  auto found = look_up_account(::getpwnam_r, user.empty() ? "nobody" : user.c_str());
  if (!found) return fail(found.error());
  const bool can_switch = is_privileged && is_mapped(found->user);
  if (!can_switch && user.empty()) return keep_own_account(allows_root);
  if (!can_switch && found->user != own_uid) {
    return fail(errc::permission_denied, "cannot switch to the user '{}', because {}", user,
                own_uid != 0 ? "the node does not run as root"
                             : "the node's user namespace or container does not allow that user");
  }
  if (found->user == 0 && !allows_root) {
    return fail(errc::permission_denied,
                "the node does not run programs as the user '{}', who has root privileges; choose another user, or set "
                "IceGrid.Node.AllowRunningServersAsRoot=1",
                found->name);
  }
  if (!can_switch) return std::nullopt;
  return *std::move(found);
}

id_range spare_ids() {
  // Take the last sixteenth of the largest range, far from the ids of accounts and of /etc/subuid. Stay below the ids
  // that systemd reserves for containers' files, and below 2^31, which some programs take for negative.
  constexpr std::uint64_t end_max = 0x7FFE'0000;
  const auto ranges = mapped_users();
  if (!can_switch_users() || ranges.empty()) return {};
  const auto largest = std::ranges::max(ranges, {}, &id_range::count);
  const auto count = std::min(largest.count, end_max - std::min(end_max, largest.inside));
  return {.inside = largest.inside + count - (count / 16), .count = count / 16};
}

result<bool> is_known_id(uid_t id) {
  // 65534 stands for every user that a namespace does not map, and 65535 is -1 in the calls with 16 bits.
  if (id == 65534 || id == 65535) return true;
  const auto user = look_up_account(::getpwuid_r, id);
  if (user || user.error().code != errc::invalid_argument) return user.transform([](const account&) { return true; });
  std::array<char, 65536> buffer{};
  group entry{};
  group* found = nullptr;
  const int failure = ::getgrgid_r(id, &entry, buffer.data(), buffer.size(), &found);
  if (failure == 0) return found != nullptr;
  return fail(errc::unavailable, "cannot look up the group {}: {}", id, os::system_message(failure));
}

uid_t own_user_id() { return ::geteuid(); }

std::optional<account> own_account() {
  auto found = look_up_account(::getpwuid_r, ::geteuid());
  return found ? std::optional{*std::move(found)} : std::nullopt;
}

std::string owner_of_file(const std::string& path) {
  struct stat status{};
  return ::lstat(path.c_str(), &status) == 0 ? look_up_account(::getpwuid_r, status.st_uid).value_or(account{}).name
                                             : "";
}

std::vector<gid_t> groups_of(const account& user) {
  if (user.is_dynamic) return {user.group};  // an account may happen to have the same name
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

}  // namespace muster::grid::node::processes
