#include <algorithm>

#include "sim/whole_grid/circumstances.hpp"
#include "sim/whole_grid/run.hpp"
#include "sim/whole_grid/status_oracle.hpp"

namespace muster::sim::whole_grid {
namespace {

/// The time that docs/reference/grid-guarantees.md states.
constexpr duration trusted_clean_time = seconds{30};
constexpr duration settling_time_max = seconds{120};

/// The phases of a run: a healthy grid is deployed to and restarted, then its circumstances change, and then the oracle
/// tests a clean status.
class status_run final : private machine::observer {
 public:
  status_run(std::uint64_t seed, const seed_options& options) : run_{seed, options} {
    run_.probes_ports = run_.defect != sabotage::probes_no_ports;
    outcome_.seed = seed;
    grid_.joins_all_servers = run_.random.chance(1, 2);
    outcome_.scenario =
        fmt::format("{} {} at first, {} arbiter, --join names {}", first_servers_,
                    run_.is_plain ? "plain registries" : "server agents", run_.has_arbiter ? "an" : "no",
                    grid_.joins_all_servers ? "those" : "the first server");
    machine::observer& watcher = *this;
    for (node_index index = 0; index < machine_names.size(); ++index) {
      grid_.all.push_back(
          &grid_.machines.emplace_back(run_, grid_.net, grid_.arbiter, index, locator_of(index), watcher));
    }
  }

  run_outcome run() {
    for (auto* one : grid_.agents()) {
      if (one->index() < first_servers_ || one->index() >= server_count) one->boot();
    }
    admin_.start();
    watch();
    await_clean(seconds{10}, [this] { oracle_.check_grid([this] { restart_from(0); }); });
    while (run_.step()) {
    }
    finish_outcome(outcome_, run_.violation, run_.clock, run_.log);
    return outcome_;
  }

 private:
  enum class phase : std::uint8_t { starting, healthy, changed, testing };

  void on_started(const machine&, const std::string&, version) override {}
  void on_signalled(const machine&, const std::string&, version) override {}
  void on_published(machine&) override {}

  [[nodiscard]] std::vector<node_index> locator_of(node_index machine) const {
    if (machine == 0 && !run_.has_same_lines) return {0};
    const bool names_all = grid_.joins_all_servers || (run_.has_same_lines && machine < first_servers_);
    std::vector<node_index> out;
    for (node_index server = 0; server < server_count; ++server) {
      if (server == 0 || server == machine || (names_all && server < first_servers_)) out.push_back(server);
    }
    return out;
  }

  void watch() {
    if (phase_ == phase::starting && admin_.find_master() != nullptr) phase_ = phase::healthy;
    if (phase_ == phase::starting && run_.has_same_lines && !run_.has_arbiter) admin_.bootstrap(grid_.machines[0]);
    if (phase_ == phase::changed) circumstances_.forget_retired();
    if (admin_.is_busy()) oracle_.restart_count();
    oracle_.read_status(/*is_healthy=*/phase_ == phase::healthy);
    run_.clock.after(seconds{1}, [this] { watch(); });
  }

  void await_clean(duration time, const std::function<void()>& next) {
    oracle_.restart_count();
    poll(time, next, run_.now() + settling_time_max);
  }

  void poll(duration time, const std::function<void()>& next, instant deadline) {
    if (!admin_.is_busy() && oracle_.clean_time() >= time) return next();
    if (run_.now() < deadline) return run_.clock.after(seconds{1}, [=, this] { poll(time, next, deadline); });
    switch (circumstances_.worst_harm()) {
      case circumstances::harm::none: return run_.report_violation("a false alert lasts: {}", oracle_.last_problem());
      case circumstances::harm::firewall:
        // The problems must end with their cause.
        circumstances_.open_firewalls();
        return await_clean(time, next);
      case circumstances::harm::settings:
        outcome_.waiver = "the status shows a problem after a change of settings";
        run_.is_over = true;
    }
  }

  void restart_from(node_index index) {
    if (index == agent_count) return await_clean(seconds{20}, [this] { change(/*count=*/run_.random.below(5)); });
    if (!grid_.machines[index].has_power() || run_.random.chance(1, 3)) return restart_from(index + 1);
    admin_.restart(grid_.machines[index]);
    await_clean(seconds{2}, [this, index] { restart_from(index + 1); });
  }

  void change(std::uint64_t count) {
    phase_ = phase::changed;
    if (count == 0) return await_clean(trusted_clean_time, [this] { test(); });
    const bool is_ready = !admin_.is_busy();
    if (is_ready) circumstances_.change();
    const auto pause = count == 1 && is_ready ? duration{} : run_.up_to(seconds{10});
    run_.clock.after(pause, [this, left = is_ready ? count - 1 : count] { change(left); });
  }

  void test() {
    phase_ = phase::testing;
    ++outcome_.work_done;
    oracle_.check_grid([this] { oracle_.check_loss([this] { run_.is_over = true; }); });
  }

  run_state run_;
  const node_index first_servers_{1 + run_.random.below(server_count)};
  run_outcome outcome_;
  site grid_{run_};
  ledger ledger_;
  administrator admin_{grid_, ledger_};
  circumstances circumstances_{grid_, admin_};
  status_oracle oracle_{grid_, admin_};
  phase phase_{phase::starting};
};

}  // namespace

run_outcome run_status_seed(std::uint64_t seed, const seed_options& options) { return status_run{seed, options}.run(); }

}  // namespace muster::sim::whole_grid
