#include "muster/arbiter/connect.hpp"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "muster/arbiter/failover.hpp"
#include "muster/arbiter/settings.hpp"
#include "muster/config/arbiter_connector.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::arbiter {
namespace {

/// Makes the blocking calls of a `failover` on a thread.
class threaded_port final : public port {
 public:
  threaded_port(const options& settings, std::vector<std::unique_ptr<http_client>> clients)
      : wait_max_{settings.timeout * std::ssize(clients)}, failover_{settings, std::move(clients)} {
    const os::scoped_signal_block no_signals;
    thread_ = std::thread{[this] { work(); }};
    os::set_name(thread_, "arbiter");
  }

  ~threaded_port() override {
    {
      const std::lock_guard lock{mutex_};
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
    instant start_by;
  };

  void enqueue(request wanted, answer done) {
    const std::lock_guard lock{mutex_};
    queue_.push_back({std::move(wanted), std::move(done), os::now() + wait_max_});
    changed_.notify_one();
  }

  std::optional<queued_call> wait_for_call() {
    std::unique_lock lock{mutex_};
    changed_.wait(lock, [this] { return is_stopping_ || !queue_.empty(); });
    if (is_stopping_) return std::nullopt;
    auto next = std::move(queue_.front());
    queue_.pop_front();
    return next;
  }

  void work() {
    while (const auto next = wait_for_call()) {
      auto outcome = os::now() < next->start_by ? failover_.call(next->wanted)
                                                : fail(errc::timed_out, "earlier calls to the arbiter took too long");
      if (const std::lock_guard lock{mutex_}; is_stopping_) return;
      next->done(std::move(outcome));
    }
  }

  const duration wait_max_;
  failover failover_;
  std::mutex mutex_;  ///< guards `queue_` and `is_stopping_`
  std::condition_variable changed_;
  std::deque<queued_call> queue_;
  bool is_stopping_{false};
  std::thread thread_;
};

}  // namespace

result<std::unique_ptr<port>> connect(const options& settings) {
  const auto complete = complete_options(settings, this_pod());
  if (!complete) return fail(complete.error());
  std::vector<std::unique_ptr<http_client>> clients;
  for (const auto& url : complete->endpoints) {
    auto client = make_http_client(*parse_endpoint(url), *complete);
    if (!client) return fail(std::move(client).error());
    clients.push_back(*std::move(client));
  }
  return std::make_unique<threaded_port>(*complete, std::move(clients));
}

std::vector<std::string> endpoints_of(const options& settings) {
  return complete_options(settings, this_pod()).value_or(options{}).endpoints;
}

}  // namespace muster::arbiter

muster::arbiter::connector muster_arbiter_connector() { return &muster::arbiter::connect; }
