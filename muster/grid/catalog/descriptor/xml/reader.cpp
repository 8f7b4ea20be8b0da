#include "muster/grid/catalog/descriptor/xml/reader.hpp"

#include "muster/grid/catalog/descriptor/xml/traversal.hpp"

namespace muster::grid::catalog::descriptor::xml {

options options_from(std::span<const std::string> words) {
  options read_options;
  for (const std::string& word : words) {
    if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      read_options.variables[word.substr(0, equals)] = word.substr(equals + 1);
    } else {
      read_options.targets.push_back(word);
    }
  }
  return read_options;
}

result<loaded_application> read_application(const std::string& path, const file_source& read_file,
                                            const options& read_options) {
  return traversal{read_file, read_options}.read(path);
}

}  // namespace muster::grid::catalog::descriptor::xml
