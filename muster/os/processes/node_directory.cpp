#include "muster/os/processes/node_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "muster/os/processes/process_list.hpp"

namespace muster::os {
namespace {

result<file_descriptor> lock_for_node(const directory& own) {
  file_descriptor lock = own.open_file("lock", O_WRONLY | O_CREAT);
  if (!lock) return own.failure("open", "lock");
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return own.failure("lock", "lock");
    return fail(errc::locked, "another node (pid {}) uses this directory; each node needs its own",
                own.read("lock", 16));
  }
  const std::string pid = std::to_string(::getpid());
  if (::ftruncate(lock.get(), 0) != 0 || ::write(lock.get(), pid.data(), pid.size()) < 0) {
    return own.failure("write", "lock");
  }
  return lock;
}

/// Whether the process was started with `--Ice.Config=<servers>/<id>/config/config`.
bool is_configured_in(const directory& servers, const listed_process& child) {
  constexpr std::string_view option = "--Ice.Config=";
  return std::ranges::any_of(command_line_of(child.pid), [&](const std::string& word) {
    if (!word.starts_with(option)) return false;
    // In a container the same path may mean another directory, so resolve it from the root of the parent process.
    const std::filesystem::path file = fmt::format("/proc/{}/root/{}", child.parent, word.substr(option.size()));
    std::error_code unknown;
    return std::filesystem::equivalent(file.parent_path().parent_path().parent_path(), servers.path(), unknown);
  });
}

/// icegridnode takes no lock and keeps no file open, so only its running servers show which directory it uses.
result<void> check_no_stock_node(const directory& servers) {
  const auto all = list_processes();
  for (const listed_process& node : all) {
    if (node.name != "icegridnode") continue;
    for (const listed_process& child : all) {
      if (child.parent != node.pid || !is_configured_in(servers, child)) continue;
      return fail(errc::locked, "icegridnode (pid {}) runs servers in this directory; stop it first", node.pid);
    }
  }
  return {};
}

}  // namespace

result<node_directory> node_directory::open(const std::filesystem::path& location) {
  const auto top = directory::open(location);
  if (!top) return fail(top.error());
  const auto own = directory::open(top->path_of("muster"), directory::private_mode);
  if (!own) return fail(own.error());
  auto held = lock_for_node(*own);
  if (!held) return fail(held.error());

  auto of_servers = directory::open(top->path_of("servers"));
  auto of_distributions = directory::open(top->path_of("distrib"));  // ${application.distrib} points here
  auto of_disabled = own->open_or_make_child("disabled", std::nullopt);
  auto of_processes = own->open_or_make_child("processes", std::nullopt);
  auto of_trash = own->open_or_make_child("trash", std::nullopt);
  for (const auto* opened : {&of_servers, &of_distributions, &of_disabled, &of_processes, &of_trash}) {
    if (!*opened) return fail(opened->error());
  }
  if (auto unused = check_no_stock_node(*of_servers); !unused) return fail(unused.error());
  return node_directory{
      top->path(),         *std::move(held), *std::move(of_servers), *std::move(of_disabled), *std::move(of_processes),
      *std::move(of_trash)};
}

result<void> node_directory::store_enabled(const std::string& server, bool is_enabled) const {
  if (is_enabled) {
    if (::unlinkat(disabled.fd(), server.c_str(), 0) == 0) return sync_directory(disabled.path());
    return errno == ENOENT ? result<void>{} : disabled.failure("delete", server);
  }
  const file_descriptor mark = disabled.open_file(server, O_WRONLY | O_CREAT);
  if (!mark || ::fsync(mark.get()) != 0) return disabled.failure("write", server);
  // The directories above the file may be new, so sync them too.
  for (const char* above : {"muster/disabled", "muster", "."}) {
    if (auto synced = sync_directory(path / above); !synced) return synced;
  }
  return {};
}

}  // namespace muster::os
