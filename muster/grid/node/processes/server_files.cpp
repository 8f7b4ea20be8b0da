#include "muster/grid/node/processes/server_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "muster/grid/node/configuration.hpp"
#include "muster/grid/node/processes/directory_tree.hpp"
#include "muster/os/clock.hpp"

namespace muster::grid::node::processes {
namespace {

std::string configuration_name(const catalog::descriptor::communicator_plan& communicator) {
  return communicator.service.empty() ? "config" : "config_" + communicator.service;
}

result<void> check_names_in(const catalog::descriptor::server_plan& plan) {
  for (const auto& communicator : plan.communicators) {
    if (auto checked = check_file_name(configuration_name(communicator)); !checked) return checked;
  }
  for (const auto& database : plan.databases) {
    if (auto checked = check_file_name(database.name); !checked) return checked;
  }
  return {};
}

result<void> make_data_directories(const directory& server_dir, const catalog::descriptor::server_plan& plan,
                                   const std::optional<account>& owner) {
  std::vector<std::string> names{"data", "dbs", "distrib"};
  for (const auto& communicator : plan.communicators) {
    if (!communicator.service.empty()) names.push_back("data_" + communicator.service);
  }
  for (const std::string& name : names) {
    if (auto created = server_dir.make_child(name, owner); !created) return created;
  }
  return {};
}

result<void> write_configurations(const directory& server_dir, const catalog::descriptor::server_plan& plan,
                                  const std::optional<account>& owner) {
  const auto config_dir = server_dir.open_or_make_child("config", owner);
  if (!config_dir) return fail(config_dir.error());
  auto stale_names = config_dir->names();
  if (!stale_names) return fail(stale_names.error());
  for (const auto& communicator : plan.communicators) {
    const std::string name = configuration_name(communicator);
    const std::string text = configuration_text(communicator, plan.ice_version);
    if (auto written = config_dir->write(name, text, owner); !written) return written;
    std::erase(*stale_names, name);
  }
  for (const std::string& name : *stale_names) {
    if (name.starts_with("config_")) ::unlinkat(config_dir->fd(), name.c_str(), 0);
  }
  return {};
}

result<void> install_database(const directory& server_dir, const catalog::descriptor::database_plan& database,
                              const std::optional<account>& owner) {
  const auto dbs_dir = server_dir.open_child("dbs");
  if (!dbs_dir) return fail(dbs_dir.error());
  if (database.properties.empty()) return dbs_dir->make_child(database.name, owner);
  const auto database_dir = dbs_dir->open_or_make_child(database.name, owner);
  if (!database_dir) return fail(database_dir.error());
  return database_dir->write("DB_CONFIG", configuration_text(database), owner);
}

/// Returns the directory's owner, who should also own its new files. Returns nothing unless this process runs as root.
std::optional<account> inherited_owner(const directory& server_dir) {
  struct stat status{};
  if (::geteuid() != 0 || ::fstat(server_dir.fd(), &status) != 0) return std::nullopt;
  return account{/*name=*/"", status.st_uid, status.st_gid};
}

/// Whether the entry is or contains anything but empty directories and the configuration files that a node writes.
/// `depth` is 0 for a server's directory, and 1 for its entries. Whatever cannot be examined counts as data.
bool holds_data(const directory& parent, const std::string& name, int depth) {
  constexpr int database_file_depth = 3;  // ID/dbs/NAME/DB_CONFIG
  if (depth == database_file_depth) return name != "DB_CONFIG";
  if (depth == 1 && name == "config") return false;
  const auto folder = parent.open_child(name);
  const auto entries = folder.and_then(&directory::names);
  if (!entries) return entries.error().code != errc::not_found;
  return std::ranges::any_of(*entries, [&](const std::string& entry) { return holds_data(*folder, entry, depth + 1); });
}

}  // namespace

server_files::server_files(const node_directory& node, std::chrono::seconds kept_time,
                           std::function<void(const event&)> report)
    : servers_{node.servers},
      trash_{node.trash},
      removed_folder_{node.removed},
      removed_{node.removed, kept_time, os::now()},
      keeps_data_{kept_time.count() != 0},
      report_{std::move(report)} {}

result<void> server_files::install(const catalog::descriptor::server_plan& plan,
                                   const std::optional<account>& owner) const {
  if (auto checked = check_names_in(plan); !checked) return checked;
  const auto server_dir = servers_.open_or_make_child(plan.id, owner);
  if (!server_dir) return fail(server_dir.error());
  if (owner && owner->is_dynamic && ::fchmod(server_dir->fd(), directory::private_mode) != 0) {
    return servers_.failure("change the mode of", plan.id);
  }
  if (owner) {
    if (auto chowned = chown_tree(*server_dir, *owner); !chowned) return chowned;
  }
  const std::optional<account> files_owner = owner ? owner : inherited_owner(*server_dir);
  if (auto created = make_data_directories(*server_dir, plan, files_owner); !created) return created;
  for (const auto& database : plan.databases) {
    if (auto installed = install_database(*server_dir, database, files_owner); !installed) return installed;
  }
  return write_configurations(*server_dir, plan, files_owner);
}

result<void> server_files::prepare_start(const catalog::descriptor::server_plan& plan,
                                         const std::optional<account>& owner) const {
  const auto server_dir = servers_.open_child(plan.id);
  if (!server_dir || ::faccessat(server_dir->fd(), "config/config", F_OK, 0) != 0) return install(plan, owner);
  return owner ? chown_tree(*server_dir, *owner) : result<void>{};
}

std::string server_files::configuration_path(const std::string& server) const {
  return servers_.path_of(server) + "/config/config";
}

result<void> server_files::erase(const std::string& server, const std::string& service) const {
  if (service.empty()) return take_away(servers_, server, server);
  const std::string name = "data_" + service;
  if (auto checked = check_file_name(name); !checked) return checked;
  const auto server_dir = servers_.open_child(server);
  if (server_dir) return take_away(*server_dir, name, fmt::format("{}-{}", server, name));
  return server_dir.error().code == errc::not_found ? result<void>{} : fail(server_dir.error());
}

result<void> server_files::take_away(const directory& parent, const std::string& name, const std::string& label) const {
  if (!keeps_data_ || !holds_data(parent, name, &parent == &servers_ ? 0 : 1)) return move_to_trash(parent, name);
  return removed_.keep(parent, name, label, os::now()).transform([this](const std::string& path) {
    report_(event{severity::info, "removed_data_kept"}.with("path", path));
  });
}

result<void> server_files::delete_old_data() const {
  const auto entries = removed_.list();
  if (!entries.empty()) removed_.store_clock(os::now());
  for (const auto& kept : entries) {
    std::error_code unknown;
    const auto space = std::filesystem::space(removed_folder_.path(), unknown);
    const bool has_expired = removed_.has_expired(kept, os::now());
    if (is_cancelled_ || (!has_expired && (unknown || !is_short_of_space(space.available, space.capacity)))) break;
    // Delete the data in the trash, so that a half-deleted directory never looks complete.
    if (auto moved = move_to_trash(removed_folder_, kept.name); !moved) return moved;
    auto note = has_expired
                    ? event{severity::info, "removed_data_expired"}
                    : event{severity::warning, "removed_data_deleted_early"}.with(
                          "message", "the disk is nearly full, so the node deletes the oldest data of removed servers");
    report_(note.with("path", removed_folder_.path_of(kept.name)));
    if (auto emptied = empty_trash(); !emptied) return emptied;
  }
  return {};
}

result<void> server_files::move_to_trash(const directory& parent, const std::string& name) const {
  struct stat status{};
  if (::fstatat(parent.fd(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    return errno == ENOENT ? result<void>{} : parent.failure("delete", name);
  }
  // Name the entry in the trash after its inode number, which no other entry there has.
  if (::renameat(parent.fd(), name.c_str(), trash_.fd(), std::to_string(status.st_ino).c_str()) == 0) return {};
  // The move fails if the trash is on another file system. Then delete in place. Unlike `empty_trash`, this deletion
  // must not be cancelled when the node stops: at its next start, the node finishes only the deletions in the trash.
  return remove_tree(parent, name, /*is_cancelled=*/std::atomic<bool>{false});
}

result<void> server_files::empty_trash() const {
  const auto names = trash_.names();
  if (!names) return fail(names.error());
  result<void> outcome;
  for (const std::string& name : *names) {
    auto removed = remove_tree(trash_, name, is_cancelled_);
    if (is_cancelled_) return {};
    if (!removed) outcome = std::move(removed);
  }
  return outcome;
}

}  // namespace muster::grid::node::processes
