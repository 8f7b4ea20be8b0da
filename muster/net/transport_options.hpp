#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/join_guard.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/config/property_map.hpp"

/// The settings and counters that Muster's own transport shares with Ice's.
namespace muster::net {

struct transport_options {
  /// Ice endpoints, either all with TLS (ssl, wss) or all without (tcp, ws). A missing or zero port selects a free one.
  std::string listen{"tcp -h 127.0.0.1"};
  /// The address that peers connect to. If empty, it is `listen`, with a wildcard host expanded to one endpoint for
  /// each network interface.
  std::string published{};
  /// Ice and IceSSL properties. Settings that the transport depends on cannot be overridden.
  config::property_map properties{};

  std::size_t frame_bytes_max{std::size_t{1024} * 1024 + std::size_t{16} * 1024};
  /// Limits the bytes that `send` has accepted but not yet written to the socket, per address and channel.
  std::size_t in_flight_bytes_max{std::size_t{16} * 1024 * 1024};
  std::chrono::milliseconds connect_timeout{3000};
  /// A connection without a heartbeat for this long is replaced at its next use, because TCP can take minutes to
  /// recover from a partition. Peers send four heartbeats in this time, or two if they have many connections.
  std::chrono::seconds silence_timeout{8};
  /// How long a shutdown waits for queued frames to be sent and connections to close.
  std::chrono::milliseconds stop_timeout{1000};
  std::function<instant()> now{};  ///< the steady clock; required
  /// A guest's transport only connects to members (see `guest_connection`), and does not listen. `listen` then only
  /// selects whether it uses TLS.
  bool is_guest{false};
  /// Is notified of the outcome of each connection attempt, and of the status of this node's certificate. May be null.
  std::shared_ptr<cluster::join_guard> join_guard{};
};

/// Totals since the transport started.
struct transport_counters {
  std::uint64_t connections{0};  ///< outgoing connections opened
  std::uint64_t refused{0};      ///< frames rejected because the send queue was full
  std::uint64_t lost{0};         ///< accepted frames whose connection broke or could not be opened
  std::uint64_t oversized{0};    ///< outgoing or incoming frames that were dropped as too large
  std::uint64_t unusable_addresses{0};
  std::uint64_t unnamed{0};     ///< frames dropped because the peer's certificate has no name
  std::uint64_t misnamed{0};    ///< connections closed because the peer's certificate has an unexpected name
  std::uint64_t heartbeats{0};  ///< heartbeats received on outgoing connections
};

class counting_transport : public cluster::transport {
 public:
  [[nodiscard]] virtual transport_counters counters() const = 0;
};

/// Validates the options. Fails with `invalid_argument` and a message that names the option or property, its value and
/// the allowed values.
[[nodiscard]] result<void> check(const transport_options& options);
[[nodiscard]] bool uses_tls(const transport_options& options);
/// Whether a property concerns the connections between nodes. Others configure the program's own use of Ice.
[[nodiscard]] bool is_transport_property(std::string_view name);

/// Returns the address that a node listening at `bound_endpoints` advertises to its peers. Fails with
/// `invalid_argument` if peers could not use it.
[[nodiscard]] result<std::string> address_to_publish(const transport_options& options,
                                                     const std::string& bound_endpoints);
/// Logs a warning if other machines can reach the node without TLS. The options must have passed `check`.
void warn_if_unencrypted(const transport_options& options, event_log& log);

/// Whether a frame fits under the in-flight limit, with a sixteenth of the limit to spare. The spare room is for the
/// frames that a node sends without checking for room, such as those for watching remote actors.
[[nodiscard]] constexpr bool has_room(std::size_t in_flight, std::size_t frame_bytes, std::size_t bytes_max) noexcept {
  return in_flight + frame_bytes + cluster::transport_overhead_bytes_max + bytes_max / 16 <= bytes_max;
}

}  // namespace muster::net
