#pragma once

#include <chrono>
#include <condition_variable>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/event.hpp"

namespace muster::tests {

/// A log that keeps its lines in memory, and lets a test wait for a line.
class event_recorder final : public event_log {
 public:
  [[nodiscard]] bool wants(severity) const noexcept override { return true; }

  void write(const event& entry) override {
    std::string line{entry.name};
    for (const auto& field : entry.fields) line += ' ' + std::string{field.key} + '=' + field.value;
    const std::lock_guard lock{mutex_};
    lines_.push_back(std::move(line));
    written_.notify_all();
  }

  /// Waits for a line that contains all of `parts`. Returns false if no such line arrives within 20 s.
  template <typename... Parts>
  [[nodiscard]] bool wait_for(const Parts&... parts) const {
    const auto contains_all = [&](const std::string& line) {
      return ((line.find(std::string_view{parts}) != std::string::npos) && ...);
    };
    std::unique_lock lock{mutex_};
    return written_.wait_for(lock, std::chrono::seconds{20}, [&] {
      for (const auto& line : lines_) {
        if (contains_all(line)) return true;
      }
      return false;
    });
  }

  [[nodiscard]] std::vector<std::string> lines() const {
    const std::lock_guard lock{mutex_};
    return lines_;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable written_;
  std::vector<std::string> lines_;
};

}  // namespace muster::tests
