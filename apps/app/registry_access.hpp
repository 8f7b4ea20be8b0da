#pragma once

#include <optional>

#include <Ice/Initialize.h>

#include "muster/grid/catalog/state.hpp"
#include "muster/grid/descriptor/xml/reader.hpp"
#include "muster/grid/ice/admin/admin_client.hpp"
#include "muster/grid/settings/app_command_line.hpp"

namespace muster::apps::app {

/// Connects to the registry that is given on the command line. It connects only when a call needs the registry, so a
/// command such as `muster app validate` can work offline.
class registry_access {
 public:
  /// `line` must outlive this object.
  registry_access(const config::app_command_line& line, ice::admin_client::purpose session_purpose)
      : line_{line}, purpose_{session_purpose} {}

  /// Logs in at the first call. If that fails, later calls return the same error.
  [[nodiscard]] const result<ice::admin_client>& client();

  /// Returns a catalog with all of the registry's applications, including invalid ones. The catalog has no dynamically
  /// registered objects and adapters.
  [[nodiscard]] result<catalog::state> copy_applications();

  /// Returns the options for the XML reader, with the targets and variables from the command line. If a file imports
  /// the default templates, the reader gets them from the file given with `--default-templates`, or else from the
  /// registry.
  [[nodiscard]] descriptor::xml::options reader_options();

 private:
  [[nodiscard]] result<ice::admin_client> log_in();

  const config::app_command_line& line_;
  ice::admin_client::purpose purpose_;
  Ice::CommunicatorHolder communicator_;
  std::optional<result<ice::admin_client>> client_;
};

}  // namespace muster::apps::app
