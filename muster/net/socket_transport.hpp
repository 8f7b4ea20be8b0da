#pragma once

#include <memory>
#include <optional>
#include <string>

#include "muster/net/transport_options.hpp"

namespace muster::os {
class socket_poller;
}

namespace muster::net {

/// Returns a description of the first setting that only Ice's transport supports, such as "the property
/// Ice.SOCKSProxyHost". Nullopt if there is none.
[[nodiscard]] std::optional<std::string> setting_that_needs_ice(const transport_options& options);

/// Makes Muster's own transport, for tcp and ssl (docs/internals/protocols/cluster.md). A connection carries frames in
/// one direction, for one `cluster::channel`. Frames are read by the threads of the pool that owns `poller`, or, if
/// that is null, by the transport's one thread.
///
/// `stop` waits only for the running calls to the receiver. The destructor also waits up to `stop_timeout` for the
/// connections to close. Neither may run inside a call to the receiver. `log` must outlive the transport, and must not
/// call it.
///
/// Fails with `invalid_argument` if a setting is invalid or needs Ice. The message names the setting. Fails with
/// `limit_exceeded` if a thread cannot start.
[[nodiscard]] result<std::shared_ptr<counting_transport>> make_socket_transport(
    transport_options options, event_log& log, std::shared_ptr<os::socket_poller> poller);

}  // namespace muster::net
