#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include <Ice/CommunicatorF.h>

#include "muster/base/result.hpp"
#include "muster/descriptor/xml/reader.hpp"

namespace muster::apps {

/// Reads an application from an XML file and from the files that it includes. The result is not validated.
[[nodiscard]] result<descriptor::xml::loaded_application> read_application_file(
    const std::string& path, const descriptor::xml::options& options = {});

/// Reads the file of `IceGrid.Registry.DefaultTemplates`. The result has only its templates and property sets.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> read_default_templates(const std::string& path);

/// Adds the application of a file to the registry, or replaces the application that has the same name. In
/// `targets_and_variables`, a variable has the form `name=value`. Logs in to the master as `ice::admin_client` does,
/// and blocks. Returns the warnings about the file. The error `unavailable` means that the master was not reached, so a
/// later try may succeed.
///
/// `record_file` stores the descriptor that was deployed last. If `path` still yields that descriptor, an existing
/// application is not replaced. Replacing it would remove the servers that were added in the meantime, and their data.
[[nodiscard]] result<std::vector<std::string>> deploy_application_file(
    const Ice::CommunicatorPtr& communicator, const std::string& path,
    std::span<const std::string> targets_and_variables, const std::filesystem::path& record_file);

}  // namespace muster::apps
