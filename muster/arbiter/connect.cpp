#include "muster/arbiter/connect.hpp"

#include <condition_variable>
#include <deque>
#include <thread>

#include "muster/arbiter/failover.hpp"
#include "muster/arbiter/retry_policy.hpp"
#include "muster/arbiter/settings.hpp"
#include "muster/base/mutex.hpp"
#include "muster/config/arbiter_connector.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/entropy.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::arbiter {
namespace {

/// An asynchronous `port` that runs the blocking calls of a `failover` on its own thread.
class threaded_port final : public port {
 public:
  threaded_port(const options& settings, duration lease, std::vector<std::unique_ptr<http_client>> clients)
      : wait_max_{settings.timeout * std::ssize(clients)},
        failover_{settings, lease, std::move(clients)},
        backoff_{lease, os::entropy_seed()} {
    thread_ = os::start_thread("arbiter", [this] { work(); });
  }

  ~threaded_port() override {
    {
      const mutex_guard lock{mutex_};
      is_stopping_ = true;
    }
    changed_.notify_one();
    failover_.interrupt();
    thread_.join();
  }

  void read(answer done) override { enqueue({}, std::move(done)); }
  void replace(record next, answer done) override { enqueue({std::move(next)}, std::move(done)); }

 private:
  struct queued_call {
    request wanted;
    answer done;
    instant called_at;
  };

  void enqueue(request wanted, answer done) {
    const mutex_guard lock{mutex_};
    queue_.push_back({std::move(wanted), std::move(done), os::now()});
    changed_.notify_one();
  }

  std::optional<queued_call> wait_for_call() {
    mutex_lock lock{mutex_};
    while (!is_stopping_ && queue_.empty()) changed_.wait(lock);
    if (is_stopping_) return std::nullopt;
    auto next = std::move(queue_.front());
    queue_.pop_front();
    return next;
  }

  result<record> execute(const queued_call& next) {
    if (const duration delay = backoff_.next_call_at() - os::now(); delay > duration::zero()) {
      mutex_lock lock{mutex_};
      if (changed_.wait_for(lock, delay, [this] MUSTER_REQUIRES(mutex_) { return is_stopping_; })) {
        return fail(errc::unavailable, "the client of the arbiter is shutting down");
      }
    }
    auto outcome = failover_.call(next.wanted);
    const duration retry_after = failover_.take_retry_after();
    // A successful call resets the backoff, except for a read that follows a failed write. Callers read after each
    // failed write, so failing writes would otherwise never slow down.
    const bool is_write = next.wanted.replacement.has_value();
    const bool has_failed = !outcome && outcome.error().code != errc::conflict;
    const bool follows_failed_write = std::exchange(has_write_failed_, is_write && has_failed);
    if (outcome && (is_write || !follows_failed_write)) {
      backoff_.handle_answer(next.called_at);
    } else if (has_failed) {
      backoff_.handle_failure(retry_after, os::now());
    }
    return outcome;
  }

  void work() {
    while (const auto next = wait_for_call()) {
      auto outcome =
          os::now() < next->called_at + wait_max_
              ? execute(*next)
              : fail(errc::timed_out, "the request was not sent, because earlier calls to the arbiter took too long");
      if (const mutex_guard lock{mutex_}; is_stopping_) return;
      next->done(std::move(outcome));
    }
  }

  const duration wait_max_;
  failover failover_;
  call_backoff backoff_;
  bool has_write_failed_{false};  ///< the last call was a write, and it failed
  checked_mutex mutex_;
  std::condition_variable changed_;
  std::deque<queued_call> queue_ MUSTER_GUARDED_BY(mutex_);
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};
  std::thread thread_;
};

}  // namespace

result<std::unique_ptr<port>> connect(const options& settings, any_duration lease) {
  const auto complete = complete_options(settings, this_pod());
  if (!complete) return fail(complete.error());
  std::vector<std::unique_ptr<http_client>> clients;
  for (const auto& url : complete->endpoints) {
    auto client = make_http_client(*parse_endpoint(url), *complete);
    if (!client) return fail(std::move(client).error());
    clients.push_back(*std::move(client));
  }
  constexpr duration lease_max = std::chrono::years{10};  // a longer lease would overflow the clock
  try {
    return std::make_unique<threaded_port>(*complete, std::clamp<duration>(lease, duration::zero(), lease_max),
                                           std::move(clients));
  } catch (const refused& failure) {
    return fail(failure.cause());
  }
}

std::vector<std::string> endpoints_of(const options& settings) {
  return complete_options(settings, this_pod()).value_or(options{}).endpoints;
}

}  // namespace muster::arbiter

muster::arbiter::connector muster_arbiter_connector() {
  return [](const muster::arbiter::options& settings, muster::duration lease) {
    return muster::arbiter::connect(settings, lease);
  };
}
