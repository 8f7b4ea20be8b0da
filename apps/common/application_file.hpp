#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include <Ice/CommunicatorF.h>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/xml/reader.hpp"

namespace muster::apps {

/// Reads an application from an XML file and from the files that it includes. The result is not validated.
[[nodiscard]] result<grid::catalog::descriptor::xml::loaded_application> read_application_file(
    const std::string& path, const grid::catalog::descriptor::xml::options& options = {});

/// Reads the XML file that `IceGrid.Registry.DefaultTemplates` names, and keeps only the templates and property sets.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> read_default_templates(const std::string& path);

/// Logs in to the master, and adds or replaces the application that the XML file `path` describes. The call blocks, and
/// returns the warnings about the file. If it cannot reach the master, it fails with `unavailable`.
///
/// Each element of `targets_and_variables` names a `<target>` section to enable, or sets a variable (`name=value`).
///
/// `last_deployed_file` stores the descriptor that was deployed last. If the new descriptor is the same, an existing
/// application is not replaced. Replacing it would remove the servers that were added in the meantime, and their data.
[[nodiscard]] result<std::vector<std::string>> deploy_application_file(
    const Ice::CommunicatorPtr& communicator, const std::string& path,
    std::span<const std::string> targets_and_variables, const std::filesystem::path& last_deployed_file);

}  // namespace muster::apps
