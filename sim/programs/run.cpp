#include "sim/programs/run.hpp"

#include "sim/faults.hpp"
#include "sim/programs/fleet.hpp"

namespace muster::sim::programs {
namespace {

using namespace std::chrono_literals;

/// Disturbs the cluster in episodes, and lets it recover after each.
class fault_injector {
 public:
  fault_injector(run_state& run, workload& work) : site_{run}, workload_{work}, fleet_{run, work} {}

  void play(std::size_t episodes) {
    recover();
    for (std::size_t i = 0; i < episodes; ++i) site_.random.chance(1, 3) ? restart_gracefully() : inject_faults();
    wait(1s);
    for (process* running : fleet_.current()) workload_.probe(*running);
    wait(2s);
    workload_.check_at_end();
  }

 private:
  [[nodiscard]] process& any_process() { return *fleet_.current()[site_.random.below(site_.node_count)]; }

  void wait(duration length) {
    const instant end = site_.clock.now() + length;
    site_.clock.at(end, [] {});
    while (site_.violation.empty() && site_.clock.now() < end) site_.clock.run_one();
  }

  void work_for(duration length, duration interval = 100ms) {
    for (duration passed{0}; passed < length; passed += interval) {
      process& on = any_process();
      if (on.state == process::lifecycle::running && !on.executor->is_paused()) workload_.act(on);
      wait(interval);
    }
  }

  /// Runs the workload at a high rate for a short time, because most races occur in the first milliseconds after a node
  /// starts or stops.
  void work_hard() { work_for(15ms, 300us); }

  void restart_gracefully() {
    fleet_.stop(any_process());
    work_hard();
    if (site_.node_count == 5 && site_.random.chance(1, 2)) fleet_.stop(any_process());
    work_for(fault_length(site_.random, 2s));
    recover();
  }

  void inject_faults() {
    site_.faults.emplace_back(site_.clock.now(), instant_never);
    const duration length = fault_length(site_.random, 13s);
    if (site_.random.chance(1, 3)) {
      // Begin a graceful stop first, so that the fault occurs while that node hands over its work.
      fleet_.stop(any_process());
      work_for(std::chrono::microseconds{site_.random.below(5000)}, 300us);
    }
    switch (site_.random.below(4)) {
      case 0: fleet_.kill(any_process()); break;
      case 1: pause(any_process(), length); break;
      case 2: split(); break;
      default:
        site_.log.line(site_.clock.now(), "net", "loses, duplicates and reorders frames");
        fleet_.network().link_faults = {
            .lost_percent = 10, .duplicated_percent = 10, .delay_max = 20ms, .in_order = false};
    }
    work_for(length / 2);
    if (site_.random.chance(1, 3)) fleet_.repair();
    work_for(length / 2);
    site_.log.line(site_.clock.now(), "net", "is healed");
    fleet_.network().heal_all();
    fleet_.network().link_faults = {};
    recover();
    site_.faults.back().second = site_.clock.now();
  }

  void pause(process& target, duration length) {
    site_.log.line(site_.clock.now(), target.name, "is paused");
    target.executor->pause(length);
    if (site_.pauses_stop_clocks) target.executor->set_clock_back(length);
  }

  void split() {
    const std::uint64_t side = 1 + site_.random.below((1U << site_.node_count) - 2);
    const auto is_inside = [&](std::size_t index) { return ((side >> index) & 1U) != 0; };
    const auto& all = fleet_.current();
    for (std::size_t inside = 0; inside < all.size(); ++inside) {
      if (!is_inside(inside)) continue;
      site_.log.line(site_.clock.now(), all[inside]->name, "is split off");
      for (std::size_t outside = 0; outside < all.size(); ++outside) {
        if (!is_inside(outside)) fleet_.network().cut(all[inside]->name, all[outside]->name);
      }
    }
  }

  /// Returns once all nodes have been able to reach each other for so long that no node still suspects another of
  /// having failed.
  void recover() {
    const instant deadline = site_.clock.now() + 120s;
    for (instant whole_since = site_.clock.now(); site_.violation.empty() && site_.clock.now() < whole_since + 4s;) {
      const std::size_t lives = site_.processes.size();
      fleet_.repair();
      if (site_.processes.size() != lives) work_hard();
      work_for(100ms);
      if (!fleet_.is_healthy()) whole_since = site_.clock.now();
      if (whole_since > deadline) site_.violate("the cluster has not recovered within 120 s");
    }
  }

  run_state& site_;
  workload& workload_;
  fleet fleet_;
};

}  // namespace

run_outcome run_cluster(std::uint64_t seed, const seed_options& style,
                        const std::function<std::unique_ptr<workload>(run_state&)>& make_workload) {
  run_state state{.random = prng{seed}, .log = trace{style.trace}};
  state.node_count = 3 + state.random.below(3);
  state.keeps_majority = state.random.chance(3, 4);
  const auto work = make_workload(state);
  fault_injector injector{state, *work};
  injector.play(style.is_long ? 18 : 3);

  run_outcome out;
  out.seed = seed;
  out.scenario = fmt::format("{} nodes, {} keep_majority", state.node_count, state.keeps_majority ? "with" : "without");
  out.work_done = state.work_done;
  finish_outcome(out, state.violation, state.clock, state.log);
  return out;
}

}  // namespace muster::sim::programs
