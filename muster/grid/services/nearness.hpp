#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/ascii.hpp"
#include "muster/grid/daemon/settings/machine_position.hpp"
#include "muster/grid/services/view.hpp"

namespace muster::grid::services {

enum class distance : std::uint8_t { same_machine, same_zone, elsewhere };

/// Returns whether a target is on the same machine as `from`, in the same zone, or elsewhere. If `host` is null, only
/// the address is compared.
[[nodiscard]] inline distance distance_between(const daemon::machine_position& from, const catalog::host* host,
                                               std::string_view address) {
  if (host == nullptr) return address == from.address ? distance::same_machine : distance::elsewhere;
  if (in_lower_case(host->name) == in_lower_case(from.name)) return distance::same_machine;
  return !from.zone.empty() && daemon::zone_in(host->meta) == from.zone ? distance::same_zone : distance::elsewhere;
}

[[nodiscard]] inline distance distance_between(const daemon::machine_position& from, const instance& to) {
  return distance_between(from, to.host.get(), to.address());
}

}  // namespace muster::grid::services
