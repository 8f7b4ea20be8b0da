#include "muster/grid/daemon/crypt_password_worker.hpp"

#include <utility>

#include "muster/os/thread_start.hpp"

namespace muster::grid::daemon {

crypt_password_worker::crypt_password_worker(crypt_password_file passwords)
    : passwords_{std::move(passwords)}, thread_{os::start_thread("passwords", [this] { run(); })} {}

crypt_password_worker::~crypt_password_worker() {
  {
    const mutex_guard guard{mutex_};
    is_stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
  for (request& unanswered : queue_) unanswered.done(fail(errc::unavailable, "the replica is stopping"));
}

void crypt_password_worker::check(std::string user, std::string password, answer done) {
  {
    const mutex_guard guard{mutex_};
    if (queue_.size() < waiting_max && !is_stopping_) {
      queue_.push_back({std::move(user), std::move(password), std::move(done)});
      changed_.notify_one();
      return;
    }
  }
  done(fail(errc::limit_exceeded, "{} password checks are already waiting; try again later", waiting_max));
}

void crypt_password_worker::run() {
  mutex_lock lock{mutex_};
  for (;;) {
    while (!is_stopping_ && queue_.empty()) changed_.wait(lock);
    if (is_stopping_) return;
    request next = std::move(queue_.front());
    queue_.pop_front();
    lock.unlock();
    next.done(passwords_.accepts(next.user, next.password));
    lock.lock();
  }
}

}  // namespace muster::grid::daemon
