#include "sim/whole_grid/run.hpp"

#include "sim/whole_grid/checker.hpp"
#include "sim/whole_grid/fault_injector.hpp"
#include "sim/whole_grid/releases.hpp"
#include "sim/whole_grid/remedies.hpp"
#include "sim/whole_grid/rollout_drill.hpp"
#include "sim/whole_grid/theft.hpp"
#include "sim/whole_grid/workload.hpp"

namespace muster::sim::whole_grid {
namespace {

constexpr duration fault_time = seconds{120};
constexpr duration healing_time_max = seconds{600};

/// The phases of a run. Each is an event, because a blocked replica may be running the simulation; see `strand`.
class grid_run {
 public:
  grid_run(std::uint64_t seed, const seed_options& options)
      : run_{seed, options}, fault_time_{options.is_long ? 6 * fault_time : fault_time} {
    outcome_.seed = seed;
    grid_.joins_all_servers = run_.has_same_lines || run_.random.chance(1, 2);
    outcome_.scenario =
        fmt::format("{}, {} arbiter, --join names {}", run_.is_plain ? "plain registries" : "agents",
                    run_.has_arbiter ? "an" : "no", grid_.joins_all_servers ? "all servers" : "the first server");
    if (run_.has_same_lines) outcome_.scenario += ", the same command line";
    if (run_.is_ordinary) outcome_.scenario += ", only ordinary faults";
    for (node_index index = 0; index < machine_names.size(); ++index) {
      grid_.all.push_back(
          &grid_.machines.emplace_back(run_, grid_.net, grid_.arbiter, index, locator_of(index), checker_));
    }
  }

  run_outcome run() {
    for (auto* one : grid_.agents()) one->boot();
    checker_.start();
    admin_.start();
    if (run_.has_same_lines && !run_.has_arbiter) {
      // Two operators have the same idea.
      const auto time = seconds{2} + run_.up_to(seconds{10});
      for (const auto delay : {time, time + run_.up_to(milliseconds{10})}) {
        run_.clock.after(delay, [this] { admin_.bootstrap(grid_.any_server()); });
      }
    }
    const auto deploy = [this] { deploy_first(/*count=*/6); };
    await_health([=, this] { run_.has_releases ? drill_.start([=, this] { await_health(deploy); }) : deploy(); });
    while (run_.step()) {
    }
    outcome_.work_done = admin_.changes_acknowledged();
    outcome_.events_of_kind = checker_.problems_seen();
    outcome_.waiver = remedies_.decision();
    finish_outcome(outcome_, run_.violation, run_.clock, run_.log);
    return outcome_;
  }

 private:
  [[nodiscard]] std::vector<node_index> locator_of(node_index machine) {
    if (machine == 0 && !run_.has_same_lines) return {0};
    std::vector<node_index> out{0};
    if (grid_.joins_all_servers) out = {0, 1, 2};
    if (!grid_.joins_all_servers && machine < server_count) out.push_back(machine);
    // The worst case: an agent's configuration also leads to the copy.
    if (machine >= server_count && run_.random.chance(1, 3)) out.push_back(spare);
    return out;
  }

  void await_health(std::function<void()> next) { await_health(std::move(next), run_.now() + healing_time_max); }

  void await_health(std::function<void()> next, instant deadline) {
    run_.clock.after(seconds{1}, [this, next = std::move(next), deadline] {
      auto illness = admin_.is_busy() ? "the administrator is busy" : checker_.find_illness();
      if (illness.empty()) illness = theft_.find_illness();
      if (illness.empty()) illness = releases_.find_illness();
      if (illness.empty()) return next();
      if (run_.now() >= deadline) return run_.report_violation("the grid does not heal: {}", illness);
      await_health(next, deadline);
    });
  }

  void deploy_first(int count) {
    if (count == 3) {
      admin_.back_up(*admin_.find_master());
      for (auto* server : grid_.servers()) server->snapshot = server->disk.database;
    }
    if (count == 0) return run_.clock.after(seconds{10}, [this] { begin_faults(); });
    workload_.change_application();
    run_.clock.after(milliseconds{500}, [this, count] { deploy_first(count - 1); });
  }

  void begin_faults() {
    const auto end = run_.now() + fault_time_;
    workload_.start(end);
    faults_.start(end);
    theft_.start(end);
    releases_.start(end);
    run_.clock.at(end, [this] {
      remedies_.start();
      await_health([this] { deploy_last(); });
    });
  }

  void deploy_last() {
    ledger::copies wanted;
    for (const auto* one : grid_.agents()) {
      if (!one->is_retired) wanted[one->index()] = ++ledger_.last_version;
    }
    auto& master = *admin_.find_master();
    admin_.deploy(master, "last", wanted);
    const auto finish = [this, &master] {
      const auto state = master.state();
      if (!state || state->view.state.find_application("last") == nullptr) {
        run_.report_violation("the healed grid takes no deployment");
      }
      run_.is_over = true;
    };
    // A master that has just started holds changes back until silent replicas have had their time to answer.
    run_.clock.after(seconds{2}, [this, finish] { await_health(finish); });
  }

  run_state run_;
  const duration fault_time_;
  run_outcome outcome_;
  site grid_{run_};
  ledger ledger_;
  checker checker_{grid_, ledger_};
  administrator admin_{grid_, ledger_};
  workload workload_{grid_, ledger_, admin_};
  fault_injector faults_{grid_, ledger_, admin_};
  theft theft_{grid_, admin_};
  releases releases_{grid_, ledger_, admin_};
  rollout_drill drill_{grid_, ledger_, admin_};
  remedies remedies_{grid_, ledger_, admin_};
};

}  // namespace

std::vector<std::string_view> sabotage_names() {
  return {"none",
          "hides_terms",
          "hides_missing_changes",
          "node_forgets_grid",
          "node_loses_plans",
          "forces_copies",
          "ignores_disks",
          "stops_on_failure",
          "loses_revocations",
          "writes_back_blindly",
          "forgets_rollouts",
          "updates_at_once",
          "forgets_named_ports",
          "forces_drains",
          "accepts_outages",
          "probes_no_ports",
          "hides_unreached",
          "hides_settings",
          "invents_settings"};
}

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return grid_run{seed, options}.run(); }

}  // namespace muster::sim::whole_grid
