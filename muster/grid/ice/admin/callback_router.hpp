#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include <Ice/Ice.h>

#include "muster/grid/ice/admin/connection_watch.hpp"

namespace muster::grid::ice {

/// Forwards callbacks from servers, such as log messages, to an administrative client, over the connection of the
/// client's session. If the client is gone, or has left more than 16 MiB of callbacks unanswered, the servers get
/// `Ice::ObjectNotExistException`, and stop sending.
class callback_router final : public Ice::BlobjectArrayAsync, public std::enable_shared_from_this<callback_router> {
 public:
  using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;

  callback_router(Ice::ConnectionPtr client_connection, std::shared_ptr<connection_watch> connections)
      : client_connection_{std::move(client_connection)}, connections_{std::move(connections)} {}

  void ice_invokeAsync(byte_range parameters, std::function<void(bool, const byte_range&)> response,
                       std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  /// Called when the registry shuts down. Closes the connection forcefully if callbacks are unanswered, because a
  /// graceful close would wait until the client reads them.
  void abandon();

 private:
  const Ice::ConnectionPtr client_connection_;
  const std::shared_ptr<connection_watch> connections_;
  std::atomic<std::size_t> unanswered_bytes_{0};
};

}  // namespace muster::grid::ice
