#include "muster/grid/node/processes/node_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "muster/base/codec.hpp"
#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::grid::node::processes {
namespace {

result<os::file_descriptor> lock_for_node(const directory& state_dir) {
  os::file_descriptor lock = state_dir.open_file("lock", O_WRONLY | O_CREAT);
  if (!lock) return state_dir.failure("open", "lock");
  if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) return state_dir.failure("lock", "lock");
    return fail(errc::locked, "another node (pid {}) uses this directory; each node needs its own",
                state_dir.read("lock", /*bytes_max=*/16).value_or("unknown"));
  }
  const std::string pid = std::to_string(::getpid());
  // Write our pid to the lock file. A full disk is not an error here, because only the error message above uses the
  // pid.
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
    std::error_code ignored;
    auto root = fmt::format("/proc/{}/root/", child.parent);
    if (!std::filesystem::exists(root, ignored)) root = "/";  // no permission to see the parent's root
    const std::filesystem::path file = root + argument.substr(option.size());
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

/// Opens a private directory into which the directories of servers can be moved.
result<directory> open_within_reach(const directory& servers, const directory& state, const char* name) {
  // rename(2) compares the mounts before it looks at the names, and always refuses the name ".". Subvolumes of one
  // mount differ only in their device.
  const bool is_other_mount = ::renameat(servers.fd(), ".", state.fd(), ".") != 0 && errno == EXDEV;
  const auto device_of = [](const directory& folder) {
    struct stat status{};
    return ::fstat(folder.fd(), &status) == 0 ? status.st_dev : 0;
  };
  const bool is_apart = is_other_mount || device_of(servers) != device_of(state);
  const auto parent = directory::open_or_make(is_apart ? servers.path_of(node_directory::reserved_id) : state.path(),
                                              directory::private_mode);
  return parent ? directory::open_or_make(parent->path_of(name), directory::private_mode) : fail(parent.error());
}

/// Reads a state file. A file in the old format (without header and checksum) is rewritten in the new format now,
/// because the next regular write may be years away. If the rewrite fails, the next start tries again.
template <typename Decode>
result<bytes> read_and_seal(const std::filesystem::path& file, Decode decode) {
  auto found = os::read_file(file, state_file_bytes_max);
  if (found && envelope::open(*found).value_or(envelope::opened{}).is_bare) {
    if (const auto record = decode(*found)) (void)os::save_file(file, envelope::seal(record->database, *found));
  }
  return found;
}

}  // namespace

result<node_directory> node_directory::open(const std::filesystem::path& location) {
  const auto top = directory::open_or_make(location);
  if (!top) return fail(top.error());
  auto state_dir = directory::open_or_make(top->path_of("muster"), directory::private_mode);
  if (!state_dir) return fail(state_dir.error());
  auto lock_file = lock_for_node(*state_dir);
  if (!lock_file) return fail(lock_file.error());

  auto servers_dir = directory::open_or_make(top->path_of("servers"));
  if (!servers_dir) return fail(servers_dir.error());
  // The descriptor variable ${application.distrib} expands to a path in this directory.
  auto distrib_dir = directory::open_or_make(top->path_of("distrib"));
  auto disabled_dir = state_dir->open_or_make_child("disabled", /*owner=*/std::nullopt);
  auto processes_dir = state_dir->open_or_make_child("processes", /*owner=*/std::nullopt);
  auto trash_dir = open_within_reach(*servers_dir, *state_dir, "trash");
  auto removed_dir = open_within_reach(*servers_dir, *state_dir, "removed");
  auto adoption_dir = state_dir->open_or_make_child("adoption", /*owner=*/std::nullopt);
  auto starts_dir = state_dir->open_or_make_child("starts", /*owner=*/std::nullopt);
  for (const auto* opened :
       {&distrib_dir, &disabled_dir, &processes_dir, &trash_dir, &removed_dir, &adoption_dir, &starts_dir}) {
    if (!*opened) return fail(opened->error());
  }
  if (auto checked = check_no_icegridnode(*servers_dir); !checked) return fail(checked.error());
  const bool is_drained = ::faccessat(state_dir->fd(), "drained", F_OK, 0) == 0;
  if (!is_drained && errno != ENOENT) return state_dir->failure("read", "drained");
  return node_directory{top->path(),
                        *std::move(lock_file),
                        *std::move(servers_dir),
                        *std::move(disabled_dir),
                        *std::move(processes_dir),
                        *std::move(trash_dir),
                        *std::move(removed_dir),
                        *std::move(adoption_dir),
                        *std::move(starts_dir),
                        *std::move(state_dir),
                        is_drained};
}

