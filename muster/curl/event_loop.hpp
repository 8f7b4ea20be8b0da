#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/curl/transfer.hpp"
#include "muster/os/file.hpp"

namespace muster::curl {

/// Runs many transfers, timers and posted jobs on the thread that calls `run`. It waits with epoll(7), so a transfer
/// whose server is silent costs no CPU time. Other threads may use only `poster` and the function that it returns.
class event_loop {
 public:
  using job = std::function<void()>;
  using timer = std::pair<instant, std::uint64_t>;
  /// Called when a transfer ends, and may destroy that transfer. Each transfer of `multi()` must have a pointer to its
  /// handler as its `CURLOPT_PRIVATE`.
  using end_handler = std::function<void(CURLcode)>;

  /// Throws `std::system_error` if the process has too many open files.
  event_loop();
  event_loop(const event_loop&) = delete;
  event_loop& operator=(const event_loop&) = delete;
  ~event_loop();

  /// Returns a function that queues a job. The function may outlive the loop, but jobs that it queues afterwards never
  /// run.
  [[nodiscard]] std::function<void(job)> poster() const;

  void run();
  void stop() noexcept { is_stopped_ = true; }

  [[nodiscard]] CURLM* multi() const noexcept { return multi_.get(); }
  [[nodiscard]] timer call_at(instant time, job action);
  /// Cancels a timer. Does nothing if the timer has fired.
  void cancel(const timer& started);

 private:
  struct inbox;

  static int watch_socket(CURL* easy, curl_socket_t socket, int interest, void* self, void* socket_data);
  [[nodiscard]] int wait_ms() const;
  void advance(curl_socket_t socket);
  void run_posted_jobs();
  void run_due_timers();

  // The order of these members matters: destroying a timer may destroy a transfer, which uses `multi_` and, through
  // `watch_socket`, `epoll_`.
  const os::file_descriptor epoll_;
  const std::shared_ptr<inbox> inbox_;
  const multi_handle multi_{make_multi_handle()};
  std::map<timer, job> timers_;
  std::uint64_t timer_count_{0};
  bool is_stopped_{false};
};

}  // namespace muster::curl
