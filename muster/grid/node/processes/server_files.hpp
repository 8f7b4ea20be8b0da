#pragma once

#include <atomic>
#include <optional>
#include <string>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/processes/node_directory.hpp"

namespace muster::os {

/// The directories of servers, laid out like icegridnode's: `servers/<id>/{config,data,data_<service>,dbs,distrib}`.
/// Calls for different servers may run concurrently. Server ids must have passed `check_file_name`.
class server_files {
 public:
  explicit server_files(const node_directory& node) : servers_{node.servers}, trash_{node.trash} {}

  /// Makes missing directories and writes changed configuration files. Removes the configuration files of IceBox
  /// services that are no longer in the plan. Nothing is synced to disk, because a node daemon installs all servers
  /// again when it starts.
  [[nodiscard]] result<void> install(const descriptor::server_plan& plan, const std::optional<account>& owner) const;

  /// Installs the server if its configuration is missing, and makes sure that its files belong to `owner`.
  [[nodiscard]] result<void> prepare_start(const descriptor::server_plan& plan,
                                           const std::optional<account>& owner) const;

  [[nodiscard]] std::string configuration_path(const std::string& server) const;

  /// Moves the data of one service to the node's trash directory. If `service` is empty, moves the server's whole
  /// directory there.
  [[nodiscard]] result<void> erase(const std::string& server, const std::string& service) const;

  /// Deletes the content of the trash, which may take a long time. If some files remain, the next call tries again.
  [[nodiscard]] result<void> empty_trash() const;
  /// Makes running and future calls of `empty_trash` return soon, without an error.
  void cancel_emptying() { is_cancelled_ = true; }

 private:
  [[nodiscard]] result<void> move_to_trash(const directory& parent, const std::string& name) const;

  const directory& servers_;
  const directory& trash_;
  std::atomic<bool> is_cancelled_{false};
};

}  // namespace muster::os