result<void> node_directory::store_enabled(const std::string& server, bool is_enabled) const {
  return store_marker(disabled, server, !is_enabled);
}

result<void> node_directory::check_writing() const {
  const os::file_descriptor file{::openat(servers.fd(), ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, S_IRUSR | S_IWUSR)};
  if (file && ::write(file.get(), "\n", 1) == 1 && ::fdatasync(file.get()) == 0) return {};
  if (errno == EOPNOTSUPP) return {};  // skip the test if the file system does not support O_TMPFILE
  return servers.failure("write in", "");
}

result<void> node_directory::store_drained(bool is_drained) const { return store_marker(state, "drained", is_drained); }

result<void> node_directory::store_grid(const bytes& content) const {
  return os::save_file(state.path_of("grid"), content);
}

result<bytes> node_directory::read_grid() const {
  return read_and_seal(state.path_of("grid"), protocol::decode_known_grid);
}

result<void> node_directory::store_plans(const bytes& content) const {
  auto saved = os::save_file(state.path_of("plans"), content);
  if (!saved) ::unlinkat(state.fd(), "plans", 0);
  return saved;
}

result<bytes> node_directory::read_plans() const {
  return read_and_seal(state.path_of("plans"), protocol::decode_stored_plans);
}

result<void> node_directory::forget_grid() const {
  for (const char* name : {"plans", "services/grid", "grid"}) {
    if (::unlinkat(state.fd(), name, 0) != 0 && errno != ENOENT) return state.failure("delete", name);
  }
  return os::sync_directory(state.path());
}

void node_directory::store_adoption(const std::string& server, const bytes& content) const {
  // Prefix the record with its length, so that the file can be overwritten without truncating it first. Then the file
  // is never left empty if the node is killed.
  byte_writer out;
  out.blob(content);
  const auto record = std::move(out).take();
  const auto file = content.empty() ? os::file_descriptor{} : adoption.open_file(server, O_WRONLY | O_CREAT);
  if (!file || ::write(file.get(), record.data(), record.size()) != std::ssize(record)) {
    ::unlinkat(adoption.fd(), server.c_str(), 0);
  }
}

result<bytes> node_directory::read_adoption(const std::string& server) const {
  const auto record = os::read_file(adoption.path_of(server), state_file_bytes_max);
  if (!record) return record.error().code == errc::io_error ? record : bytes{};
  const auto content = byte_reader{*record}.blob();
  return bytes{content.begin(), content.end()};
}

result<void> node_directory::store_marker(const directory& parent, const std::string& name, bool is_wanted) const {
  if (!is_wanted) {
    if (::unlinkat(parent.fd(), name.c_str(), 0) == 0) return os::sync_directory(parent.path());
    return errno == ENOENT ? result<void>{} : parent.failure("delete", name);
  }
  const os::file_descriptor marker = parent.open_file(name, O_WRONLY | O_CREAT);
  if (!marker || ::fsync(marker.get()) != 0) return parent.failure("write", name);
  // The directories above the file may be new, so sync them too.
  for (const char* ancestor : {"muster/disabled", "muster", "."}) {
    if (auto synced = os::sync_directory(path / ancestor); !synced) return synced;
  }
  return {};
}

}  // namespace muster::grid::node::processes
