#include "sim/programs/run.hpp"

#include "sim/faults.hpp"
#include "sim/programs/fleet.hpp"

namespace muster::sim::programs {
namespace {

using namespace std::chrono_literals;

/// The bound of docs/reference/actor-guarantees.md, with the default timing of probes.
constexpr duration recovery_bound = 10s + fleet::removal_timeout + 3 * fleet::majority_delay;
constexpr duration rejoin_delay_max = 30s;
/// A node that is left alone must find each of the others unreachable by itself.
constexpr duration detection_time_per_node = 5s;
/// Twice the time for which a host relies on a vote. No host waits longer before it does without another.
constexpr duration failover_wait = 10s;

/// Runs a series of episodes. Each episode causes a graceful restart or a fault, and waits until the cluster recovers.
class fault_injector {
 public:
  fault_injector(run_state& run, workload& work) : run_{run}, workload_{work}, fleet_{run, work} {}

  void run_episodes(std::size_t episodes) {
    recover();
    wait_for_arbitration();
    for (std::size_t i = 0; i < episodes; ++i) {
      if (relies_on_arbiter() && run_.random.chance(1, 2)) {
        run_.random.chance(1, 4) ? shrink_to_one() : split_for_long();
        continue;
      }
      if (run_.counts_hosts && run_.random.chance(1, 2)) {
        split_with_joins_and_leaves();
        continue;
      }
      switch (run_.random.below(6)) {
        case 0: restart_gracefully(); break;
        case 1: lose_machine_after_restart(); break;
        case 2: replace_machines(); break;
        default: inject_faults();
      }
    }
    probe();
    workload_.check_at_end();
  }

 private:
  [[nodiscard]] bool relies_on_arbiter() const { return run_.has_arbiter() && !run_.keeps_majority; }
  [[nodiscard]] process& random_process() { return *fleet_.current()[run_.random.below(fleet_.current().size())]; }

  void wait(duration length) {
    const instant end = run_.clock.now() + length;
    run_.clock.at(end, [] {});  // The clock jumps from event to event. This empty event makes it stop at `end`.
    while (run_.violation.empty() && run_.clock.now() < end) run_.clock.run_one();
  }

  void run_workload_for(duration length, duration interval = 100ms) {
    for (duration elapsed{0}; elapsed < length; elapsed += interval) {
      process& target = random_process();
      if (target.state == process::lifecycle::running && !target.executor->is_paused()) workload_.act(target);
      wait(interval);
    }
  }

  /// Runs the workload at a high rate for a short time, because most races occur in the first milliseconds after a node
  /// starts or stops.
  void run_workload_burst() { run_workload_for(15ms, 300us); }

  void restart_gracefully() {
    fleet_.stop(random_process());
    run_workload_burst();
    if (run_.node_count == 5 && run_.random.chance(1, 2)) fleet_.stop(random_process());
    run_workload_for(fault_length(run_.random, 2s));
    recover();
  }

  /// A node that has just restarted is a newcomer, whose vote counts for less. The others must do without the lost
  /// node.
  void lose_machine_after_restart() {
    process& restarted = random_process();
    fleet_.stop(restarted);
    run_workload_for(fault_length(run_.random, 2s));
    // A host counts only once it has found its cluster. Until then the loss of another host may stop the rest.
    recover(/*calm=*/run_.counts_hosts ? 3s : 100ms);
    run_workload_for(fault_length(run_.random, 6s));
    begin_fault();
    process& lost = random_process();
    fleet_.vanish(lost);
    end_fault();
    begin_fault();
    fleet_.replace(lost);
    end_fault();
  }

  /// Replaces machines one after the other. The next one vanishes only when the last has been removed.
  void replace_machines() {
    for (std::uint64_t count = 1 + run_.random.below(run_.node_count); count > 0; --count) {
      begin_fault();
      process& lost = *fleet_.current().front();  // the one that was not replaced for longest
      fleet_.vanish(lost);
      run_workload_for(fault_length(run_.random, 12s));
      fleet_.replace(lost);
      end_fault();
    }
  }

  void shrink_to_one() {
    begin_fault();
    auto lost = fleet_.current();
    const auto survivor = static_cast<char>('A' + run_.random.below(3));  // the others may not host
    std::erase_if(lost, [&](const process* candidate) { return candidate->place == survivor; });
    for (process* target : lost) fleet_.vanish(*target);
    expect_service();
    for (const process* target : lost) fleet_.replace(*target);
    end_fault();
  }

  /// Sometimes the machines of one side or of both are replaced. The sides are then clusters that have never met.
  void split_for_long() {
    begin_fault();
    const std::uint64_t places = random_side();
    split_off(places);
    if (run_.random.chance(1, 2)) {
      run_workload_for(fault_length(run_.random, 8s));
      const bool replaces_all = run_.random.chance(1, 2);
      for (process* target : std::vector{fleet_.current()}) {
        if (!replaces_all && !is_among(places, *target)) continue;
        fleet_.vanish(*target);
        fleet_.replace(*target);
      }
      split_off(places);
    }
    expect_service();
    heal_network();
    end_fault();
  }

