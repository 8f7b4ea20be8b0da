// Measures what it costs to run an actor on a thread pool, both when the pool is busy and when it was idle. Each
// benchmark's argument is the number of threads in the pool.
#include <atomic>
#include <cstddef>
#include <memory>
#include <semaphore>
#include <vector>

#include <benchmark/benchmark.h>

#include "muster/actor/actor_system.hpp"
#include "muster/os/actor_pool.hpp"

namespace muster::bench {
namespace {

std::shared_ptr<os::actor_pool> make_pool(benchmark::State& state) {
  return os::actor_pool::make({.threads = static_cast<std::size_t>(state.range(0))}).value();
}

/// Two actors exchange messages; one iteration is a round trip.
void ping_pong(benchmark::State& state) {
  constexpr int round_trips = 20'000;
  actor_system system{"bench", {.runs_on = make_pool(state)}};
  std::binary_semaphore done{0};
  actor_ref<int> ping;
  const auto pong = system.spawn<int>("pong", [&ping](int remaining) { ping.tell(remaining); });
  ping = system.spawn<int>("ping", [&](int remaining) { remaining == 0 ? done.release() : pong.tell(remaining - 1); });
  while (state.KeepRunningBatch(round_trips)) {
    ping.tell(round_trips);
    done.acquire();
  }
}

/// A thread sends to an idle actor and waits for the answer.
void wake(benchmark::State& state) {
  actor_system system{"bench", {.runs_on = make_pool(state)}};
  std::binary_semaphore done{0};
  const auto sleeper = system.spawn<int>("sleeper", [&done](int) { done.release(); });
  for (auto _ : state) {
    sleeper.tell(1);
    done.acquire();
  }
}

/// Actors pass messages around a ring. There are as many messages as actors, so that the threads are always busy.
void crowd(benchmark::State& state) {
  constexpr std::size_t actors = 64;
  constexpr int hops = 1'000;
  actor_system system{"bench", {.runs_on = make_pool(state)}};
  std::binary_semaphore done{0};
  std::atomic<std::size_t> finished_count{0};
  std::vector<actor_ref<int>> ring(actors);
  for (std::size_t i = 0; i < actors; ++i) {
    ring[i] = system.spawn<int>("", [&, next = (i + 1) % actors](int remaining) {
      if (remaining != 0) return ring[next].tell(remaining - 1);
      if (finished_count.fetch_add(1) + 1 == actors) done.release();
    });
  }
  while (state.KeepRunningBatch(actors * hops)) {
    finished_count = 0;
    for (const auto& actor : ring) actor.tell(hops);
    done.acquire();
  }
}

BENCHMARK(ping_pong)->Arg(1)->Arg(2)->Arg(4)->MeasureProcessCPUTime()->UseRealTime();
BENCHMARK(wake)->Arg(1)->Arg(2)->Arg(4)->MeasureProcessCPUTime()->UseRealTime();
BENCHMARK(crowd)->Arg(1)->Arg(2)->Arg(4)->MeasureProcessCPUTime()->UseRealTime();

}  // namespace
}  // namespace muster::bench
