#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include <IceGrid/Descriptor.h>

#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/xml/content_form.hpp"
#include "muster/grid/catalog/descriptor/xml/source_map.hpp"

namespace muster::grid::catalog::descriptor::xml {

struct source_file {
  std::string identity;  ///< the same for all paths to one file; used to detect a cycle of includes
  std::string content;
  content_form form{content_form::bytes};
};

/// Reads a file, which must not be larger than `bytes_max`. An error's message must name the path.
using file_source = std::function<result<source_file>(const std::string& path, std::size_t bytes_max)>;

struct options {
  /// The `<target>` elements to read. Each entry is `name` or `application[.node[.server[.service]]].name`.
  std::vector<std::string> targets{};
  /// Variables to define in the application. They override a `<variable>` with the same name, even one inside a
  /// `<node>`.
  std::map<std::string, std::string> variables{};
  /// Supplies the templates for `import-default-templates="true"`. Without this function the attribute has no effect.
  std::function<result<IceGrid::ApplicationDescriptor>()> default_templates{};
};

/// Parses the command-line words after the file name: `name=value` is a variable, and any other word is a target.
[[nodiscard]] options options_from(std::span<const std::string> words);

struct loaded_application {
  IceGrid::ApplicationDescriptor descriptor;
  std::vector<std::string> warnings;  ///< each begins with the name of a file
  source_map sources;
  std::vector<std::string> unknown_targets{};  ///< targets that match no element; each has a warning
};

/// Reads an application in the XML format of IceGrid 3.7 (Ice manual, "IceGrid XML Reference"), with the same result as
/// `icegridadmin`. Variables and templates are not expanded, and the result is not validated. The limits in bounds.hpp
/// keep time and memory small for any input.
///
/// If `read_file` fails for `path` itself, its error is returned unchanged. Every other error is `invalid_argument` and
/// begins with `file:line:column`.
[[nodiscard]] result<loaded_application> read_application(const std::string& path, const file_source& read_file,
                                                          const options& read_options = {});

}  // namespace muster::grid::catalog::descriptor::xml
