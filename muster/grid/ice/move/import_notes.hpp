#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>
#include "muster/grid/catalog/transfer/registry_data.hpp"
#include "muster/grid/node/processes/state_file.hpp"

namespace muster::ice {

/// One adapter or object that no application defines.
struct dynamic_entry {
  std::string proxy{};
  std::string group_or_type{};

  friend bool operator==(const dynamic_entry&, const dynamic_entry&) = default;
};

struct dynamic_entries {
  std::map<std::string, dynamic_entry> adapters{};  ///< by id
  std::map<std::string, dynamic_entry> objects{};   ///< by the text of the identity

  [[nodiscard]] static dynamic_entries of(const transfer::registry_data& data,
                                          const transfer::proxy_text_codec& proxies);

  friend bool operator==(const dynamic_entries&, const dynamic_entries&) = default;
};

/// What an import from a running IceGrid leaves beside the database, in the file `icegrid-import`.
struct import_notes {
  std::vector<std::string> disabled{};  ///< servers whose nodes have not taken that over yet
  dynamic_entries last_read{};          ///< from IceGrid

  /// Fails with `not_found` if there was no such import.
  [[nodiscard]] static result<import_notes> load(const std::filesystem::path& database_directory);
  [[nodiscard]] result<void> save(const std::filesystem::path& database_directory) const;
  static void remove(const std::filesystem::path& database_directory);

  friend bool operator==(const import_notes&, const import_notes&) = default;
};

/// This file exists from the moment a database is made for a move until its replica has first reached IceGrid. So a
/// database that has served under a release without the file awaits nothing.
[[nodiscard]] inline os::state_file first_contact_file(const std::filesystem::path& database_directory) {
  return {database_directory / "icegrid-awaited"};
}

}  // namespace muster::ice
