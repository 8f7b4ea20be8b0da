#include "muster/grid/services/problems/redaction.hpp"

#include <array>

#include "muster/base/format.hpp"
#include "muster/base/trim.hpp"

namespace muster::grid::services::problems {
namespace {

// Markers show where the secret detail begins. They are part of the stored format, and must never be reworded.
constexpr std::string_view output_marker = "; its error output ends with: ";
/// The words of these markers end the summary, and the colon begins the detail.
constexpr std::array<std::string_view, 3> cause_markers{" is invalid:", " be installed:", " rejected a reload:"};

}  // namespace

std::string output_detail(std::string_view output) {
  std::string lines;
  for (const char c : trim(output, "\r\n")) {
    if (c != '\r') lines += c == '\n' ? " | " : std::string(1, c);
  }
  return lines.empty() ? "" : fmt::format("{}{}", output_marker, lines);
}

std::string write_failure(const failure_message& failure) {
  std::string text = failure.summary + failure.secret_detail;
  if (read_failure(text).summary.size() > failure.summary.size()) return failure.summary;
  return text;
}

failure_message read_failure(std::string_view text) {
  std::string_view summary = text.substr(0, text.find(output_marker));
  for (const std::string_view marker : cause_markers) {
    const auto found = summary.find(marker);
    if (found != std::string_view::npos) summary = summary.substr(0, found + marker.size() - 1);
  }
  return {std::string{summary}, std::string{text.substr(summary.size())}};
}

}  // namespace muster::grid::services::problems
