#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/mutex.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/ice/transport/cluster_link.hpp"
#include "muster/net/link_context.hpp"

namespace muster::ice {

/// The outgoing connections of one `cluster::channel` (a kind of traffic), with one `cluster_link` for each peer's
/// address. The links share a communicator that no other channel uses. Thread-safe. Internal to this directory.
class channel_links final : public std::enable_shared_from_this<channel_links> {
 public:
  channel_links(std::shared_ptr<net::link_context> context, Ice::CommunicatorPtr communicator,
                std::size_t in_flight_bytes_max);

  [[nodiscard]] cluster::send_outcome send(const std::string& address, const cluster::shared_frame& frame);
  [[nodiscard]] std::size_t in_flight_bytes(const std::string& address) const;
  /// Closes the connection to `address` unless it leads to the expected node. Call this after
  /// `cluster::transport::expect` has declared which node that is.
  void check_expected_node(const std::string& address);
  void disconnect(const std::string& address);
  void connect(const std::string& address);
  /// Closes each connection once its queued frames are sent.
  void close();
  /// Aborts the connections that remain after `close`.
  void abort();
  [[nodiscard]] const Ice::CommunicatorPtr& communicator() const noexcept { return communicator_; }

 private:
  [[nodiscard]] std::shared_ptr<cluster_link> find(const std::string& address) const;
  /// Returns the link for `address`, creating it if necessary. Returns null if the address is malformed, or if only one
  /// of the address and this node uses TLS.
  [[nodiscard]] std::shared_ptr<cluster_link> find_or_make(const std::string& address);
  [[nodiscard]] std::vector<std::shared_ptr<cluster_link>> all_links() const;
  void handle_idle(const std::shared_ptr<cluster_link>& link);

  const std::shared_ptr<net::link_context> context_;
  const Ice::CommunicatorPtr communicator_;
  const std::size_t in_flight_bytes_max_;
  mutable checked_mutex mutex_;  // taken before a link's mutex
  std::unordered_map<std::string, std::shared_ptr<cluster_link>> links_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::ice
