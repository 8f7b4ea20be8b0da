#include "muster/grid/ice/plugins/filter_threads.hpp"

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "muster/base/duration_text.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::ice {

class filter_threads::state : public std::enable_shared_from_this<state> {
 public:
  state(limits bounds, event_log& log) : limits_{bounds}, log_{log} {}

  void run(const std::string& name, job work) {
    mutex_lock lock{mutex_};
    auto& lane = lanes_[name];
    lane.name = name;
    if (auto admitted = admit(lane); !admitted) {
      const auto failure = report(lane, admitted.error());
      lock.unlock();
      return work.on_failure(failure);
    }
    lane.waiting.emplace(++last_number_, std::move(work.call));
    unanswered_.emplace(last_number_, pending_job{std::move(work), &lane, clock::now() + limits_.timeout});
    lane.has_work.notify_one();
  }

  void close() {
    mutex_lock lock{mutex_};
    if (std::exchange(is_closed_, true)) return;
    for (auto& [name, lane] : lanes_) lane.has_work.notify_all();
    closed_.notify_all();
    while (!unanswered_.empty()) fail_oldest(lock, closed_error());
    // Wait for running filters, because Ice next destroys the plug-ins, and with them the data that the filters use.
    thread_ended_.wait_for(lock, limits_.close_timeout, [&] MUSTER_REQUIRES(mutex_) {
      return std::ranges::all_of(lanes_, [](const auto& entry) { return entry.second.thread_count == 0; });
    });
  }

 private:
  using clock = std::chrono::steady_clock;

  struct lane_state {
    std::string name;
    clock::time_point quiet_until;                           ///< no failure is logged before this time
    std::map<std::uint64_t, std::function<void()>> waiting;  ///< the queued calls, keyed by job number
    std::size_t thread_count{0};
    std::size_t idle_count{0};
    std::condition_variable has_work;
  };

  struct pending_job {
    job work;
    lane_state* lane{};
    clock::time_point deadline;
  };

  static error closed_error() { return {errc::unavailable, "the replica is shutting down"}; }

  /// Returns the error for the client, and logs it unless the lane has just logged one.
  error report(lane_state& lane, const error& cause) MUSTER_REQUIRES(mutex_) {
    constexpr std::chrono::seconds log_interval{10};
    error failure{cause.code, fmt::format("{} has failed: {}", lane.name, cause.message)};
    if (const auto now = clock::now(); !is_closed_ && now >= lane.quiet_until) {
      lane.quiet_until = now + log_interval;
      log_.write(event{severity::warning, "filter_failed"}.with("message", failure.message));
    }
    return failure;
  }

  result<void> admit(lane_state& lane) MUSTER_REQUIRES(mutex_) {
    if (is_closed_) return fail(closed_error());
    if (lane.waiting.size() >= limits_.waiting_per_lane) {
      return fail(errc::limit_exceeded, "{} requests are already waiting for it", lane.waiting.size());
    }
    try {
      if (!has_watchdog_) {
        os::start_thread("filter watch", [self = shared_from_this()] { self->watch_deadlines(); }).detach();
      }
      has_watchdog_ = true;
      if (lane.waiting.size() < lane.idle_count || lane.thread_count >= limits_.threads_per_lane) return {};
      os::start_thread("filter", [self = shared_from_this(), &lane] { self->serve(lane); }).detach();
      ++lane.thread_count;
    } catch (const refused& failure) {
      if (lane.thread_count == 0) return fail(failure.cause());
    }
    return {};
  }

  void serve(lane_state& lane) {
    constexpr std::chrono::seconds idle_timeout{10};
    mutex_lock lock{mutex_};
    while (true) {
      ++lane.idle_count;
      lane.has_work.wait_for(lock, idle_timeout,
                             [&] MUSTER_REQUIRES(mutex_) { return is_closed_ || !lane.waiting.empty(); });
      --lane.idle_count;
      if (lane.waiting.empty()) break;
      auto next = lane.waiting.extract(lane.waiting.begin());
      lock.unlock();
      finish(next.key(), call(next.mapped()));
      next = {};  // The job's destructor may run users' code too, so destroy it without the lock.
      lock.lock();
    }
    --lane.thread_count;
    thread_ended_.notify_all();
  }

  static result<void> call(const std::function<void()>& users_code) {
    try {
      users_code();
      return {};
    } catch (...) {
      return fail(errc::unavailable, "it has thrown {}", muster::ice::to_text(std::current_exception()));
    }
  }

  void finish(std::uint64_t number, result<void> outcome) {
    mutex_lock lock{mutex_};
    const auto finished = unanswered_.extract(number);
    if (finished && !outcome) outcome = fail(report(*finished.mapped().lane, outcome.error()));
    lock.unlock();
    if (finished) outcome ? finished.mapped().work.on_success() : finished.mapped().work.on_failure(outcome.error());
  }

  /// Fails the jobs that exceed their deadline. It watches only the oldest job, because all jobs have the same timeout.
  void watch_deadlines() {
    mutex_lock lock{mutex_};
    while (!unanswered_.empty()) {
      if (const auto deadline = unanswered_.begin()->second.deadline; clock::now() < deadline) {
        closed_.wait_until(lock, deadline);
      } else {
        fail_oldest(lock, {errc::timed_out, "it has not answered within " + to_duration_text(limits_.timeout)});
      }
    }
    has_watchdog_ = false;
  }

  /// Releases `lock` meanwhile. The analysis does not see that, because it cannot follow a lock into a function.
  void fail_oldest(std::unique_lock<std::mutex>& lock, const error& cause) MUSTER_REQUIRES(mutex_) {
    {
      const auto oldest = unanswered_.extract(unanswered_.begin());
      const auto never_called = oldest.mapped().lane->waiting.extract(oldest.key());
      const auto failure = report(*oldest.mapped().lane, cause);
      lock.unlock();
      oldest.mapped().work.on_failure(failure);
    }
    lock.lock();
  }

  const limits limits_;
  event_log& log_;
  checked_mutex mutex_;
  std::condition_variable closed_;
  std::condition_variable thread_ended_;
  std::map<std::string, lane_state> lanes_ MUSTER_GUARDED_BY(mutex_);
  std::map<std::uint64_t, pending_job> unanswered_ MUSTER_GUARDED_BY(mutex_);
  std::uint64_t last_number_ MUSTER_GUARDED_BY(mutex_){0};
  bool has_watchdog_ MUSTER_GUARDED_BY(mutex_){false};
  bool is_closed_ MUSTER_GUARDED_BY(mutex_){false};
};

filter_threads::filter_threads(limits bounds, event_log& log) : state_{std::make_shared<state>(bounds, log)} {}

void filter_threads::run(const std::string& lane, job work) { state_->run(lane, std::move(work)); }

void filter_threads::close() { state_->close(); }

}  // namespace muster::grid::ice
