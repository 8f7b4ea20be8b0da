#pragma once

#include <filesystem>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/ice/admin/data_transfer.hpp"

namespace muster::ice {

/// Tracks the stock servers that the migration may disable or enable by accident, so that their state can be restored.
/// For example, IceGrid disables an `always` server that fails to start, which then looks as if an operator had
/// disabled it. The lists are stored beside the master's database, in the file `icegrid-repairs`.
struct server_repairs {
  /// Servers that IceGrid may disable because they started while their registration could not reach it. A server stays
  /// in this list until it has been seen running, or has been enabled once.
  std::vector<std::string> endangered{};
  /// Disabled servers whose node may restart. A stock node then forgets that they were disabled.
  std::vector<std::string> forgotten{};

  /// A missing file means that there is nothing to repair. Fails only with `io_error`.
  [[nodiscard]] static result<server_repairs> load(const std::filesystem::path& database_directory, event_log& log);
  [[nodiscard]] result<void> save(const std::filesystem::path& database_directory) const;

  /// Enables and disables servers in IceGrid, and corrects `seen.disabled` to what the operator wants. It enables none
  /// unless `can_register`. Throws Ice's exceptions.
  void carry_out(IceGrid::AdminPrx& admin, server_states& seen, bool can_register, event_log& log);

  friend bool operator==(const server_repairs&, const server_repairs&) = default;
};

}  // namespace muster::ice
