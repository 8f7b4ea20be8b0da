#pragma once

#include <functional>
#include <string>
#include "muster/base/named_ports.hpp"
#include "muster/grid/registry/probes/check_runner.hpp"

namespace muster::probes {

/// Where callers look for a server.
struct listing {
  std::string address{};   ///< may be empty
  bool is_binding{false};  ///< not to listen there is a failure, and not only a warning
  std::uint16_t port{0};
  named_ports more_ports{};  ///< these are never binding, because one may be meant only for this machine
};

using warning_done = std::function<void(const result<std::string>&)>;

/// Looks for a reason why a server's check, which has just passed, may mislead: the server does not listen where it is
/// listed, or the check is redirected to a page that fails. It calls only this machine.
///
/// `done` gets one sentence, or an empty text. It is called like the `done` of `runner`.
void find_check_warning(check_runner& runner, const descriptor::health_check& passed, const listing& listed,
                        const warning_done& done);

}  // namespace muster::probes
