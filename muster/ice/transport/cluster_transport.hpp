#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "muster/base/event.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/net/transport_options.hpp"

namespace muster::ice {

using cluster_transport_options = net::transport_options;
using cluster_transport_counters = net::transport_counters;

/// Carries frames between nodes as oneway Ice requests (docs/internals/protocols/cluster.md). A node uses it only for
/// features that the transport in muster/net lacks, such as WebSocket.
///
/// A connection carries frames in one direction only. Each node opens its own connections to a peer, one for each
/// `cluster::channel` (a kind of traffic). Each channel has its own communicator and thread. All frames arrive at one
/// object adapter, whose thread never blocks.
///
/// With ssl, a node's name is in its certificate (node_certificate.hpp). The `cluster::transport_receiver` gets the
/// sender's name with each frame. After `expect(address, name)`, frames go to that address only if the peer's
/// certificate has that name.
class cluster_transport final : public net::counting_transport {
 public:
  /// Creates a transport. If a setting is invalid, fails with `invalid_argument` and a message that names the option or
  /// property, its value and the allowed values. `log` must outlive the transport.
  [[nodiscard]] static result<std::shared_ptr<cluster_transport>> make(cluster_transport_options options,
                                                                       event_log& log);
  /// Waits up to `stop_timeout` for connections to close. Must not run on an Ice thread.
  ~cluster_transport() override;

  [[nodiscard]] result<std::string> start(std::shared_ptr<cluster::transport_receiver> receiver) override;
  /// Use this instead of `start` for a transport that only sends. It reports its failures to `receiver`.
  void start_without_listening(std::shared_ptr<cluster::transport_receiver> receiver);
  /// Begins to close the connections, and returns immediately. The destructor waits until they are closed.
  void stop() override;
  [[nodiscard]] cluster::send_outcome send(const std::string& address, cluster::channel channel,
                                           const cluster::shared_frame& frame) override;
  void connect(const std::string& address, cluster::channel channel) override;
  void disconnect(const std::string& address) override;
  void expect(const std::string& address, std::string_view name) override;

  [[nodiscard]] cluster_transport_counters counters() const override;
  /// The number of bytes that were accepted for this address and are not sent yet.
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address, cluster::channel channel) const override;

 private:
  class parts;
  explicit cluster_transport(std::unique_ptr<parts> impl) noexcept;

  std::unique_ptr<parts> parts_;
};

}  // namespace muster::ice
