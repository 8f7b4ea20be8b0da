#include "sim/accidents/run.hpp"

#include <algorithm>
#include <deque>

#include "sim/accidents/worker.hpp"

namespace muster::sim::accidents {
namespace {

using replication::phase;
using replication::role;
using std::chrono::milliseconds;
using std::chrono::seconds;
using disk_content = replication::testing::memory_store::copy;

/// The first four strike a replica's own disk. With the others, a copy of the master's disk runs on the spare machine.
enum class accident : std::uint8_t { wiped, restored, rolled_back, damaged, restored_beside, cloned_beside };
constexpr std::array accident_names{"is wiped",   "is restored",        "returns from a snapshot",
                                    "is damaged", "is restored beside", "is cloned beside"};

class accident_run {
 public:
  accident_run(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        rounds_{options.is_long ? 12 : 2},
        random_{seed},
        log_{options.trace},
        grid_{random_()},
        replicas_{machine_names.begin(), machine_names.begin() + 2 + static_cast<int>(random_.below(2))} {
    outcome_.seed = seed;
    outcome_.scenario = fmt::format("{} replicas", replicas_.size());
    for (const auto* name : {"n1", "n2"}) workers_.emplace_back(name, grid_, defect_, random_());
    grid_.faults = {.delay_max = milliseconds{1 + random_.below(20)},
                    .commit_time_max = milliseconds{random_.below(9)}};
    grid_.ignores_strangers = true;
    grid_.after_effects = [this](replica_cluster::node& machine) {
      for (const auto& event : std::exchange(machine.events, {})) {
        log_.line(grid_.now(), machine.name, "!! {} {}", to_string(event.kind), event.message);
      }
    };
  }

  run_outcome run() {
    for (const auto& name : replicas_) start(name);
    for (auto& node : workers_) node.start();
    for (int round = 0; round < rounds_ && await_health(); ++round) suffer_accident();
    await_health();
    outcome_.trace_hash = log_.hash();
    outcome_.events = log_.lines();
    outcome_.virtual_time = grid_.now().time_since_epoch();
    outcome_.work_done = acknowledged_.size();
    return outcome_;
  }

 private:
  void require(bool holds, const std::string& otherwise) {
    if (holds || !outcome_.violation.empty()) return;
    outcome_.violation = fmt::format("at {} ms: {}", grid_.now().time_since_epoch() / milliseconds{1}, otherwise);
    log_.line(grid_.now(), "sim", "{}", otherwise);
  }

  /// With the same line each time, as `muster agent --server` is started.
  void start(const std::string& machine, const std::optional<std::string>& copy_from = {}, bool force = false) {
    const auto& name = machine == spare ? copied_name_ : machine;
    auto options = replica_cluster::defaults(name, name == "a" || force ? role::master : role::slave);
    options.endpoints = replication::testing::text(machine);
    options.keeps_role = true;
    options.initdb_from_replica = copy_from;
    options.force = force;
    log_.line(grid_.now(), machine, "starts{}", copy_from ? " as a copy of " + *copy_from : "");
    require(grid_.start_on(machine, options), machine + " cannot start");
  }

  template <typename Condition>
  bool wait_until(duration timeout, Condition condition) {
    for (const auto end = grid_.now() + timeout; !condition(); grid_.run(milliseconds{200})) {
      if (grid_.now() >= end || !outcome_.violation.empty()) return false;
      for (auto& node : workers_) {
        for (const auto& program : node.turn()) {
          require(!acknowledged_.contains(program), fmt::format("{} stops the program {}", node.name(), program));
        }
      }
    }
    return true;
  }
  void wait(duration length) {
    wait_until(length, [] { return false; });
  }

  [[nodiscard]] bool accepts_changes(const std::string& machine) {
    return grid_.nodes().contains(machine) && grid_.is(machine, phase::serving);
  }
  [[nodiscard]] bool has_all(const std::string& machine) {
    const auto& rows = grid_.at(machine).machine->published;
    return std::ranges::all_of(acknowledged_, [&](const std::string& program) { return rows.contains(program); });
  }

  /// Returns the programs that the machine has acknowledged.
  program_set deploy(const std::string& machine, std::uint64_t count) {
    program_set out;
    for (; count != 0 && accepts_changes(machine); --count) {
      const auto program = fmt::format("p{}", ++last_program_);
      const auto call = grid_.propose(machine, program + "=runs");
      wait_until(seconds{10}, [&] { return grid_.answer(machine, call) != nullptr; });
      const auto* answer = grid_.answer(machine, call);
      if (answer != nullptr && answer->has_value()) out.insert(program);
      log_.line(grid_.now(), machine, "deploys {}: {}", program, out.contains(program));
    }
    return out;
  }

  /// All replicas have all data and one master, and all nodes run all programs.
  bool await_health() {
    const auto is_healthy = [&] {
      const auto master = std::ranges::find_if(replicas_, std::bind_front(&accident_run::accepts_changes, this));
      if (master == replicas_.end()) return false;
      master_ = *master;
      const auto is_in_place = [&](const auto& one) {
        return (one == master_ || grid_.is(one, phase::active)) && has_all(one);
      };
      const auto runs_all = [&](const worker& node) { return std::ranges::includes(node.programs(), acknowledged_); };
      return std::ranges::all_of(replicas_, is_in_place) && std::ranges::all_of(workers_, runs_all);
    };
    require(wait_until(seconds{60}, is_healthy), "the grid has not recovered, or has discarded an acknowledged change");
    wait(seconds{3});
    return outcome_.violation.empty();
  }

  void suffer_accident() {
    const auto kind = static_cast<accident>(random_.below(accident_names.size()));
    const bool is_beside = kind >= accident::restored_beside;
    const auto victim = is_beside || random_.chance(2, 3) ? master_ : replicas_[random_.below(replicas_.size())];
    acknowledged_.merge(deploy(master_, 2 + random_.below(3)));
    wait(milliseconds{random_.below(2000)});
    const disk_content earlier = grid_.at(victim).disk.live_copy;
    const auto later = deploy(master_, 2 + random_.below(4));
    acknowledged_.insert(later.begin(), later.end());
    wait(seconds{1});
    const bool has_lone_changes = kind == accident::damaged && victim == master_ && random_.chance(1, 3);
    if (has_lone_changes) take_changes_alone();

    const auto& bad = is_beside ? spare : victim;
    const bool has_power_cut = random_.chance(1, 2);
    log_.line(grid_.now(), victim, "** {}{}", accident_names.at(static_cast<std::size_t>(kind)),
              has_power_cut ? ", in a power cut" : "");
    if (!is_beside) grid_.crash(victim);
    copied_name_ = victim;
    grid_.nodes()[bad].disk.live_copy = disk_after(kind, earlier, victim);
    start_first(bad, has_power_cut, /*force=*/defect_ == sabotage::forces_copies && kind == accident::restored_beside);
    // A node cannot tell a snapshot that has caught up in number; see docs/reference/grid-guarantees.md.
    const bool has_same_term = kind == accident::rolled_back || kind == accident::cloned_beside;
    const auto own = deploy(bad, kind == accident::damaged ? 0 : random_.below(has_same_term ? later.size() : 8));
    wait(milliseconds{random_.below(15'000)});
    start_the_rest();
    wait(seconds{35});

    if (is_beside) require(accepts_changes(master_), "a copy has deposed the master");
    if (has_lone_changes) require(!accepts_changes(victim), "a damaged master serves without its last changes");
    const bool needs_nobody = victim != master_ || (kind == accident::damaged && !has_lone_changes);
    if (is_beside) grid_.crash(spare);
    if (!is_beside && !needs_nobody) follow_advice(victim);
    if (victim != master_ && !own.empty()) start(victim, /*copy_from=*/master_);
  }

  /// These changes are lost with the master's disk, so they do not count as acknowledged.
  void take_changes_alone() {
    for (const auto& other : replicas_) grid_.cut(master_, other);
    static_cast<void>(deploy(master_, 1 + random_.below(2)));
  }

  disk_content disk_after(accident kind, disk_content earlier, const std::string& victim) {
    if (kind == accident::wiped) return {};
    if (kind == accident::restored || kind == accident::restored_beside) {
      earlier.meta = replication::mark_restored(earlier.meta.value()).value();
    }
    if (kind != accident::damaged) return earlier;
    auto meta = replication::decode_meta(grid_.at(victim).disk.live_copy.meta.value()).value();
    if (defect_ == sabotage::loss_trusts_slave) meta.history = grid_.at(other_than(victim)).replica->history();
    // A slave gets its data back even if its metadata is damaged too.
    if (victim != master_ && random_.chance(1, 2)) meta = {};
    return {.rows = {}, .log = {}, .meta = encode(after_loss(meta))};
  }

  /// The bad machine runs before it meets the other replicas. The nodes meet it first, or not, and some restart.
  void start_first(const std::string& bad, bool has_power_cut, bool force) {
    const bool is_isolated = random_.chance(3, 4);
    for (const auto& other : replicas_) {
      if (has_power_cut) grid_.crash(other);
      if (is_isolated) grid_.cut(bad, other);
    }
    for (auto& node : workers_) {
      if (random_.chance(1, 2)) node.stop(/*keeps_programs=*/!has_power_cut || random_.chance(1, 2));
      if (random_.chance(1, 4)) grid_.cut(bad, node.name());
    }
    start(bad, /*copy_from=*/{}, force);
    wait(milliseconds{random_.below(4000)});
    for (auto& node : workers_) node.start();
    wait(seconds{3});
  }

  void start_the_rest() {
    if (random_.chance(1, 2)) grid_.heal_all();
    auto order = replicas_;
    for (std::size_t left = order.size(); left != 0; --left) {
      std::swap(order[left - 1], order[random_.below(left)]);
      if (!grid_.at(order[left - 1]).replica) start(order[left - 1]);
      wait(milliseconds{random_.below(4000)});
    }
    grid_.heal_all();
  }

  [[nodiscard]] std::string other_than(const std::string& machine) const {
    return replicas_[replicas_.front() == machine ? 1 : 0];
  }

  /// The master's disk is gone. The operator promotes a slave, and gives the former master its data.
  void follow_advice(const std::string& victim) {
    const auto successor = other_than(victim);
    log_.line(grid_.now(), successor, "** is promoted");
    grid_.promote(successor, successor);
    require(wait_until(seconds{15}, [&] { return accepts_changes(successor); }), "no slave can be promoted");
    wait(seconds{10});
    if (!grid_.is(victim, phase::active)) start(victim, /*copy_from=*/successor);
  }

  inline static const std::string spare{"spare"};
  const sabotage defect_;
  const int rounds_;
  prng random_;
  trace log_;
  replica_cluster grid_;
  const std::vector<std::string> replicas_;
  std::deque<worker> workers_;
  std::string master_;       ///< when the grid was last healthy
  std::string copied_name_;  ///< of the replica on the spare machine
  program_set acknowledged_;
  std::uint64_t last_program_{0};
  run_outcome outcome_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none", "hides_terms", "node_forgets_grid", "forces_copies", "loss_trusts_slave"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return accident_run{seed, options}.run(); }

}  // namespace muster::sim::accidents
