#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <thread>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/daemon/crypt_password_file.hpp"

namespace muster::grid::daemon {

/// A thread that checks passwords. A check is slow on purpose, so threads that serve requests queue their checks here.
/// When the queue is full, further checks are refused immediately. A flood of logins thus occupies only this thread.
class crypt_password_worker {
 public:
  static constexpr std::size_t waiting_max = 256;

  /// This callback runs on the worker's thread. If the queue is full, `check` itself calls it with `limit_exceeded`.
  /// For each check that is still queued, the destructor calls it with `unavailable`.
  using answer = std::function<void(result<bool> accepted)>;

  explicit crypt_password_worker(crypt_password_file passwords);
  crypt_password_worker(const crypt_password_worker&) = delete;
  crypt_password_worker& operator=(const crypt_password_worker&) = delete;
  ~crypt_password_worker();

  /// Queues a password check, without blocking. May be called from any thread.
  void check(std::string user, std::string password, answer done);

 private:
  struct request {
    std::string user;
    std::string password;
    answer done;
  };

  void run();

  const crypt_password_file passwords_;
  checked_mutex mutex_;
  std::condition_variable changed_;
  std::deque<request> queue_ MUSTER_GUARDED_BY(mutex_);
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};
  std::thread thread_;
};

}  // namespace muster::grid::daemon
