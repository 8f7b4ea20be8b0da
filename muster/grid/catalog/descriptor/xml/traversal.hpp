#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "muster/grid/catalog/descriptor/xml/document.hpp"
#include "muster/grid/catalog/descriptor/xml/reader.hpp"
#include "muster/grid/catalog/descriptor/xml/scope.hpp"

namespace muster::grid::catalog::descriptor::xml {

class element_reader;

/// One pass over the XML files of an application. It handles `<include>` and `<target>` itself, and passes every other
/// element to its *rule*, a function in grammar.hpp. It keeps the first error and visits nothing after that, so a rule
/// need not check for errors after each call.
class traversal {
 public:
  traversal(const file_source& read_file, const options& read_options)
      : read_file_{read_file}, read_options_{read_options} {}

  /// Reads the application from the file `path`. Call this function only once per object.
  [[nodiscard]] result<loaded_application> read(const std::string& path);

  void visit_children(const element& parent, const scope& context);
  /// Reports an error at `location` in the file that is being visited.
  void refuse(position location, std::string_view message);
  void warn(position location, std::string_view message);
  void record_position(position location, const application_part& part) {
    sources_.add(part, open_files_.back().path, location);
  }

  [[nodiscard]] const options& read_options() const { return read_options_; }
  /// Returns the descriptor to fill. Later calls return null, because only one application is allowed.
  [[nodiscard]] IceGrid::ApplicationDescriptor* begin_application();

 private:
  struct open_file {
    std::string path;
    std::string identity;           ///< the same for all paths that lead to this file
    std::set<std::string> targets;  ///< `<target>` names selected for this file and the files that it includes
    position included_at{};         ///< the position of the <include> in the including file
    std::size_t target_bytes{};     ///< total size of the `targets` attributes of all enclosing includes
  };

  void visit_file(open_file file, const source_file& source, const scope& context);
  void visit_document(const document& parsed, const scope& context);
  void visit_element(const element& child, const scope& context);
  void visit_text(const element& text, const scope& context);
  void visit_include(element_reader& reader, const scope& context);
  [[nodiscard]] bool selects_target(const std::string& name, const scope& context);
  void record_error(std::string message);

  const file_source& read_file_;
  const options& read_options_;
  std::vector<open_file> open_files_;          ///< the stack of open files; each one includes the next
  std::map<std::string, document> documents_;  ///< the parsed files by `source_file::identity`, so each is parsed once
  std::set<std::string> matched_targets_;
  std::size_t file_bytes_{};  ///< total size of the files; a file included twice counts twice
  std::size_t tree_bytes_{};  ///< approximate memory of the parsed elements, counted for each inclusion
  std::size_t include_count_{};
  std::size_t depth_{};
  std::optional<IceGrid::ApplicationDescriptor> application_;
  std::vector<std::string> warnings_;
  std::set<std::string> skipped_targets_;
  source_map sources_;
  std::optional<error> error_;
};

}  // namespace muster::grid::catalog::descriptor::xml
