#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>
#include "muster/grid/catalog/transfer/registry_data.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::grid::ice {

/// One adapter or object that no application defines.
struct dynamic_entry {
  std::string proxy{};
  std::string group_or_type{};

  friend bool operator==(const dynamic_entry&, const dynamic_entry&) = default;
};

struct dynamic_entries {
  std::map<std::string, dynamic_entry> adapters{};  ///< keyed by adapter id
  std::map<std::string, dynamic_entry> objects{};   ///< keyed by the object's identity, as text

  [[nodiscard]] static dynamic_entries of(const catalog::transfer::registry_data& data,
                                          const catalog::transfer::proxy_text_codec& proxies);

  friend bool operator==(const dynamic_entries&, const dynamic_entries&) = default;
};

/// The state of an import from a running IceGrid. It is stored beside the database, in the file `icegrid-import`.
struct import_state {
  std::vector<std::string> disabled{};  ///< servers that are disabled in IceGrid, but not yet by Muster's nodes
  dynamic_entries last_read{};          ///< IceGrid's dynamic adapters and objects, as they were last read

  /// Reads the file `icegrid-import`. Fails with `not_found` if the database was not imported from a running IceGrid.
  [[nodiscard]] static result<import_state> load(const std::filesystem::path& database_directory);
  [[nodiscard]] result<void> save(const std::filesystem::path& database_directory) const;
  static void remove(const std::filesystem::path& database_directory);

  friend bool operator==(const import_state&, const import_state&) = default;
};

/// A marker file that makes the replica wait for its first contact with IceGrid. It is created with the database for a
/// migration, and removed at that contact. A database from an older release has no marker, so its replica does not
/// wait.
[[nodiscard]] inline node::processes::state_file first_contact_file(const std::filesystem::path& database_directory) {
  return {database_directory / "icegrid-awaited"};
}

}  // namespace muster::grid::ice
