#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "bench/receptionist/counting_cluster.hpp"
#include "bench/receptionist/measures.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/placement/entities.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::bench {
namespace {

using steady = std::chrono::steady_clock;

constexpr std::chrono::milliseconds task_time{5};
constexpr std::chrono::milliseconds callers_timeout{500};
constexpr int attempts_max = 3;

struct timed_task {
  static constexpr std::string_view message_name = "bench.timed_task";
  using reply = void;
  duration length{task_time};
};

void block_for(duration length) {
  std::this_thread::sleep_for(length);  // tidy: allow, because this is the measured work
}

/// Callers that try again after each error.
class retrying_callers {
 public:
  using answer_callback = std::function<void(const result<void>&)>;

  explicit retrying_callers(std::function<void(answer_callback)> ask) : ask_{std::move(ask)} {}
  retrying_callers(const retrying_callers&) = delete;
  retrying_callers& operator=(const retrying_callers&) = delete;
  ~retrying_callers() {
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
  [[nodiscard]] steady::time_point last_failure() const noexcept { return last_failure_; }

 private:
  void call(int attempt) {
    ask_([this, attempt](const result<void>& answer) {
      if (answer) ++answered_;
      if (!answer) last_failure_ = steady::now();
      if (!answer && attempt < attempts_max) return call(attempt + 1);
      --open_;
    });
  }

  const std::function<void(answer_callback)> ask_;
  std::atomic<int> open_{0};
  std::atomic<int> answered_{0};
  std::atomic<steady::time_point> last_failure_{};
};

/// One instance that blocks for each task, and its callers on another node.
struct blocking_service {
  blocking_service() {
    server.offer(key, [](timed_task wanted) { block_for(wanted.length); });
    if (auto first = tasks.ask(timed_task{}).get(); !first) throw refused{first.error()};
  }

  const cluster_key<timed_task> key{"timed tasks"};
  counting_cluster group{2};
  const service_host server{group.nodes[0].system(), group.nodes[0].node()};
  const group_router<timed_task> tasks{group.nodes[1].services(), key};
  retrying_callers callers{[this](auto on_answer) { tasks.ask(timed_task{}, callers_timeout, std::move(on_answer)); }};
};

struct writing_entity : actor_of<timed_task> {
  explicit writing_entity(const std::string& /*key*/) {}
  static awaitable<void> receive(context& self, timed_task wanted) {
    return self.run_blocking(&block_for, wanted.length);
  }
};

/// Many entities that each write on a blocking thread, and their callers on another node.
struct writing_entities {
  static constexpr std::chrono::milliseconds write_time{50};
  static constexpr int key_count = 10'000;

  writing_entities() {
    entities<timed_task>{group.nodes[0].system(), group.nodes[0].node(), "writer"}.host<writing_entity>();
    poll_until([this] { return writers.node_of("0").has_value(); });
  }

  counting_cluster group{2};
  const entities<timed_task> writers{group.nodes[1].system(), group.nodes[1].node(), "writer"};
  std::atomic<int> asked{0};
  retrying_callers callers{[this](auto on_answer) {
    group.nodes[1].system().ask(writers.ref(std::to_string(asked++ % key_count)), timed_task{write_time},
                                callers_timeout, std::move(on_answer));
  }};
};

/// Adds a sample to `line`. One task ends after each `interval` at best.
void measure_at_twice_the_capacity(const receptionist_context& env, retrying_callers&& callers, duration interval,
                                   row& line) {
  using std::chrono::seconds;
  (void)callers.load(interval / 2, seconds{1});  // until the backlog has formed
  line.muster.push_back(callers.load(interval / 2, seconds{env.quick ? 1 : 4}));
  line.constant.push_back(static_cast<double>(seconds{1} / interval));
}

}  // namespace

void measure_overload(receptionist_context& env) {
  using std::chrono::seconds;
  row overload{.measurement = "overload",
               .label = "answers in time at twice the capacity, with callers that retry",
               .unit = "/s",
               .targets = {at_least(0.8, times_constant)}};
  row writes = overload;
  writes.label = "the same for entities with blocking writes";
  row recovery{.measurement = "overload",
               .label = "from the end of a stall of 2 s to the last failure, at half the capacity",
               .unit = "ms",
               .targets = {at_most(callers_timeout.count(), absolute)}};
  const auto blocking_threads = static_cast<duration::rep>(os::actor_pool::options{}.blocking_threads);
  for (int round = 0; round < env.rounds; ++round) {
    measure_at_twice_the_capacity(env, blocking_service{}.callers, task_time, overload);
    measure_at_twice_the_capacity(env, writing_entities{}.callers,
                                  duration{writing_entities::write_time} / blocking_threads, writes);
    blocking_service service;
    const auto stall_end = steady::now() + seconds{2};
    service.tasks.tell({seconds{2}});
    (void)service.callers.load(2 * task_time, seconds{env.quick ? 3 : 5});
    const auto last_failure = service.callers.last_failure();
    recovery.muster.push_back(std::chrono::duration<double, std::milli>{last_failure - stall_end}.count());
  }
  env.rows.insert(env.rows.end(), {overload, writes, recovery});
}

}  // namespace muster::bench