  /// While a split lasts, new hosts join either side, and nodes leave or are killed. The side with the majority of the
  /// hosts must serve. The other side must not, however many nodes join it, and even after it has removed the first.
  void split_with_joins_and_leaves() {
    begin_fault();
    std::uint64_t places = random_side();
    std::vector<process*> hosts = fleet_.current();
    std::erase_if(hosts, [](const process* candidate) { return !candidate->is_host; });
    std::ranges::sort(hosts, {}, [](const process* host) { return host->node->self().incarnation; });
    const std::vector<process*> first_nodes = fleet_.current();
    // Sometimes a host joins so shortly before the split that the hosts are still agreeing on it.
    const bool has_newcomer = run_.random.chance(1, 3);
    if (has_newcomer) {
      const char place = fleet_.add().place;
      if (run_.random.chance(1, 2)) places |= bit_of(place);
      run_workload_for(std::chrono::microseconds{run_.random.below(run_.random.chance(1, 2) ? 20'000 : 400'000)},
                       300us);
    }
    split_off(places);
    if (run_.restarts_alone) {
      split_off(bit_of(first_nodes.front()->place));
      fleet_.kill(*first_nodes.front());
      fleet_.repair();
    }
    for (std::uint64_t count = run_.random.below(4); count > 0; --count) {
      run_workload_for(fault_length(run_.random, 12s));
      process& target = *first_nodes[run_.random.below(first_nodes.size())];
      if (target.state != process::lifecycle::running) continue;
      if (run_.random.chance(1, 3)) {
        run_.random.chance(1, 2) ? fleet_.stop(target) : fleet_.kill(target);
      } else if (target.knows_hosts) {  // only an arbiter stops a new node that meets no node which knows the hosts
        const char place = fleet_.add().place;
        if (is_among(places, target)) places |= bit_of(place);
        split_off(places);
        run_workload_for(detection_time_per_node);  // the new node meets `target` before that may end
      }
    }
    run_workload_for(detection_time_per_node * static_cast<int>(run_.node_count) + failover_wait);
    const instant start = run_.clock.now();
    probe();
    if (!has_newcomer && (has_majority(places, hosts) || has_majority(~places, hosts))) {
      workload_.check_served_since(start);
    }
    heal_network();
    recover();
    fleet_.retire_added();
    end_fault();
  }

  /// Whether the running hosts at these places are a majority of `hosts`, whose oldest is first. A host that has ended
  /// counts against the other side, which cannot see that.
  [[nodiscard]] static bool has_majority(std::uint64_t places, std::vector<process*> hosts) {
    const auto is_inside = [&](const process* host) { return is_among(places, *host); };
    std::erase_if(hosts,
                  [&](const process* host) { return is_inside(host) && host->state != process::lifecycle::running; });
    const auto votes = 2 * std::ranges::count_if(hosts, is_inside);
    return votes > std::ssize(hosts) || (votes == std::ssize(hosts) && is_inside(hosts.front()));
  }

  /// Disturbs the arbiter too. After that, the actors must answer although the other fault lasts.
  void expect_service() {
    const instant detected_by = run_.clock.now() + detection_time_per_node * static_cast<int>(run_.node_count);
    while (run_.violation.empty() && run_.clock.now() < detected_by) {
      const duration length = fault_length(run_.random, 3 * run_.arbiter_lease);
      workload_.disturb_arbiter(length);
      run_workload_for(length);
    }
    wait_for_arbitration();
    const instant start = run_.clock.now();
    probe();
    workload_.check_served_since(start);
  }

  /// A slow call to an arbiter takes up to two leases. A roll call and an eviction take two more.
  void wait_for_arbitration() { run_workload_for(run_.counts_hosts ? failover_wait : 4 * run_.arbiter_lease); }

  void begin_fault() { run_.faults.emplace_back(run_.clock.now(), instant_never); }

  void end_fault() {
    recover();
    wait_for_arbitration();
    run_.faults.back().second = run_.clock.now();
    probe();
  }

  /// From now on nothing excuses the loss of a message, so the workload's checks show whether every actor answers.
  void probe() {
    wait(1s);
    for (process* running : fleet_.current()) workload_.probe(*running);
    wait(2s);
  }

