#include "muster/grid/processes/node_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "muster/grid/processes/process_list.hpp"

namespace muster::os {
namespace {

result<file_descriptor> lock_for_node(const directory& state_dir) {
  file_descriptor lock = state_dir.open_file("lock", O_WRONLY | O_CREAT);
  if (!lock) return state_dir.failure("open", "lock");
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return state_dir.failure("lock", "lock");
    return fail(errc::locked, "another node (pid {}) uses this directory; each node needs its own",
                state_dir.read("lock", /*bytes_max=*/16));
  }
  const std::string pid = std::to_string(::getpid());
  // The pid is only for the message above, so the node starts even if the disk has no room for it.
  if (::ftruncate(lock.get(), 0) != 0 ||
      (::write(lock.get(), pid.data(), pid.size()) < 0 && errno != ENOSPC && errno != EDQUOT)) {
    return state_dir.failure("write", "lock");
  }
  return lock;
}

/// Whether `child` was started with `--Ice.Config=<servers>/<id>/config/config`.
bool has_config_file_in(const directory& servers, const listed_process& child) {
  constexpr std::string_view option = "--Ice.Config=";
  return std::ranges::any_of(command_line_of(child.pid), [&](const std::string& argument) {
    if (!argument.starts_with(option)) return false;
    // The parent process may run in a container, where the same path means another directory. So resolve the path
    // from the parent's root directory.
    const std::filesystem::path file = fmt::format("/proc/{}/root/{}", child.parent, argument.substr(option.size()));
    std::error_code ignored;
    return std::filesystem::equivalent(file.parent_path().parent_path().parent_path(), servers.path(), ignored);
  });
}

/// Fails if IceGrid's own daemon, icegridnode, runs servers from this directory. That daemon takes no lock and keeps no
/// file open, so the only evidence is the command lines of its servers.
result<void> check_no_icegridnode(const directory& servers) {
  const auto running = list_processes();
  for (const listed_process& node : running) {
    if (node.name != "icegridnode") continue;
    for (const listed_process& child : running) {
      if (child.parent != node.pid || !has_config_file_in(servers, child)) continue;
      return fail(errc::locked, "icegridnode (pid {}) runs servers in this directory; stop it first", node.pid);
    }
  }
  return {};
}

}  // namespace

result<node_directory> node_directory::open(const std::filesystem::path& location) {
  const auto top = directory::open_or_make(location);
  if (!top) return fail(top.error());
  const auto state_dir = directory::open_or_make(top->path_of("muster"), directory::private_mode);
  if (!state_dir) return fail(state_dir.error());
  auto lock_file = lock_for_node(*state_dir);
  if (!lock_file) return fail(lock_file.error());

  auto servers_dir = directory::open_or_make(top->path_of("servers"));
  // The descriptor variable ${application.distrib} expands to a path in this directory.
  auto distrib_dir = directory::open_or_make(top->path_of("distrib"));
  auto disabled_dir = state_dir->open_or_make_child("disabled", /*owner=*/std::nullopt);
  auto processes_dir = state_dir->open_or_make_child("processes", /*owner=*/std::nullopt);
  auto trash_dir = state_dir->open_or_make_child("trash", /*owner=*/std::nullopt);
  for (const auto* opened : {&servers_dir, &distrib_dir, &disabled_dir, &processes_dir, &trash_dir}) {
    if (!*opened) return fail(opened->error());
  }
  if (auto checked = check_no_icegridnode(*servers_dir); !checked) return fail(checked.error());
  return node_directory{top->path(),
                        *std::move(lock_file),
                        *std::move(servers_dir),
                        *std::move(disabled_dir),
                        *std::move(processes_dir),
                        *std::move(trash_dir)};
}

result<void> node_directory::store_enabled(const std::string& server, bool is_enabled) const {
  if (is_enabled) {
    if (::unlinkat(disabled.fd(), server.c_str(), 0) == 0) return sync_directory(disabled.path());
    return errno == ENOENT ? result<void>{} : disabled.failure("delete", server);
  }
  const file_descriptor marker = disabled.open_file(server, O_WRONLY | O_CREAT);
  if (!marker || ::fsync(marker.get()) != 0) return disabled.failure("write", server);
  // The directories above the file may be new, so sync them too.
  for (const char* ancestor : {"muster/disabled", "muster", "."}) {
    if (auto synced = sync_directory(path / ancestor); !synced) return synced;
  }
  return {};
}

}  // namespace muster::os
