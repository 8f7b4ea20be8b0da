#pragma once

#include <filesystem>
#include <string>
#include <vector>
#include "muster/base/event.hpp"
#include "muster/grid/ice/admin/data_transfer.hpp"

namespace muster::ice {

/// The stock servers that the move may leave disabled or enabled against the operator's will. IceGrid disables an
/// `always` server that fails to start, and shows that like an operator's decision. So the move notes whom it
/// endangers. This is kept beside the master's database, in the file `icegrid-repairs`.
struct server_repairs {
  /// Servers that start, or have started, while their registration cannot reach IceGrid, and that IceGrid disables for
  /// that. Each stays here until it has been seen running, or has been enabled once.
  std::vector<std::string> endangered{};
  /// Disabled servers whose node may restart, which makes it forget that.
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
