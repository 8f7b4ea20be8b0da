#pragma once

#include <filesystem>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/ice/admin/data_transfer.hpp"

namespace muster::grid::ice {

/// Tracks the servers in IceGrid that the migration may disable or enable by accident, so that their state can be
/// restored. For example, IceGrid disables an `always` server that fails to start, which then looks as if an operator
/// had disabled it. The lists are stored beside the master's database, in the file `icegrid-repairs`.
struct server_repairs {
  /// Servers that IceGrid may disable because they started while their registration could not reach it. `carry_out`
  /// removes a server once it has seen it running, or has enabled it. `icegrid_sync` also removes a server that a
  /// Muster node reports, and an enabled server whose activation mode is not `always` once registrations work.
  std::vector<std::string> may_be_disabled{};
  /// Disabled servers that may have to be disabled again, because an icegridnode forgets their state if it restarts.
  std::vector<std::string> forgotten{};

  /// Reads the file `icegrid-repairs`. A missing file gives empty lists. Fails only with `io_error`.
  [[nodiscard]] static result<server_repairs> load(const std::filesystem::path& database_directory, event_log& log);
  [[nodiscard]] result<void> save(const std::filesystem::path& database_directory) const;

  /// Restores the servers' enabled or disabled state in IceGrid, and updates `seen.disabled` to the state that the
  /// operator intended. Servers are enabled only if `can_register` is true. Throws Ice's exceptions.
  void carry_out(IceGrid::AdminPrx& admin, server_states& seen, bool can_register, event_log& log);

  friend bool operator==(const server_repairs&, const server_repairs&) = default;
};

}  // namespace muster::grid::ice
