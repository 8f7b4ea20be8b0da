#pragma once

#include <memory>

#include "apps/commands/app/app_command_line.hpp"
#include "apps/commands/app/grid_connection.hpp"
#include "apps/commands/registry_login.hpp"
#include "muster/grid/catalog/descriptor/xml/reader.hpp"
#include "muster/grid/catalog/state.hpp"

namespace muster::apps::app {

/// Connects to the registry that is given on the command line. It connects only when a call needs the registry, so a
/// command such as `muster app validate` can work offline.
class registry_access {
 public:
  /// `line` must outlive this object.
  registry_access(const app_command_line& line, grid::ice::admin_client::purpose session_purpose)
      : line_{line}, purpose_{session_purpose}, login_{std::in_place, line.properties, session_purpose} {}

  /// Returns the connection, and opens it if necessary. The pointer is never null, and is valid until `disconnect`.
  [[nodiscard]] result<grid_connection*> connect();

  /// Closes the connection, so that the next `connect` looks for the master again.
  void disconnect();
  /// Returns a catalog with all of the registry's applications, including invalid ones. The catalog has no dynamically
  /// registered objects and adapters. With `only`, it may have fewer; see `grid_connection::applications`.
  [[nodiscard]] result<grid::catalog::state> copy_applications(const std::string& only = {});
  /// Reads a list below `/api/v1/`, such as "nodes".
  [[nodiscard]] result<boost::json::value> read_list(std::string_view name, const operate::pairs& selection);

  /// Returns the options for the XML reader, with the targets and variables from the command line. If a file imports
  /// the default templates, the reader gets them from the file given with `--default-templates`, or else from the
  /// registry.
  [[nodiscard]] grid::catalog::descriptor::xml::options reader_options();
  /// Warns of options that had no effect because no file needed them for the default templates. Call it after all files
  /// are read. Set `needs_no_registry` if the command uses the registry only to fetch those templates.
  void warn_of_unused_template_options(bool needs_no_registry) const;

 private:
  const app_command_line& line_;
  const grid::ice::admin_client::purpose purpose_;
  std::optional<registry_login> login_;  ///< always has a value; it is optional only so that it can be replaced
  std::unique_ptr<grid_connection> connection_;
  bool has_read_templates_{false};
};

}  // namespace muster::apps::app
