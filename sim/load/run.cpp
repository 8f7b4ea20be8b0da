#include "sim/load/run.hpp"

#include <array>
#include <optional>

#include "sim/faults.hpp"
#include "sim/load/bank.hpp"
#include "sim/programs/fleet.hpp"

namespace muster::sim::load {
namespace {

using namespace std::chrono_literals;
using programs::process;

constexpr duration tick = 10ms;
constexpr duration wave_interval = 800ms;
constexpr std::uint64_t user_count = 6;

struct peak {
  target to;
  int requests_per_tick;  ///< two to four times what `to` can answer
};
constexpr std::array peaks{peak{target::service, 5},      peak{target::local_service, 5}, peak{target::random_path, 5},
                           peak{target::hashed_group, 1}, peak{target::hashed_path, 2},   peak{target::ledger, 2},
                           peak{target::deposit, 20},     peak{target::transfer, 6}};

/// Plays the callers and the operator.
class director {
 public:
  director(programs::run_state& run, sabotage defect)
      : run_{run}, checker_{run}, bank_{run, checker_, defect}, fleet_{run, bank_} {}

  void run_episodes(std::size_t episodes) {
    begin_fault();
    await_stable_members();
    be_calm();
    for (std::size_t i = 0; i < episodes; ++i) {
      checker_.set_calm_since(instant_never);
      const std::uint64_t kind = run_.random.below(4);
      const peak& chosen = peaks.at(run_.random.below(peaks.size()));
      if (kind != 0) peak_ = chosen;
      kind < 2 ? replace_node() : run_for(2s + fault_length(run_.random, 2s));
      peak_.reset();
      // The transfers that were accepted pass two queues in a row: that of the blocking threads, and the ledger's.
      if (kind != 0 && chosen.to == target::transfer) run_for(bank::timeout);
      be_calm();
    }
    wait(2 * bank::timeout);
    move_backlogs();
    checker_.check_at_end();
    for (const auto& host : fleet_.current()) checker_.check_metrics_at_end(*host);
  }

  [[nodiscard]] bool has_mutual_transfers() const noexcept { return bank_.has_mutual_transfers(); }

 private:
  void be_calm() {
    checker_.set_calm_since(run_.clock.now() + bank::timeout);
    run_for(bank::timeout + 3 * wave_interval);
  }

  void replace_node() {
    run_for(fault_length(run_.random, 2s));
    checker_.set_members_stable_since(instant_never);
    const bool is_killed = run_.random.chance(1, 4);
    if (is_killed) {
      begin_fault();
      fleet_.kill(random_process());
    } else {
      fleet_.stop(random_process());
    }
    run_for(fault_length(run_.random, 2s));
    fleet_.repair();
    run_for(fault_length(run_.random, 1s));
    peak_.reset();
    await_stable_members();
    // An account whose ask has died with the node is busy until that ask times out.
    if (is_killed) run_for(bank::step_timeout);
  }

  /// One node leaves and another joins, while the others keep sending to actors that are far behind.
  void move_backlogs() {
    backlog& receipts = bank_.receipts();
    process& leaving = random_process();
    const auto send = [&](int count) {
      for (const auto& sender : fleet_.current()) {
        if (&*sender != &leaving) receipts.send(*sender, count);
      }
    };
    send(150);
    wait(fault_length(run_.random, 2s));
    fleet_.stop(leaving);
    const std::uint64_t joins_at = run_.random.below(20);
    for (std::uint64_t step = 0; step < 40; ++step) {
      wait(fault_length(run_.random, 500ms));
      send(1);
      if (step >= joins_at) fleet_.repair();
    }
    for (int second = 0; second < 300 && !receipts.is_done(); ++second) {
      fleet_.repair();
      wait(1s);
    }
    if (!receipts.is_done()) run_.report_violation("messages of a backlog are lost");
  }

  void begin_fault() { run_.faults.emplace_back(run_.clock.now(), instant_never); }

  /// Starts a node in the place of one that has ended, and waits until all moves are over.
  void await_stable_members() {
    const instant deadline = run_.clock.now() + 60s;
    for (instant healthy_since = run_.clock.now(); run_.violation.empty() && run_.clock.now() < healthy_since + 2s;) {
      fleet_.repair();
      run_for(100ms);
      if (!fleet_.is_healthy() || !fleet_.has_removed_all_others()) healthy_since = run_.clock.now();
      if (healthy_since > deadline) run_.report_violation("the cluster has not recovered");
    }
    run_.faults.back().second = std::min(run_.faults.back().second, run_.clock.now());
    checker_.set_members_stable_since(run_.clock.now());
  }

  void run_for(duration length) {
    for (duration elapsed{0}; elapsed < length && run_.violation.empty(); elapsed += tick) {
      if (run_.clock.now() >= next_wave_) send_wave();
      if (run_.random.chance(1, 10)) ask(random_process(), target::transfer, 1);
      if (peak_) ask(random_process(), peak_->to, peak_->requests_per_tick, /*user=*/0);
      wait(tick);
    }
  }

  /// Some of its requests wait for nearly half of their timeout.
  void send_wave() {
    next_wave_ = run_.clock.now() + wave_interval;
    const process& from = random_process();
    ask(from, target::service, 14 * static_cast<int>(run_.node_count));
    for (const target to : {target::local_service, target::random_path, target::hashed_group, target::hashed_path}) {
      ask(from, to, 2, run_.random.below(user_count));
    }
    ask(from, target::ledger, 15);
    ask(from, target::deposit, 20);
    ask(from, target::quote, 8);
    ask(from, target::bad_quote, 1);
  }

  void ask(const process& from, target to, int count, std::uint64_t user = 0) {
    for (int i = 0; i < count && from.state == process::lifecycle::running; ++i) bank_.ask(from, to, user);
  }

  void wait(duration length) {
    const instant end = run_.clock.now() + length;
    while (run_.violation.empty() && run_.clock.run_one_until(end)) {
    }
  }

  [[nodiscard]] process& random_process() { return *fleet_.current()[run_.random.below(fleet_.current().size())]; }

  programs::run_state& run_;
  checker checker_;
  bank bank_;
  programs::fleet fleet_;
  std::optional<peak> peak_;
  instant next_wave_{};
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none", "hands_over_at_once", "calls_all_safe", "hashes_at_random", "never_sheds"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) {
  programs::run_state state{.random = prng{seed}, .log = trace{options.trace}};
  state.node_count = 3 + state.random.below(2);
  state.keeps_majority = state.random.chance(1, 2);
  state.rejoins = true;
  director operations{state, static_cast<sabotage>(options.defect)};
  operations.run_episodes(options.is_long ? 18 : 3);

  run_outcome out;
  out.seed = seed;
  out.scenario =
      fmt::format("{} nodes, {} keep_majority{}", state.node_count, state.keeps_majority ? "with" : "without",
                  operations.has_mutual_transfers() ? ", with mutual transfers" : "");
  out.work_done = state.work_done;
  finish_outcome(out, state.violation, state.clock, state.log);
  return out;
}

}  // namespace muster::sim::load
