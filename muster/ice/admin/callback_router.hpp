#pragma once

#include <atomic>
#include <memory>
#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/admin/connection_watch.hpp"

namespace muster::ice {

/// A servant that passes requests on to an administrator's own objects, over the connection of the session. Servers
/// send their logs this way. If the administrator is gone, or has left more than 16 MiB of these requests unanswered,
/// the servers get `Ice::ObjectNotExistException`, and stop sending.
class callback_router final : public Ice::BlobjectArrayAsync, public std::enable_shared_from_this<callback_router> {
 public:
  using byte_range = std::pair<const Ice::Byte*, const Ice::Byte*>;

  callback_router(Ice::ConnectionPtr administrator, std::shared_ptr<connection_watch> connections)
      : administrator_{std::move(administrator)}, connections_{std::move(connections)} {}

  void ice_invokeAsync(byte_range parameters, std::function<void(bool, const byte_range&)> response,
                       std::function<void(std::exception_ptr)> exception, const Ice::Current& current) override;
  /// For shutdown: closes the connection forcefully if callbacks are unanswered. A graceful close would wait until the
  /// administrator reads them.
  void abandon();

 private:
  const Ice::ConnectionPtr administrator_;
  const std::shared_ptr<connection_watch> connections_;
  std::atomic<std::size_t> waiting_bytes_{0};
};

}  // namespace muster::ice
