#include "muster/descriptor/xml/reader.hpp"

#include "muster/descriptor/xml/traversal.hpp"

namespace muster::descriptor::xml {

options options_from(std::span<const std::string> words) {
  options chosen;
  for (const std::string& word : words) {
    if (const std::size_t equals = word.find('='); equals != std::string::npos) {
      chosen.variables[word.substr(0, equals)] = word.substr(equals + 1);
    } else {
      chosen.targets.push_back(word);
    }
  }
  return chosen;
}

result<loaded_application> read_application(const std::string& path, const file_source& files, const options& chosen) {
  return traversal{files, chosen}.read(path);
}

}  // namespace muster::descriptor::xml
