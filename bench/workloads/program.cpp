#include "bench/workloads/program.hpp"

#include <cstdio>
#include <exception>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

namespace muster::bench::workloads {
namespace {

number round_up(number size, number step) { return (size + step - 1) / step * step; }

std::vector<std::string> workload_choices() {
  std::vector<std::string> names{"all"};
  for (const workload& entry : all_workloads()) names.emplace_back(entry.name);
  return names;
}

}  // namespace

int run_program(int argc, char** argv, const library& actors, probe counter) {
  std::string chosen;
  bool is_small = false;
  run_options options{.threads = 2, .setting = actors.settings.front()};
  CLI::App app{fmt::format("Runs a workload with {}, checks its result, and prints a line of JSON.", actors.name)};
  app.add_option("workload", chosen, "See bench/workloads/README.md")
      ->required()
      ->check(CLI::IsMember(workload_choices()));
  app.add_option("--threads", options.threads, "The threads that run actors")
      ->check(CLI::Range(1, 1024))
      ->capture_default_str();
  app.add_option("--setting", options.setting, "How the library is used")
      ->check(CLI::IsMember(actors.settings))
      ->capture_default_str();
  auto* size_option = app.add_option("--size", options.size, "The size, which is rounded up to give equal shares")
                          ->check(CLI::Range(1, 1'000'000'000));
  app.add_flag("--small", is_small, "Use the small size of the tests")->excludes(size_option);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  }

  for (const workload& entry : all_workloads()) {
    if (chosen != "all" && chosen != entry.name) continue;
    const number default_size = is_small ? entry.small_size : entry.full_size;
    const number size = round_up(options.size != 0 ? options.size : default_size, entry.size_step);
    run current{entry, {size, options.threads, options.setting}, counter};
    try {
      actors.execute(current);
    } catch (const std::exception& error) {
      current.fail(error.what());
    }
    fmt::print("{}\n", current.as_json());
    std::fflush(stdout);  // a later failure exits without flushing
  }
  return 0;
}

}  // namespace muster::bench::workloads
