#pragma once

#include <map>
#include <string>

namespace muster::config {

/// Where a machine is, as far as the nearest instance depends on it. Any part may be empty.
struct machine_position {
  std::string name{};
  std::string address{};
  std::string zone{};

  friend bool operator==(const machine_position&, const machine_position&) = default;
};

/// A machine's zone is a part of its metadata, so it passes through every release.
[[nodiscard]] inline std::string zone_in(const std::map<std::string, std::string>& meta) {
  const auto found = meta.find("zone");
  return found != meta.end() ? found->second : "";
}

}  // namespace muster::config
