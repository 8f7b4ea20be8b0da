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
#include "muster/cluster/transport.hpp"
#include "muster/config/property_map.hpp"

namespace muster::ice {

struct cluster_transport_options {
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
  /// recover from a partition. Peers send at least four heartbeats in this time (only two with the minimum value, 1 s).
  std::chrono::seconds silence_timeout{8};
  /// How long a shutdown waits for queued frames to be sent and connections to close.
  std::chrono::milliseconds stop_timeout{1000};
  std::function<instant()> now{};  ///< the steady clock; required
};

/// Totals since the transport started.
struct cluster_transport_counters {
  std::uint64_t connections{0};  ///< outgoing connections opened
  std::uint64_t refused{0};      ///< frames for which there was no room
  std::uint64_t lost{0};         ///< accepted frames whose connection broke or could not be opened
  std::uint64_t oversized{0};    ///< outgoing or incoming frames that were dropped as too large
  std::uint64_t unusable_addresses{0};
  std::uint64_t unnamed{0};     ///< frames dropped because the peer's certificate has no name
  std::uint64_t misnamed{0};    ///< connections closed because the peer's certificate has an unexpected name
  std::uint64_t heartbeats{0};  ///< heartbeats received on outgoing connections
};

/// Carries frames between nodes as oneway Ice requests, over tcp or ssl (docs/internals/protocols/cluster.md).
///
/// A connection carries frames in one direction only. Each node opens its own connections to a peer, one for each
/// `cluster::channel` (a kind of traffic). Each channel has its own communicator and thread. All frames arrive at one
/// object adapter, whose thread never blocks.
///
/// With ssl, a node's name is in its certificate (node_certificate.hpp). The `cluster::transport_receiver` gets the
/// sender's name with each frame. After `expect(address, name)`, frames go to that address only if the peer's
/// certificate has that name.
class cluster_transport final : public cluster::transport {
 public:
  /// Fails with `invalid_argument` and a message that names the option or property, its value and the allowed values.
  /// `log` must outlive the transport.
  [[nodiscard]] static result<std::shared_ptr<cluster_transport>> make(cluster_transport_options options,
                                                                       event_log& log);
  /// Waits up to `stop_timeout` for connections to close. Must not run on an Ice thread.
  ~cluster_transport() override;

  [[nodiscard]] result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) override;
  /// Returns immediately. The destructor waits for the connections to close.
  void stop() override;
  [[nodiscard]] cluster::send_outcome send(const std::string& address, cluster::channel channel,
                                           const cluster::shared_frame& frame) override;
  [[nodiscard]] bool has_room(const std::string& address, cluster::channel channel,
                              std::size_t frame_bytes) const override;
  void connect(const std::string& address, cluster::channel channel) override;
  void disconnect(const std::string& address) override;
  void expect(const std::string& address, std::string_view name) override;

  [[nodiscard]] cluster_transport_counters counters() const;
  /// The number of bytes that were accepted for this address and are not sent yet.
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address, cluster::channel channel) const override;

 private:
  class parts;
  explicit cluster_transport(std::unique_ptr<parts> impl) noexcept;

  std::unique_ptr<parts> parts_;
};

}  // namespace muster::ice
