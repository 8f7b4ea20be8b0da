#pragma once

#include <functional>
#include <string>
#include "muster/base/named_ports.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"

namespace muster::grid::registry::probes {

/// The address and the ports that service discovery gives out for a server.
struct listing {
  std::string address{};  ///< may be empty
  /// The address that is tested instead if `address` does not belong to this machine, as behind NAT. May be empty.
  std::string bound_address{};
  bool is_binding{false};  ///< if true, not listening at this address fails the check instead of causing a warning
  std::uint16_t port{0};
  /// Further named ports. If one is unreachable, that is only a warning, because it may be meant for local use.
  named_ports more_ports{};
};

using warning_done = std::function<void(const result<std::string>&)>;

/// Looks for signs that a server is unusable although its check has just passed: it does not listen at the address that
/// service discovery gives out, or the check is redirected to a page that fails. Connects only to this machine.
///
/// `done` gets a one-sentence warning, or an empty string, or an error (see `listing::is_binding`). The threading rules
/// of `check_runner`'s callbacks apply to it.
void find_check_warning(check_runner& runner, const catalog::descriptor::health_check& passed, listing listed,
                        const warning_done& done);

}  // namespace muster::grid::registry::probes
