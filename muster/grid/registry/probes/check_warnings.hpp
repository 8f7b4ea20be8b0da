#pragma once

#include <functional>
#include <string>
#include "muster/base/named_ports.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"

namespace muster::probes {

/// The address and the ports that service discovery gives out for a server.
struct listing {
  std::string address{};   ///< may be empty
  bool is_binding{false};  ///< if the server does not listen there, its check fails instead of warning
  std::uint16_t port{0};
  named_ports more_ports{};  ///< these cause only warnings, because a port may be meant for local use
};

using warning_done = std::function<void(const result<std::string>&)>;

/// Looks for a reason why a server's check, which has just passed, may mislead: the server does not listen where it is
/// listed, or the check is redirected to a page that fails. It calls only this machine.
///
/// `done` gets one sentence, or an empty text. It is called like the `done` of `runner`.
void find_check_warning(check_runner& runner, const descriptor::health_check& passed, const listing& listed,
                        const warning_done& done);

}  // namespace muster::probes
