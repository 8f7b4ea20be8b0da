// muster-sim runs Muster's protocol logic on a simulated network, disk and clock with random faults. A *world*
// simulates one part of Muster. See sim/README.md.
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "muster/os/processors.hpp"
#include "sim/batch.hpp"
#include "sim/peers/scale.hpp"
#include "sim/worlds.hpp"

namespace {

using muster::sim::world;

struct arguments {
  std::uint64_t seed{0};
  std::uint64_t seeds{10'000};
  std::uint64_t first{1};
  unsigned jobs{static_cast<unsigned>(muster::os::usable_processors())};
  std::size_t failures_max{1};
  bool nightly{false};
  bool is_long{false};
  bool quiet{false};
  std::string world_name{"all"};
  std::string sabotage_name{"none"};
  std::vector<std::size_t> cluster_sizes;
  std::string plot;
};

/// The command that replays one seed.
std::string replay_command(std::uint64_t seed, const world& simulated, const arguments& args) {
  return fmt::format("./dev sim --world {} --seed {}{}{}", simulated.name, seed, args.is_long ? " --long" : "",
                     args.sabotage_name == "none" ? "" : " --sabotage " + args.sabotage_name);
}

bool run_one(const world& simulated, std::size_t defect, const arguments& args) {
  const auto out = simulated.run(args.seed, {defect, args.is_long, args.quiet ? nullptr : stdout});
  fmt::print("{} seed {}: {} events, {} {}, {} s of virtual time, trace {:016x}\n", simulated.name, out.seed,
             out.events, out.work_done, simulated.work_unit,
             std::chrono::duration_cast<std::chrono::seconds>(out.virtual_time).count(), out.trace_hash);
  if (out.violation.empty()) return true;
  fmt::print(stderr, "FAILED {} seed {} {}\n", simulated.name, out.seed, out.violation);
  return false;
}

void print_waivers(const muster::sim::batch_outcome& out) {
  std::uint64_t total = 0;
  for (const auto& [cause, seeds] : out.waivers) total += seeds;
  if (total == 0) return;
  const auto percent = [&](std::uint64_t seeds) {
    return 100 * static_cast<double>(seeds) / static_cast<double>(out.seeds_run);
  };
  fmt::print("  healing without an operator was waived in {} seeds ({:.1f}%):\n", total, percent(total));
  for (const auto& [cause, seeds] : out.waivers) fmt::print("  {:6.1f}%  {}\n", percent(seeds), cause);
}

bool run_many(const world& simulated, std::size_t defect, const arguments& args) {
  const auto out = muster::sim::run_batch(
      {.first = args.first,
       .seeds = args.seeds,
       .jobs = args.jobs,
       .failures_max = args.failures_max,
       .shows_progress = !args.quiet,
       .run = [&](std::uint64_t seed) { return simulated.run(seed, {defect, args.is_long, /*trace=*/nullptr}); }});
  fmt::print("{}: {} seeds, {} events, {} {}, {:.0f} s of virtual time, slowest seed {} with {:.2f} s\n",
             simulated.name, out.seeds_run, out.events, out.work_done, simulated.work_unit, out.virtual_seconds,
             out.slowest_seed, out.cpu_seconds_max);
  fmt::print("  sum of the trace hashes: {:016x}\n", out.trace_hash);
  print_waivers(out);
  for (const auto& failure : out.failures) {
    fmt::print(stderr, "FAILED {} seed {} {}\n  replay it: {}\n", simulated.name, failure.seed, failure.violation,
               replay_command(failure.seed, simulated, args));
  }
  return out.failures.empty();
}

/// `--sabotage` names a deliberate defect to inject. Returns its index in `simulated.sabotages`, or nothing if this
/// world has no defect of that name.
std::optional<std::size_t> find_defect(const world& simulated, const arguments& args) {
  const auto found = std::ranges::find(simulated.sabotages, std::string_view{args.sabotage_name});
  if (found == simulated.sabotages.end()) return std::nullopt;
  return static_cast<std::size_t>(found - simulated.sabotages.begin());
}

bool check_sabotage_name(const std::vector<const world*>& selected, const arguments& args) {
  if (std::ranges::any_of(selected,
                          [&](const world* candidate) { return find_defect(*candidate, args).has_value(); })) {
    return true;
  }
  fmt::print(stderr, "--sabotage takes one of");
  for (const world* candidate : selected) {
    for (const auto name : candidate->sabotages) fmt::print(stderr, " {}", name);
  }
  fmt::print(stderr, ", not \"{}\"\n", args.sabotage_name);
  return false;
}

/// The resources that this process has used so far.
std::string processor_time_and_memory() {
  rusage usage{};
  if (::getrusage(RUSAGE_SELF, &usage) != 0) return "unknown";
  const double kilobytes = static_cast<double>(usage.ru_maxrss) * 1024 / 1000;
  return fmt::format("{} s of processor time, {:.0f} MB of memory at the peak",
                     usage.ru_utime.tv_sec + usage.ru_stime.tv_sec, kilobytes / 1000);
}

bool measure_large_clusters(const arguments& args) {
  std::vector<muster::sim::peers::scale_report> reports;
  bool all_converged = true;
  for (const std::size_t nodes : args.cluster_sizes) {
    reports.push_back(muster::sim::peers::run_scale({.nodes = nodes, .seed = args.first}));
    fmt::print("{}\nSo far: {}.\n\n", markdown_table(reports.back()), processor_time_and_memory());
    std::fflush(stdout);
    for (const auto& phase : reports.back().phases) all_converged = all_converged && phase.has_converged;
  }
  if (args.plot.empty()) return all_converged;
  std::ofstream out{args.plot};
  out << plot_spread(reports);
  if (!out.flush()) {
    fmt::print(stderr, "--plot: the file {} cannot be written\n", args.plot);
    return false;
  }
  return all_converged;
}

}  // namespace

int main(int argc, char** argv) {
  arguments args;
  CLI::App app{
      "Runs Muster's logic on a simulated network, disk and clock with random faults.\n"
      "After every step it checks promises such as these: a registry loses no acknowledged change,\n"
      "a cluster lists exactly the registered actors, and a grid's nodes run the deployed servers.\n"
      "When the faults stop, all replicas or nodes must converge."};
  app.name("muster-sim");
  auto* seed_option = app.add_option("--seed", args.seed, "Run this seed alone and show its trace");
  app.add_option("--seeds", args.seeds, "How many seeds to run")->capture_default_str()->check(CLI::PositiveNumber);
  app.add_option("--first", args.first, "The first seed")->capture_default_str();
  app.add_option("--jobs", args.jobs, "Parallel processes")->capture_default_str()->check(CLI::Range(1U, 256U));
  app.add_option("--failures", args.failures_max, "Stop after this many failures")
      ->capture_default_str()
      ->check(CLI::Range(1, 256));
  std::vector<std::string> world_names{"all"};
  for (const auto& each : muster::sim::worlds()) world_names.emplace_back(each.name);
  app.add_option("--world", args.world_name, "What to simulate; see sim/README.md")
      ->capture_default_str()
      ->transform(CLI::IsMember(world_names))
      ->transform([](const std::string& name) { return name == "both" ? "all" : name; });  // "both" is a hidden alias
  auto* nightly_flag = app.add_flag("--nightly", args.nightly, "A long run: 200,000 seeds, each six times as long");
  nightly_flag->excludes(seed_option);
  app.add_flag("--long", args.is_long, "Make the fault phase of each seed six times as long");
  app.add_flag("--quiet", args.quiet, "No trace and no progress");
  app.add_option("--sabotage", args.sabotage_name, "Inject this defect to test the checker (sim/README.md)");
  auto* scale_option =
      app.add_option("--scale", args.cluster_sizes,
                     "Instead of running seeds, measure the spread and cost of changes in clusters of these sizes")
          ->check(CLI::Range(20, 20'000))
          ->excludes(seed_option);
  app.add_option("--plot", args.plot, "Write a picture of the scale run (SVG) to this file")->needs(scale_option);
  CLI11_PARSE(app, argc, argv);

  if (!args.cluster_sizes.empty()) return measure_large_clusters(args) ? 0 : 1;
  std::vector<const world*> selected;
  for (const world& simulated : muster::sim::worlds()) {
    if (args.world_name == "all" || args.world_name == simulated.name) selected.push_back(&simulated);
  }
  if (!check_sabotage_name(selected, args)) return 1;
  if (args.nightly) {
    args.is_long = true;
    if (app.get_option("--seeds")->count() == 0) args.seeds = 200'000;
  }
  bool passed = true;
  for (const world* simulated : selected) {
    const auto defect = find_defect(*simulated, args);
    if (!defect) continue;
    passed = (seed_option->count() != 0 ? run_one(*simulated, *defect, args) : run_many(*simulated, *defect, args)) &&
             passed;
  }
  return passed ? 0 : 1;
}
