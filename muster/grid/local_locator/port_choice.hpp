#pragma once

#include <cstdint>
#include <sstream>
#include <string>

#include <fmt/format.h>

namespace muster::grid::local_locator {

/// The port that the local locator has chosen because its configured port was taken, or was 0. It is saved in the file
/// `locator-port`.
struct port_choice {
  std::uint16_t wanted{0};  ///< the port that was configured when the choice was made
  std::uint16_t chosen{0};  ///< 0 if there is no choice

  friend bool operator==(const port_choice&, const port_choice&) = default;
};

[[nodiscard]] inline std::string format_port_choice(port_choice choice) {
  return fmt::format("{} {}\n", choice.wanted, choice.chosen);
}

/// Parses the file's content, which may be malformed. A missing port is returned as 0.
[[nodiscard]] inline port_choice parse_port_choice(const std::string& text) {
  port_choice out;
  std::istringstream{text} >> out.wanted >> out.chosen;
  return out;
}

}  // namespace muster::grid::local_locator
