#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apps/commands/app/report.hpp"
#include "muster/grid/catalog/descriptor/contents.hpp"
#include "muster/grid/catalog/descriptor/xml/reader.hpp"

namespace muster::apps::app {

struct valid_file {
  std::string path;
  std::shared_ptr<const IceGrid::ApplicationDescriptor> application;
  grid::catalog::descriptor::contents expanded;  ///< `application` with its templates and variables expanded
  std::vector<std::string> unknown_targets{};
};

/// Reads and validates each file separately. Reports all warnings and errors, and returns the files without errors.
[[nodiscard]] std::vector<valid_file> read_valid_files(const std::vector<std::string>& paths,
                                                       const grid::catalog::descriptor::xml::options& options,
                                                       report& out);

}  // namespace muster::apps::app
