#pragma once

#include <functional>
#include <mutex>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

namespace muster::os {

/// Lets other threads post work to the server's thread. Work that is posted after `close` is dropped.
class loop_inbox {
 public:
  explicit loop_inbox(boost::asio::io_context& context) : context_{&context} {}

  void post(std::function<void()> work) {
    const std::lock_guard lock{mutex_};
    if (context_ != nullptr) boost::asio::post(*context_, std::move(work));
  }
  void close() {
    const std::lock_guard lock{mutex_};
    context_ = nullptr;
  }

 private:
  std::mutex mutex_;
  boost::asio::io_context* context_;
};

}  // namespace muster::os
