#pragma once

#include <functional>
#include <utility>

namespace muster::cluster {

/// A callback that runs exactly once: at `run`, or else when this object is destroyed. Internal to this folder.
class pending_callback {
 public:
  explicit pending_callback(std::function<void()> callback) : callback_{std::move(callback)} {}
  pending_callback(const pending_callback&) = delete;
  pending_callback& operator=(const pending_callback&) = delete;
  ~pending_callback() {
    try {
      run();
    } catch (...) {
      // Ignore the exception, because a destructor cannot report it.
    }
  }

  void run() {
    if (const auto callback = std::exchange(callback_, {})) callback();
  }

 private:
  std::function<void()> callback_;
};

}  // namespace muster::cluster
