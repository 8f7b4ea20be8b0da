#include "bench/suite.hpp"

#include <chrono>
#include <cstdio>
#include <exception>
#include <fstream>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "bench/interleaved.hpp"

namespace muster::bench {
namespace {

std::filesystem::path default_json_path(const std::string& file_prefix) {
  const auto now = std::chrono::system_clock::to_time_t(std::chrono::system_clock::now());
  const std::filesystem::path folder = std::filesystem::is_directory("build/bench") ? "build/bench" : ".";
  return folder / fmt::format("{}{:%Y%m%d-%H%M%S}.json", file_prefix, fmt::gmtime(now));
}

}  // namespace

int measure(const suite& plan, const std::vector<row>& rows) {
  bool has_failed = false;
  for (const auto& entry : plan.tasks) {
    print_progress(fmt::format("== {}: {}", entry.name, entry.description));
    const auto start_time = std::chrono::steady_clock::now();
    const auto rows_before = rows.size();
    try {
      entry.run();
    } catch (const std::exception& error) {
      // Continue, because the other measurements are still useful.
      fmt::print(stderr, "{}: {} failed: {}\n", plan.program, entry.name, error.what());
      has_failed = true;
    }
    for (auto n = rows_before; n < rows.size(); ++n) print_progress("  " + as_line(rows[n], plan.names));
    print_progress(fmt::format("  {:.0f} s",
                               std::chrono::duration<double>{std::chrono::steady_clock::now() - start_time}.count()));
  }
  fmt::print("{}", as_table(rows, plan.names));
  std::fflush(stdout);  // the table must precede the messages below if stdout and stderr go to one file
  const auto path = plan.json.empty() ? default_json_path(plan.file_prefix) : plan.json;
  std::ofstream file{path};
  file << as_json(rows, plan.command, plan.rounds, plan.names);
  if (!file.flush()) {
    fmt::print(stderr, "{}: cannot write {}\n", plan.program, path.string());
    return 1;
  }
  print_progress(fmt::format("All figures: {}", path.string()));
  return has_failed ? 1 : 0;
}

}  // namespace muster::bench
