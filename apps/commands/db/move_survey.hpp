#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/grid/ice/move/import_notes.hpp"
#include "muster/grid/ice/move/server_repairs.hpp"

namespace muster::apps {

/// What an import learns from a running registry besides its data.
struct move_survey {
  ice::import_notes notes;
  ice::server_repairs repairs;
  std::vector<std::string> warnings;

  /// Inspects the running registry. Each of `configuration_files` is the configuration of one IceGrid replica, and is
  /// used instead of fetching that replica's properties.
  [[nodiscard]] static result<move_survey> take(const ice::admin_client& client, const transfer::registry_data& data,
                                                const transfer::proxy_text_codec& proxies,
                                                const std::vector<std::string>& configuration_files);
  [[nodiscard]] result<void> save(const std::filesystem::path& database) const;
  /// Deletes the notes and the list of server repairs that an earlier import has saved beside the database.
  static void remove(const std::filesystem::path& database);
};

}  // namespace muster::apps
