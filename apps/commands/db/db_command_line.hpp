#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

struct backup_database {
  std::string database;
  std::string folder;
  bool writes_json{};
};
struct restore_database {
  std::string folder;
  std::string database;
  bool writes_json{};
};
struct export_database {
  std::string database;
  std::string file;         ///< "-" is standard output
  bool is_for_icegriddb{};  ///< write the format of IceGrid's tool icegriddb instead of JSON
  bool writes_json{};       ///< --json: affects the printed report, not the exported file
};
struct import_database {
  std::string source;  ///< a file, "-" for standard input, or the locator of a registry
  std::string database;
  bool is_from_registry{};
  bool replaces{};  ///< --replace: replace the data that is already in the database
  bool skips_invalid{};
  std::vector<std::pair<std::string, std::string>> properties;
  bool writes_json{};
  std::vector<std::string> stock_files{};  ///< --icegrid-config: the configuration files of IceGrid's replicas
};
struct show_database {
  std::string database;
  bool writes_json{};
};
struct check_database {
  std::string database;
  bool writes_json{};
};
/// `muster db diverged`. `file` holds the changes that a failed master had accepted but did not replicate.
struct show_diverged_tail {
  std::string file;
  bool should_apply{};              ///< --apply: make the changes again, on the master found via `properties`
  std::vector<std::uint64_t> only;  ///< --only: use only the changes with these numbers; empty for all
  std::vector<std::pair<std::string, std::string>> properties;
  bool writes_json{};
  bool should_discard{};  ///< --discard: give up the changes that have not been applied
  bool is_forced{};       ///< --force: apply a descriptor even if it removes servers and their data
};

using db_command = std::variant<show_text, backup_database, restore_database, export_database, import_database,
                                show_database, check_database, show_diverged_tail>;

/// Parses the arguments after `db`. Wrong usage fails with `invalid_argument` and a one-sentence message.
[[nodiscard]] result<db_command> parse_db(std::span<const std::string> arguments);

/// Declares `muster db` and its verbs. Parsing a verb sets `parsed`.
void declare_db(verb_parser& db, db_command& parsed);

}  // namespace muster::apps
