#include <atomic>
#include <chrono>
#include <memory>
#include <thread>

#include "bench/receptionist/counting_cluster.hpp"
#include "bench/receptionist/measures.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::bench {
namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds task_time{5};
constexpr std::chrono::milliseconds callers_patience{500};
constexpr int attempts_max = 3;

struct timed_task {
  static constexpr std::string_view message_name = "bench.timed_task";
  using reply = void;
  duration length{task_time};
};

/// One instance that blocks for each task, and callers on another node that try again after each error.
class retried_service {
 public:
  retried_service() {
    server_.offer(key_, [](timed_task wanted) {
      std::this_thread::sleep_for(wanted.length);  // tidy: allow, because this is the measured work
    });
    if (auto first = tasks_.ask(timed_task{}).get(); !first) throw refused{first.error()};
  }
  retried_service(const retried_service&) = delete;
  retried_service& operator=(const retried_service&) = delete;
  ~retried_service() {
    poll_until([this] { return open_ == 0; });
  }

  /// Starts a call after each `interval`, and returns the answers per second.
  double load(duration interval, duration length) {
    const auto start = steady::now();
    const auto before = answered_.load();
    for (auto next = start; next < start + length; next += interval) {
      std::this_thread::sleep_until(next);  // tidy: allow, because this paces the load
      ++open_;
      call(/*attempt=*/1);
    }
    return (answered_ - before) / std::chrono::duration<double>{steady::now() - start}.count();
  }
  void stall(duration length) const { tasks_.tell({length}); }
  [[nodiscard]] steady::time_point last_failure() const noexcept { return last_failure_; }

 private:
  void call(int attempt) {
    tasks_.ask(timed_task{}, callers_patience, [this, attempt](const result<void>& answer) {
      if (answer) ++answered_;
      if (!answer) last_failure_ = steady::now();
      if (!answer && attempt < attempts_max) return call(attempt + 1);
      --open_;
    });
  }

  std::atomic<int> open_{0};
  std::atomic<int> answered_{0};
  std::atomic<steady::time_point> last_failure_{};
  const cluster_key<timed_task> key_{"timed tasks"};
  counting_cluster group_{2};
  const service_host server_{group_.nodes[0].system(), group_.nodes[0].node()};
  const group_router<timed_task> tasks_{group_.nodes[1].services(), key_};
};

}  // namespace

void measure_overload(receptionist_context& env) {
  using std::chrono::seconds;
  row overload{.measurement = "overload",
               .label = "answers in time at twice the capacity, with callers that retry",
               .unit = "/s",
               .targets = {at_least(0.8, times_constant)}};
  row recovery{.measurement = "overload",
               .label = "from the end of a stall of 2 s to the last failure, at half the capacity",
               .unit = "ms",
               .targets = {at_most(callers_patience.count(), absolute)}};
  for (int round = 0; round < env.rounds; ++round) {
    {
      retried_service service;
      (void)service.load(task_time / 2, seconds{1});  // until the mailbox has filled
      overload.muster.push_back(service.load(task_time / 2, seconds{env.quick ? 1 : 4}));
      overload.constant.push_back(seconds{1} / task_time);
    }
    retried_service service;
    const auto stall_end = steady::now() + seconds{2};
    service.stall(seconds{2});
    (void)service.load(2 * task_time, seconds{env.quick ? 3 : 5});
    recovery.muster.push_back(std::chrono::duration<double, std::milli>{service.last_failure() - stall_end}.count());
  }
  env.rows.push_back(std::move(overload));
  env.rows.push_back(std::move(recovery));
}

}  // namespace muster::bench
