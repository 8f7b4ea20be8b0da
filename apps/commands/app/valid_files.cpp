#include "apps/commands/app/valid_files.hpp"

#include "apps/common/application_file.hpp"

namespace muster::apps::app {

std::vector<valid_file> read_valid_files(const std::vector<std::string>& paths,
                                         const grid::catalog::descriptor::xml::options& options, report& out) {
  std::vector<valid_file> files;
  for (const std::string& path : paths) {
    auto loaded = read_application_file(path, options);
    if (!loaded) {
      out.add_error(loaded.error());
      continue;
    }
    auto expanded = grid::catalog::descriptor::expand_application(loaded->descriptor);
    for (const std::string& warning : loaded->warnings) out.warn(warning);
    for (const std::string& warning : expanded.warnings) out.warn(fmt::format("{}: {}", path, warning));
    if (!expanded.problems.empty()) {
      // Report each problem with the `file:line:column` of the element that has it, such as a server.
      // `parts_with_problems` returns one element per problem, in the same order.
      for (std::size_t index = 0;
           const auto& part : grid::catalog::descriptor::parts_with_problems(loaded->descriptor)) {
        out.add_error({errc::invalid_argument, loaded->sources.with_position_of(part, expanded.problems.at(index++))});
      }
      continue;
    }
    files.push_back({path, std::make_shared<IceGrid::ApplicationDescriptor>(std::move(loaded->descriptor)),
                     std::move(expanded), std::move(loaded->unknown_targets)});
  }
  return files;
}

}  // namespace muster::apps::app
