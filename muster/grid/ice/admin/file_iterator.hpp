#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include <IceGrid/Admin.h>

#include "muster/grid/ice/admin/session_host.hpp"

namespace muster::grid::ice {

/// Reads a file of a server, node or replica, chunk by chunk. It keeps no file open, only an offset in the file. So it
/// still works after a failed read, or after a restart of the node or replica that serves the file. It accepts one
/// `read` at a time.
class file_iterator final : public IceGrid::FileIterator, public std::enable_shared_from_this<file_iterator> {
 public:
  /// `next_read` names the file and the offset at which the first read begins.
  file_iterator(std::shared_ptr<session_host> host, registry::process_name process, node::protocol::file_read next_read,
                std::function<void()> on_destroy);

  void readAsync(int size, std::function<void(bool, const Ice::StringSeq&)> response,
                 session_host::exception_callback exception, const Ice::Current& current) override;
  void destroyAsync(std::function<void()> response, session_host::exception_callback exception,
                    const Ice::Current& current) override;

 private:
  const std::shared_ptr<session_host> host_;
  const registry::process_name process_;
  const std::function<void()> on_destroy_;
  std::atomic<bool> is_reading_{false};
  node::protocol::file_read next_read_;  ///< the file and offset to read next; guarded by `is_reading_`
};

}  // namespace muster::grid::ice
