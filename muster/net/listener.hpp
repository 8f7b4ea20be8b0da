#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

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
  void handle_failure(const error& cause);
  void handle_opened(std::unique_ptr<connection> open);
  void send_heartbeats();

  const std::shared_ptr<socket_context> context_;
  std::string address_;
  std::mutex mutex_;                          // taken before a link's mutex
  std::vector<os::file_descriptor> sockets_;  // empty after `close`
  std::vector<std::weak_ptr<incoming_link>> links_;
  instant outage_end_{instant::min()};  // a failure to accept before this time is not logged
};

}  // namespace muster::net
