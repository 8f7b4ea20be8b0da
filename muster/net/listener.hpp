#pragma once

#include <memory>
#include <string>
#include <vector>

#include "muster/base/mutex.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/net/incoming_link.hpp"

namespace muster::net {

/// A node's listening sockets. On the loop's thread it accepts connections and sends their heartbeats. Internal to this
/// directory.
class listener : public std::enable_shared_from_this<listener> {
 public:
  explicit listener(std::shared_ptr<socket_context> context) : context_{std::move(context)} {}

  /// Opens the sockets, and returns their endpoints with a wildcard expanded. Blocks to resolve host names. Fails with
  /// `already_exists` if an address is in use.
  [[nodiscard]] result<std::string> bind(const std::vector<config::endpoint_text>& endpoints);
  /// Starts accepting connections. `address` identifies this node in the log.
  void start(std::string address);
  /// Frees the ports before it returns, and asks the peers to close their connections. Thread-safe.
  void close();

 private:
  void accept(int socket);
  void handle_failure(const error& cause) MUSTER_REQUIRES(mutex_);
  void handle_opened(std::unique_ptr<connection> open);
  void send_heartbeats();

  const std::shared_ptr<socket_context> context_;
  checked_mutex mutex_;  // taken before a link's mutex
  std::string address_ MUSTER_GUARDED_BY(mutex_);
  std::vector<os::file_descriptor> sockets_ MUSTER_GUARDED_BY(mutex_);  // empty after `close`
  std::vector<std::weak_ptr<incoming_link>> links_ MUSTER_GUARDED_BY(mutex_);
  instant outage_end_ MUSTER_GUARDED_BY(mutex_){instant::min()};  // a failure to accept before this time is not logged
};

}  // namespace muster::net
