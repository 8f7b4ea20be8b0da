#include "muster/grid/services/problems/redaction.hpp"

#include "muster/base/format.hpp"
#include "muster/base/trim.hpp"

namespace muster::problems {
namespace {

constexpr std::string_view output_marker = "; its error output ends with: ";

}  // namespace

std::string with_output(const std::string& message, std::string_view output) {
  std::string lines;
  for (const char c : trim(output, "\r\n")) {
    if (c != '\r') lines += c == '\n' ? " | " : std::string(1, c);
  }
  return lines.empty() ? message : fmt::format("{}{}{}", message, output_marker, lines);
}

std::string_view without_secrets(std::string_view message) {
  message = message.substr(0, message.find(output_marker));
  for (const std::string_view marker : {invalid_marker, installation_marker, reload_marker}) {
    const auto found = message.find(marker);
    // Keep the marker's words, which belong to the sentence, but not its colon.
    if (found != std::string_view::npos) message = message.substr(0, found + marker.size() - 1);
  }
  return message;
}

}  // namespace muster::problems
