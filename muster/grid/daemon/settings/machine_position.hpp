#pragma once

#include <map>
#include <string>

namespace muster::grid::daemon {

/// A machine's location, which is used to find the nearest instance. Any field may be empty.
struct machine_position {
  std::string name{};
  std::string address{};
  std::string zone{};

  friend bool operator==(const machine_position&, const machine_position&) = default;
};

/// Returns a machine's zone. The zone is stored as metadata, so that older releases pass it on too.
[[nodiscard]] inline std::string zone_in(const std::map<std::string, std::string>& meta) {
  const auto found = meta.find("zone");
  return found != meta.end() ? found->second : "";
}

}  // namespace muster::grid::daemon
