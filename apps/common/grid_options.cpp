#include "apps/common/grid_options.hpp"

#include <fmt/format.h>

#include "apps/common/property_argument.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/base/shell_word.hpp"

namespace muster::apps {

std::string grid_options_text(const property_arguments& arguments) {
  std::string text;
  for (const auto& [name, value] : arguments) {
    if (name == agent_property) {
      text += " --agent " + shell_word(value);
    } else if (name == "Ice.Config" || name == "Ice.Default.Locator") {
      text += fmt::format(" --{}={}", name, shell_word(value));
    }
  }
  return printable(text);
}

}  // namespace muster::apps
