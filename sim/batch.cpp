#include "sim/batch.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <ctime>
#include <map>
#include <new>
#include <string_view>

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"

namespace muster::sim {

namespace {

constexpr std::size_t violation_bytes_max = 2000;
constexpr std::size_t stored_failures_max = 256;
constexpr std::size_t waiver_causes_max = 16;
constexpr unsigned jobs_max = 256;

/// Shared between processes, so it holds only plain values and atomics.
struct shared_results {
  struct failure {
    std::atomic<bool> is_complete;
    std::uint64_t seed;
    std::array<char, violation_bytes_max> violation;
  };
  struct waiver {
    std::string_view cause;  ///< a literal has the same address in all forked processes
    std::uint64_t seeds;
  };
  struct worker {
    std::atomic<std::uint64_t> seed;  ///< the seed being run
    std::atomic<std::uint64_t> seeds_run;
    std::atomic<std::uint64_t> events;
    std::atomic<std::uint64_t> work_done;
    std::atomic<std::uint64_t> trace_hash;
    std::atomic<std::uint64_t> virtual_ms;
    std::atomic<std::uint64_t> slowest_us;
    std::atomic<std::uint64_t> slowest_seed;
    std::array<waiver, waiver_causes_max> waivers;
  };
  std::atomic<std::uint64_t> next_seed;
  std::atomic<std::uint64_t> failure_count;
  std::array<failure, stored_failures_max> failures;
  std::array<worker, jobs_max> workers;
};

std::uint64_t cpu_us() {
  timespec now{};
  clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
  return static_cast<std::uint64_t>(now.tv_sec) * 1'000'000 + static_cast<std::uint64_t>(now.tv_nsec) / 1000;
}

void add_failure(shared_results& shared, std::uint64_t seed, std::string_view text) {
  const std::uint64_t slot = shared.failure_count.fetch_add(1);
  if (slot >= stored_failures_max) return;
  auto& failure = shared.failures[slot];
  failure.seed = seed;
  const std::size_t length = std::min(text.size(), violation_bytes_max - 1);
  std::copy_n(text.data(), length, failure.violation.data());
  failure.violation[length] = '\0';
  failure.is_complete.store(true);
}

void count_waiver(shared_results::worker& worker, std::string_view cause) {
  const auto is_usable = [&](const shared_results::waiver& one) { return one.seeds == 0 || one.cause == cause; };
  auto* const slot = std::ranges::find_if(worker.waivers, is_usable);
  MUSTER_INVARIANT(slot != worker.waivers.end(), "a simulation has few causes of waivers");
  *slot = {cause, slot->seeds + 1};
}

void run_worker(shared_results& shared, shared_results::worker& worker, const batch_options& options) {
  const std::uint64_t end = options.first + options.seeds;
  while (shared.failure_count.load() < options.failures_max) {
    const std::uint64_t seed = shared.next_seed.fetch_add(1);
    if (seed >= end) return;
    if (options.shows_progress && seed > options.first && (seed - options.first) % 1000 == 0) {
      fmt::print(stderr, "{} of {} seeds\n", seed - options.first, options.seeds);
    }
    worker.seed.store(seed);
    const std::uint64_t start_us = cpu_us();
    const run_outcome out = options.run(seed);
    const std::uint64_t elapsed_us = cpu_us() - start_us;
    if (elapsed_us > worker.slowest_us.load()) {
      worker.slowest_us.store(elapsed_us);
      worker.slowest_seed.store(seed);
    }
    worker.events.fetch_add(out.events);
    worker.trace_hash.fetch_add(out.trace_hash);
    worker.work_done.fetch_add(out.work_done);
    worker.virtual_ms.fetch_add(
        static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(out.virtual_time).count()));
    worker.seeds_run.fetch_add(1);
    if (!out.waiver.empty()) count_waiver(worker, out.waiver);
    if (!out.violation.empty()) add_failure(shared, seed, out.violation);
  }
}

pid_t start_worker(shared_results& shared, unsigned index, const batch_options& options) {
  std::fflush(nullptr);
  const pid_t child = fork();
  MUSTER_INVARIANT(child >= 0, "fork() succeeds for each job");
  if (child == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);  // Kills the worker if its parent dies.
    run_worker(shared, shared.workers[index], options);
    // exit() would flush the parent's buffers and run its exit handlers.
    _exit(0);
  }
  return child;
}

batch_outcome collect(const shared_results& shared) {
  batch_outcome out;
  for (const auto& worker : shared.workers) {
    out.seeds_run += worker.seeds_run.load();
    out.events += worker.events.load();
    out.trace_hash += worker.trace_hash.load();
    out.work_done += worker.work_done.load();
    out.virtual_seconds += static_cast<double>(worker.virtual_ms.load()) / 1000;
    for (const auto& [cause, seeds] : worker.waivers) {
      if (seeds != 0) out.waivers[cause] += seeds;
    }
    const double slowest_seconds = static_cast<double>(worker.slowest_us.load()) / 1'000'000;
    if (slowest_seconds > out.cpu_seconds_max) {
      out.cpu_seconds_max = slowest_seconds;
      out.slowest_seed = worker.slowest_seed.load();
    }
  }
  for (const auto& failure : shared.failures) {
    if (failure.is_complete.load()) out.failures.push_back({failure.seed, failure.violation.data()});
  }
  std::ranges::sort(out.failures, {}, &batch_failure::seed);
  return out;
}

}  // namespace

batch_outcome run_batch(const batch_options& options) {
  void* memory = mmap(nullptr, sizeof(shared_results), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  MUSTER_INVARIANT(memory != MAP_FAILED, "mmap() provides the shared memory");
  auto& shared = *::new (memory) shared_results{};
  shared.next_seed.store(options.first);

  std::map<pid_t, unsigned> worker_indexes;
  const unsigned jobs = std::clamp(options.jobs, 1U, jobs_max);
  for (unsigned index = 0; index < jobs; ++index) worker_indexes.emplace(start_worker(shared, index, options), index);
  while (!worker_indexes.empty()) {
    int status = 0;
    const pid_t child = waitpid(-1, &status, 0);
    if (child < 0) {
      if (errno == EINTR) continue;
      break;
    }
    const auto found = worker_indexes.find(child);
    if (found == worker_indexes.end()) continue;
    const unsigned index = found->second;
    worker_indexes.erase(found);
    if (WIFSIGNALED(status) || WEXITSTATUS(status) != 0) {
      shared_results::worker& worker = shared.workers[index];
      add_failure(shared, worker.seed.load(),
                  WIFSIGNALED(status) ? fmt::format("the process was ended by signal {} ({})", WTERMSIG(status),
                                                    strsignal(WTERMSIG(status)))
                                      : fmt::format("the process ended with exit code {}", WEXITSTATUS(status)));
      worker.seeds_run.fetch_add(1);
      worker_indexes.emplace(start_worker(shared, index, options), index);
    }
  }
  batch_outcome out = collect(shared);
  munmap(memory, sizeof(shared_results));
  return out;
}

}  // namespace muster::sim
