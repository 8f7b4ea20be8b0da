#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "muster/grid/catalog/descriptor/server_plan.hpp"
#include "muster/grid/node/processes/node_directory.hpp"
#include "muster/grid/node/processes/removed_data.hpp"

namespace muster::grid::node::processes {

/// The directories of servers, laid out like icegridnode's: `servers/<id>/{config,data,data_<service>,dbs,distrib}`.
/// Calls for different servers may run concurrently. Server ids must have passed `check_file_name`.
class server_files {
 public:
  /// The data of removed servers is kept for `kept_time`. `report` gets an event when such data is kept or deleted.
  server_files(const node_directory& node, std::chrono::seconds kept_time, std::function<void(const event&)> report);

  /// Makes missing directories and writes changed configuration files. Removes the configuration files of IceBox
  /// services that are no longer in the plan. Nothing is synced to disk, because a node daemon installs all servers
  /// again when it starts.
  [[nodiscard]] result<void> install(const catalog::descriptor::server_plan& plan,
                                     const std::optional<account>& owner) const;

  /// Installs the server if its configuration is missing, and makes sure that its files belong to `owner`.
  [[nodiscard]] result<void> prepare_start(const catalog::descriptor::server_plan& plan,
                                           const std::optional<account>& owner) const;

  [[nodiscard]] std::string configuration_path(const std::string& server) const;

  /// Takes away the data of one service. If `service` is empty, takes away the server's whole directory. It goes to the
  /// trash if it has no data, or if `kept_time` is zero. Otherwise it is kept, or after a failure stays where it is.
  [[nodiscard]] result<void> erase(const std::string& server, const std::string& service) const;

  /// Deletes the kept data that has expired, and then the oldest data while the disk is short of space. This may take a
  /// long time. It must not overlap with itself or with `empty_trash`.
  [[nodiscard]] result<void> delete_old_data() const;
  /// Deletes the content of the trash, which may take a long time. If some files remain, the next call tries again.
  [[nodiscard]] result<void> empty_trash() const;
  /// Makes running and future calls of `empty_trash` return soon, without an error.
  void cancel_emptying() { is_cancelled_ = true; }

 private:
  [[nodiscard]] result<void> take_away(const directory& parent, const std::string& name,
                                       const std::string& label) const;
  [[nodiscard]] result<void> move_to_trash(const directory& parent, const std::string& name) const;

  const directory& servers_;
  const directory& trash_;
  const directory& removed_folder_;
  const removed_data removed_;
  const bool keeps_data_;
  const std::function<void(const event&)> report_;
  std::atomic<bool> is_cancelled_{false};
};

}  // namespace muster::grid::node::processes
