#include "muster/os/processes/server_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "muster/grid_node/configuration.hpp"
#include "muster/os/processes/directory_tree.hpp"

namespace muster::os {
namespace {

std::string configuration_name(const descriptor::communicator_plan& communicator) {
  return communicator.service.empty() ? "config" : "config_" + communicator.service;
}

result<void> check_names_in(const descriptor::server_plan& plan) {
  for (const auto& communicator : plan.communicators) {
    if (auto usable = check_file_name(configuration_name(communicator)); !usable) return usable;
  }
  for (const auto& database : plan.databases) {
    if (auto usable = check_file_name(database.name); !usable) return usable;
  }
  return {};
}

result<void> make_data_directories(const directory& home, const descriptor::server_plan& plan,
                                   const std::optional<account>& owner) {
  std::vector<std::string> names{"data", "dbs", "distrib"};
  for (const auto& communicator : plan.communicators) {
    if (!communicator.service.empty()) names.push_back("data_" + communicator.service);
  }
  for (const std::string& name : names) {
    if (auto made = home.make_child(name, owner); !made) return made;
  }
  return {};
}

result<void> write_configurations(const directory& home, const descriptor::server_plan& plan,
                                  const std::optional<account>& owner) {
  const auto files = home.open_or_make_child("config", owner);
  if (!files) return fail(files.error());
  auto former = files->names();
  if (!former) return fail(former.error());
  for (const auto& communicator : plan.communicators) {
    const std::string name = configuration_name(communicator);
    const std::string text = grid_node::configuration_text(communicator, plan.ice_version);
    if (auto written = files->write(name, text, owner); !written) return written;
    std::erase(*former, name);
  }
  for (const std::string& name : *former) {
    if (name.starts_with("config_")) ::unlinkat(files->fd(), name.c_str(), 0);
  }
  return {};
}

result<void> install_database(const directory& home, const descriptor::database_plan& database,
                              const std::optional<account>& owner) {
  const auto all = home.open_child("dbs");
  if (!all) return fail(all.error());
  if (database.properties.empty()) return all->make_child(database.name, owner);
  const auto own = all->open_or_make_child(database.name, owner);
  if (!own) return fail(own.error());
  return own->write("DB_CONFIG", grid_node::configuration_text(database), owner);
}

/// Returns the owner of the directory if this process runs as root, because new files must then be assigned to that
/// owner.
std::optional<account> inherited_owner(const directory& home) {
  struct stat status {};
  if (::geteuid() != 0 || ::fstat(home.fd(), &status) != 0) return std::nullopt;
  return account{"", status.st_uid, status.st_gid};
}

}  // namespace

result<void> server_files::install(const descriptor::server_plan& plan, const std::optional<account>& owner) const {
  if (auto usable = check_names_in(plan); !usable) return usable;
  const auto home = servers_.open_or_make_child(plan.id, owner);
  if (!home) return fail(home.error());
  if (owner) {
    if (auto owned = chown_tree(*home, *owner); !owned) return owned;
  }
  const std::optional<account> of_new_files = owner ? owner : inherited_owner(*home);
  if (auto made = make_data_directories(*home, plan, of_new_files); !made) return made;
  for (const auto& database : plan.databases) {
    if (auto installed = install_database(*home, database, of_new_files); !installed) return installed;
  }
  return write_configurations(*home, plan, of_new_files);
}

result<void> server_files::prepare_start(const descriptor::server_plan& plan,
                                         const std::optional<account>& owner) const {
  const auto home = servers_.open_child(plan.id);
  if (!home || ::faccessat(home->fd(), "config/config", F_OK, 0) != 0) return install(plan, owner);
  return owner ? chown_tree(*home, *owner) : result<void>{};
}

std::string server_files::configuration_path(const std::string& server) const {
  return servers_.path_of(server) + "/config/config";
}

result<void> server_files::erase(const std::string& server, const std::string& service) const {
  if (service.empty()) return discard(servers_, server);
  const std::string name = "data_" + service;
  if (auto usable = check_file_name(name); !usable) return usable;
  const auto home = servers_.open_child(server);
  if (home) return discard(*home, name);
  return home.error().code == errc::not_found ? result<void>{} : fail(home.error());
}

result<void> server_files::discard(const directory& parent, const std::string& name) const {
  struct stat status {};
  if (::fstatat(parent.fd(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    return errno == ENOENT ? result<void>{} : parent.failure("delete", name);
  }
  // Use the inode number as the name, because it is unique in the trash.
  if (::renameat(parent.fd(), name.c_str(), trash_.fd(), std::to_string(status.st_ino).c_str()) == 0) return {};
  // The trash may be on another file system. Then delete in place. This must not be cancelled, because a restarted node
  // would not finish the deletion.
  return remove_tree(parent, name, std::atomic<bool>{false});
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

}  // namespace muster::os
