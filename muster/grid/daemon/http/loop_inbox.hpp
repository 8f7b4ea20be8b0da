#pragma once

#include <functional>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "muster/base/mutex.hpp"

namespace muster::grid::daemon {

/// Lets other threads post work to the server's thread. Work that is posted after `close` is dropped.
class loop_inbox {
 public:
  explicit loop_inbox(boost::asio::io_context& context) : context_{&context} {}

  void post(std::function<void()> work) {
    const mutex_guard lock{mutex_};
    if (context_ != nullptr) boost::asio::post(*context_, std::move(work));
  }
  void close() {
    const mutex_guard lock{mutex_};
    context_ = nullptr;
  }

 private:
  checked_mutex mutex_;
  boost::asio::io_context* context_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::daemon