  void inject_faults() {
    begin_fault();
    const duration length = fault_length(run_.random, 13s);
    workload_.disturb_arbiter(length);
    if (run_.random.chance(1, 3)) {
      // Begin a graceful stop first, so that the fault occurs while that node hands over its work.
      fleet_.stop(random_process());
      run_workload_for(std::chrono::microseconds{run_.random.below(5000)}, 300us);
    }
    switch (run_.random.below(relies_on_arbiter() ? 6 : 5)) {
      case 0: fleet_.kill(random_process()); break;
      case 1: pause(random_process(), length); break;
      case 2: split_off(random_side()); break;
      case 3: break_link(); break;
      case 5: cut_links_one_way(); break;
      default:
        run_.log.line(run_.clock.now(), "net", "loses, duplicates and reorders frames");
        fleet_.network().link_faults = {
            .lost_percent = 10, .duplicated_percent = 10, .delay_max = 20ms, .in_order = false};
    }
    run_workload_for(length / 2);
    // Sometimes restart the ended processes early, while a network fault or a pause still lasts.
    if (run_.random.chance(1, 3)) fleet_.repair();
    run_workload_for(length / 2);
    heal_network();
    end_fault();
  }

  void heal_network() {
    run_.log.line(run_.clock.now(), "net", "is healed");
    fleet_.network().heal_all();
    fleet_.network().link_faults = {};
  }

  void break_link() {
    const std::size_t first = run_.random.below(run_.node_count);
    const std::string& left = fleet_.current()[first]->name;
    const std::string& right = fleet_.current()[(first + 1) % run_.node_count]->name;
    run_.log.line(run_.clock.now(), "net", "cuts the link between {} and {}", left, right);
    fleet_.network().cut(left, right);
  }

  void cut_links_one_way() {
    for (const process* from : fleet_.current()) {
      for (const process* to : fleet_.current()) {
        if (from == to || run_.random.chance(1, 2)) continue;
        run_.log.line(run_.clock.now(), "net", "drops the frames from {} to {}", from->name, to->name);
        fleet_.network().cut_one_way(from->name, to->name);
      }
    }
  }

  void pause(process& target, duration length) {
    run_.log.line(run_.clock.now(), target.name, "is paused");
    target.executor->pause(length);
    if (run_.pauses_stop_clocks) target.executor->set_clock_back(length);
  }

  /// Some of the nodes but not all, with a bit for each `process::place`.
  [[nodiscard]] std::uint64_t random_side() { return 1 + run_.random.below((1U << run_.node_count) - 2); }
  [[nodiscard]] static std::uint64_t bit_of(char place) { return std::uint64_t{1} << (place - 'A'); }
  [[nodiscard]] static bool is_among(std::uint64_t places, const process& candidate) {
    return (places & bit_of(candidate.place)) != 0;
  }

  void split_off(std::uint64_t places) {
    for (const process* inside : fleet_.current()) {
      if (!is_among(places, *inside)) continue;
      run_.log.line(run_.clock.now(), inside->name, "is split off");
      for (const process* outside : fleet_.current()) {
        if (!is_among(places, *outside)) fleet_.network().cut(inside->name, outside->name);
      }
    }
  }

  /// Restarts the processes that have ended, and waits until the cluster has been healthy for `calm`. After 4 s no node
  /// still suspects another of having failed.
  void recover(duration calm = 4s) {
    const instant deadline = run_.clock.now() + recovery_bound + (run_.rejoins ? rejoin_delay_max : 0s);
    for (instant healthy_since = run_.clock.now(); run_.violation.empty() && run_.clock.now() < healthy_since + calm;) {
      const std::size_t process_count = run_.processes.size();
      fleet_.repair();
      if (run_.processes.size() != process_count) run_workload_burst();
      run_workload_for(100ms);
      if (!fleet_.is_healthy() || !fleet_.has_removed_all_others()) healthy_since = run_.clock.now();
      if (healthy_since > deadline) run_.report_violation("the cluster has not recovered within the guide's bound");
    }
  }

  run_state& run_;
  workload& workload_;
  fleet fleet_;
};

}  // namespace

run_outcome run_cluster(std::uint64_t seed, const seed_options& options,
                        const std::function<std::unique_ptr<workload>(run_state&)>& make_workload) {
  run_state state{.random = prng{seed}, .log = trace{options.trace}};
  state.node_count = 3 + state.random.below(3);
  state.keeps_majority = state.random.chance(3, 4);
  state.rejoins = state.random.chance(1, 2);
  state.has_pods = state.random.chance(1, 2);
  if (state.random.chance(1, 2)) state.bytes_per_second = 2'000'000;
  const auto work = make_workload(state);
  state.has_listed_seeds = seed % 3 == 0 && (!state.keeps_majority || state.has_arbiter());
  fault_injector injector{state, *work};
  injector.run_episodes(options.is_long ? 18 : 3);

  run_outcome out;
  out.seed = seed;
  out.scenario =
      fmt::format("{} {}, {} keep_majority{}{}{}{}", state.node_count, state.has_pods ? "pods" : "nodes",
                  state.keeps_majority ? "with" : "without", state.rejoins ? ", with rejoin" : "",
                  state.has_arbiter() ? ", with an arbiter" : "", state.bytes_per_second != 0 ? ", on slow lines" : "",
                  state.has_listed_seeds ? ", with seeds from the agent" : "");
  out.work_done = state.work_done;
  finish_outcome(out, state.violation, state.clock, state.log);
  return out;
}

}  // namespace muster::sim::programs
