#pragma once

#include <functional>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/config/property_map.hpp"

namespace muster::grid::ice {

/// The answer from one endpoint of a locator.
struct ping_answer {
  std::string endpoint;   ///< in Ice's text form, such as `tcp -h host -p 4061 -t 60000`
  bool is_up{false};      ///< a replica answered in time, and it serves clients
  std::string registry;   ///< the identity of the replica's registry object, such as `IceGrid/Registry-slave1`
  duration round_trip{};  ///< measured on a second request, so it excludes the time to connect
  std::string failure;    ///< why the endpoint is not up, in one line; empty if it is up
};

/// Asks every endpoint of a locator's proxy which replica answers there. Blocks for up to `timeout` on each request,
/// and uses a communicator of its own, so it is meant for command-line tools. Fails with `invalid_argument` if
/// `proxy_text` is not a proxy with endpoints, or if Ice refuses the properties.
[[nodiscard]] result<std::vector<ping_answer>> ping_locator(const std::string& proxy_text, duration timeout,
                                                            const std::function<instant()>& now,
                                                            const config::property_map& properties = {});

}  // namespace muster::grid::ice
