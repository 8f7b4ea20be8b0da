#include "sim/restarts/run.hpp"

#include <algorithm>
#include <optional>

#include "sim/restarts/programs.hpp"

namespace muster::sim::restarts {
namespace {

using namespace std::chrono_literals;

class restarts_run {
 public:
  restarts_run(std::uint64_t seed, const seed_options& options)
      : defect_{static_cast<sabotage>(options.defect)},
        episodes_{options.is_long ? 18 : 3},
        random_{seed},
        seen_{.log = trace{options.trace}} {
    for (std::uint64_t left = 1 + random_.below(3); left > 0; --left) seeds_.push_back(fmt::format("seed{}", left));
    muster::testing::simulation_options settings{.seed = seed};
    settings.nodes.may_be_seed = defect_ != sabotage::seeds_do_not_wait;
    settings.nodes.membership.keep_majority = keeps_majority_;
    nodes_.emplace(seeds_, [](simulated_node&) {}, settings);
    nodes_->advance(3s);
    for (const std::string& name : seeds_) start_server((*nodes_)[name], {}, seen_);
    for (const std::string& name : workers_) {
      nodes_->add(name);
      start_server((*nodes_)[name], {}, seen_);
    }
    outcome_.seed = seed;
    outcome_.scenario = fmt::format("{} seeds, keep-majority {}", seeds_.size(), keeps_majority_);
  }

  run_outcome run() {
    for (int episode = 0; episode < episodes_ && seen_.violation.empty(); ++episode) {
      nodes_->advance(15s);
      std::vector<std::string> restarted = seeds_;
      std::erase_if(restarted, [&](const std::string&) { return random_.chance(1, 3); });
      // A killed host loses its backlog, and killed members may take the majority with them.
      const bool kills = !keeps_majority_ && random_.chance(1, 3);
      const auto jobs = kills ? job_plans{} : start_jobs();
      nodes_->advance(up_to(1s));
      restart(restarted, kills);
      for (const auto& [name, plan] : jobs) check_job((*nodes_)[name], plan);
    }
    outcome_.violation = seen_.violation;
    outcome_.virtual_time = now().time_since_epoch();
    outcome_.trace_hash = seen_.log.hash();
    outcome_.events = seen_.log.lines();
    return outcome_;
  }

 private:
  using job_plans = std::map<std::string, job_plan>;

  [[nodiscard]] instant now() { return (*nodes_)[seeds_.front()].system.now(); }
  [[nodiscard]] duration up_to(duration longest) {
    return duration{static_cast<duration::rep>(random_.below(static_cast<std::uint64_t>(longest.count())))};
  }

  job_plans start_jobs() {
    job_plans jobs;
    for (const bool is_guest : {true, true, false}) {
      const std::string name = fmt::format("{}{}", is_guest ? "guest" : "member", ++job_count_);
      const job_plan& plan = jobs[name] = {.to = static_cast<job_plan::target>(random_.below(3)),
                                           .row_count = 2 + random_.below(10'000),
                                           .handling_time = up_to(random_.chance(1, 2) ? 10ms : 1ms),
                                           .row_bytes = random_.chance(1, 4) ? 2000U : 0U,
                                           .skips_a_row = defect_ == sabotage::skips_a_row};
      seen_.log.line(now(), name, "sends {} rows to target {}", plan.row_count, static_cast<int>(plan.to));
      is_guest ? nodes_->add_guest(name) : nodes_->add(name);
      start_job((*nodes_)[name], plan);
    }
    return jobs;
  }

  void restart(const std::vector<std::string>& names, bool kills) {
    for (const std::string& name : names) {
      simulated_node& node = (*nodes_)[name];
      seen_.log.line(now(), name, "{}", kills ? "is killed" : "stops");
      kills ? nodes_->kill(name) : node.system.begin_shutdown();
      std::erase_if(seen_.instances, [&](const auto& entry) { return kills && entry.second == &node; });
      nodes_->advance(up_to(20ms));
    }
    for (const std::string& name : names) {
      if (!kills) await_stop((*nodes_)[name], 10s);
    }
    nodes_->advance(up_to(500ms));
    for (const std::string& name : names) {
      seen_.log.line(now(), name, "starts");
      nodes_->restart(name);
      start_server((*nodes_)[name], workers_, seen_);
      nodes_->advance(up_to(100ms));
    }
    nodes_->advance(5s);
    for (const std::string& name : names) {
      for (const std::string& worker : workers_) {
        if (seen_.greetings.contains({(*nodes_)[name].cluster->self().incarnation.value(), worker})) continue;
        seen_.report(fmt::format("{} has missed the first publication of {}", worker, name));
      }
    }
  }

  void await_stop(const simulated_node& node, duration timeout) {
    if (!nodes_->run_until([&] { return node.system.has_stopped(); }, timeout)) {
      seen_.report(node.name + " does not stop");
    }
  }

  void check_job(simulated_node& job, const job_plan& plan) {
    await_stop(job, 6min);
    const auto& progress = seen_.jobs[job.name];
    (void)nodes_->run_until([&] { return progress.handled >= plan.row_count; }, 6min);
    outcome_.work_done += progress.handled;
    const std::uint64_t dead_letters = job.system.dead_letters().count();
    if (progress.handled == plan.row_count && progress.is_in_order && dead_letters == 0) return;
    seen_.report(fmt::format("{} has delivered {} of {} rows, {}, with {} dead letters", job.name, progress.handled,
                             plan.row_count, progress.is_in_order ? "in order" : "out of order", dead_letters));
  }

  const sabotage defect_;
  const int episodes_;
  prng random_;
  const bool keeps_majority_{random_.chance(1, 2)};
  const std::set<std::string> workers_{"worker1", "worker2"};  // the servers that stay
  std::vector<std::string> seeds_;
  std::size_t job_count_{0};
  observations seen_;
  run_outcome outcome_;
  std::optional<muster::testing::simulated_cluster> nodes_;
};

}  // namespace

std::vector<std::string_view> sabotage_names() { return {"none", "seeds_do_not_wait", "skips_a_row"}; }

run_outcome run_seed(std::uint64_t seed, const seed_options& options) { return restarts_run{seed, options}.run(); }

}  // namespace muster::sim::restarts
