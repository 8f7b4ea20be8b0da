#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

namespace muster::bench {

/// Reads CLOCK_MONOTONIC. All processes on a machine share this clock, so their times can be compared.
[[nodiscard]] inline std::int64_t now_ns() {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::steady_clock::now().time_since_epoch())
      .count();
}

/// For each key, records the latest listing that a subscriber has received: its number of actors and its arrival time.
/// Thread-safe.
class followed_keys {
 public:
  void put(std::string_view key, std::size_t size, std::int64_t arrival_ns) {
    {
      const std::lock_guard lock{mutex_};
      latest_.insert_or_assign(std::string{key}, std::pair{size, arrival_ns});
    }
    changed_.notify_all();
  }
  /// Waits until the key's latest listing has `size` refs. Returns its arrival time.
  [[nodiscard]] std::int64_t await(const std::string& key, std::size_t size) {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [&] {
      const auto found = latest_.find(key);
      return found != latest_.end() && found->second.first == size;
    });
    return latest_.at(key).second;
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, std::pair<std::size_t, std::int64_t>, std::less<>> latest_;
};

}  // namespace muster::bench
