#include "bench/load.hpp"

#include <atomic>
#include <condition_variable>
#include <exception>
#include <limits>
#include <mutex>
#include <stdexcept>
#include <thread>

#include <fmt/format.h>

namespace muster::bench {

namespace {

constexpr std::uint64_t failures_max = 100;
constexpr std::uint64_t answers_min = 20;

std::string to_text(const std::exception_ptr& exception) {
  try {
    std::rethrow_exception(exception);
  } catch (const std::exception& error) {
    return error.what();
  } catch (...) {
    return "a non-standard exception";
  }
}

// Keeps one call in flight in each of several *lanes*. `begin` starts the first call of each lane. When a call ends,
// Ice's client thread starts the next call of that lane. So only one thread uses a `lane_state` at a time, and it needs
// no lock.
class closed_loop {
 public:
  closed_loop(std::size_t lanes, std::uint64_t first_number, std::uint64_t end_number, const start_call& start)
      : lanes_(lanes), start_call_{start}, next_number_{first_number}, end_number_{end_number} {}

  void begin() {
    active_lanes_ = lanes_.size();
    for (std::size_t lane = 0; lane < lanes_.size(); ++lane) start_next(lane);
  }

  void set_measuring(bool is_on) { measuring_from_.store(is_on ? clock::now().time_since_epoch().count() : never); }
  [[nodiscard]] std::uint64_t answer_count() const { return answer_count_.load(); }
  [[nodiscard]] std::uint64_t next_number() const { return next_number_.load(); }
  void stop() { is_stopped_ = true; }

  void wait() {
    std::unique_lock lock{mutex_};
    idle_.wait(lock, [&] { return active_lanes_.load() == 0; });
  }

  void report(load_result& result) {
    for (auto& lane : lanes_) {
      result.latencies_us.insert(result.latencies_us.end(), lane.latencies_us.begin(), lane.latencies_us.end());
    }
    result.failures = failure_count_.load();
    result.first_failure = first_failure_;
  }

 private:
  static constexpr auto never = std::numeric_limits<clock::rep>::max();

  struct lane_state {
    clock::time_point start_time;
    std::vector<double> latencies_us;
  };

  void start_next(std::size_t lane) {
    const auto number = is_stopped_ ? end_number_ : next_number_.fetch_add(1, std::memory_order_relaxed);
    if (number >= end_number_) {
      const std::lock_guard lock{mutex_};
      if (--active_lanes_ == 0) idle_.notify_all();
      return;
    }
    lanes_[lane].start_time = clock::now();
    start_call_(
        lane, number, [this, lane] { finish(lane); },
        [this, lane](const std::exception_ptr& exception) { fail(lane, exception); });
  }

  void finish(std::size_t lane) {
    auto& state = lanes_[lane];
    if (state.start_time.time_since_epoch().count() >= measuring_from_.load(std::memory_order_relaxed)) {
      state.latencies_us.push_back(std::chrono::duration<double, std::micro>{clock::now() - state.start_time}.count());
    }
    answer_count_.fetch_add(1, std::memory_order_relaxed);
    start_next(lane);
  }

  void fail(std::size_t lane, const std::exception_ptr& exception) {
    {
      const std::lock_guard lock{mutex_};
      if (first_failure_.empty()) first_failure_ = to_text(exception);
    }
    if (failure_count_.fetch_add(1) + 1 >= failures_max) is_stopped_ = true;
    start_next(lane);
  }

  std::vector<lane_state> lanes_;
  const start_call& start_call_;
  std::atomic<std::uint64_t> next_number_;
  const std::uint64_t end_number_;
  std::atomic<std::uint64_t> answer_count_{0};
  std::atomic<std::uint64_t> failure_count_{0};
  std::atomic<std::size_t> active_lanes_{0};
  std::atomic<bool> is_stopped_{false};
  std::atomic<clock::rep> measuring_from_{never};
  std::mutex mutex_;
  std::condition_variable idle_;
  std::string first_failure_;
};

}  // namespace

load_result run_timed_load(const timed_load& settings, std::uint64_t& next_number, const start_call& start) {
  closed_loop loop{settings.in_flight, next_number, std::numeric_limits<std::uint64_t>::max(), start};
  loop.begin();
  std::this_thread::sleep_for(settings.warm_up);  // tidy: allow, because this sleep is the warm-up period
  const auto start_time = clock::now();
  const auto before = loop.answer_count();
  loop.set_measuring(true);
  // Extend the measured period if too few calls have been answered in it.
  do {
    std::this_thread::sleep_for(settings.length);  // tidy: allow, because this sleep is the measured period
  } while (loop.answer_count() - before < answers_min + settings.in_flight &&
           clock::now() - start_time < settings.length * 20);
  loop.set_measuring(false);
  const auto after = loop.answer_count();
  const std::chrono::duration<double> elapsed = clock::now() - start_time;
  loop.stop();
  loop.wait();
  next_number = loop.next_number();

  load_result result;
  result.per_second = static_cast<double>(after - before) / elapsed.count();
  loop.report(result);
  if (result.failures >= failures_max) {
    throw std::runtime_error{fmt::format("{} calls failed, the first with: {}", result.failures, result.first_failure)};
  }
  return result;
}

void run_all(std::uint64_t count, std::size_t in_flight, const start_call& start) {
  closed_loop loop{in_flight, 0, count, start};
  loop.begin();
  loop.wait();
  load_result result;
  loop.report(result);
  if (result.failures > 0) {
    throw std::runtime_error{fmt::format("{} calls failed, the first with: {}", result.failures, result.first_failure)};
  }
}

}  // namespace muster::bench
