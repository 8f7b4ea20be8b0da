#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/grid/ice/migration/import_state.hpp"
#include "muster/grid/ice/migration/server_repairs.hpp"

namespace muster::apps {

/// What an import learns from a running registry besides its data.
struct migration_preflight {
  grid::ice::import_state imported;
  grid::ice::server_repairs repairs;
  std::vector<std::string> warnings;

  /// Inspects the running registry. Each of `configuration_files` is the configuration of one IceGrid replica, and is
  /// used instead of fetching that replica's properties.
  [[nodiscard]] static result<migration_preflight> take(const grid::ice::admin_client& client,
                                                        const grid::catalog::transfer::registry_data& data,
                                                        const grid::catalog::transfer::proxy_text_codec& proxies,
                                                        const std::vector<std::string>& configuration_files);
  [[nodiscard]] result<void> save(const std::filesystem::path& database) const;
  /// Deletes the import's state and the list of server repairs that an earlier import has saved beside the database.
  static void remove(const std::filesystem::path& database);
};

}  // namespace muster::apps
