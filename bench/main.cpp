#include <algorithm>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "bench/command_line.hpp"
#include "bench/constant_servant.hpp"
#include "bench/measurement.hpp"
#include "bench/suite.hpp"

namespace muster::bench {
namespace {

bool is_selected(const measurement& entry, const command_line& args) {
  const auto is_named =
      std::find(args.selected_names.begin(), args.selected_names.end(), entry.name) != args.selected_names.end();
  if (!args.selected_names.empty()) return is_named;
  return !entry.needs_large_option || args.large;
}

// Prints an error and returns false if a registry program is missing. A name without a slash is not checked, because it
// is looked up in PATH later.
bool programs_exist(const run_settings& settings) {
  for (const auto contender : settings.products) {
    const auto& program = contender == product::stock ? settings.programs.stock : settings.programs.muster;
    if (program.find('/') == std::string::npos || std::filesystem::exists(program)) continue;
    fmt::print(stderr, "muster-bench: there is no program {}; build it, or name it with --{}\n", program,
               to_text(contender));
    return false;
  }
  return true;
}

int measure_selected(const command_line& args, const std::string& command) {
  if (!programs_exist(args.run)) return 1;
  work_directory folder{args.directory};
  std::vector<row> rows;
  context env{args.run, folder, rows};
  suite plan{.program = "muster-bench", .command = command, .json = args.json, .rounds = args.run.rounds};
  for (const auto& entry : all_measurements()) {
    if (is_selected(entry, args)) {
      plan.tasks.push_back({entry.name, entry.description, [&env, &entry] { entry.run(env); }});
    }
  }
  return measure(plan, rows);
}

int run(int argc, char** argv) {
  command_line args;
  if (const auto code = read_command_line(argc, argv, args)) return *code;
  // To get a baseline for locate requests, the benchmark starts a copy of itself with --constant-servant. That copy
  // answers every request with the same proxy.
  if (args.constant_servant_port) return serve_constant(*args.constant_servant_port);
  if (args.list_only) {
    for (const auto& entry : all_measurements()) {
      fmt::print("{:16}{}{}\n", entry.name, entry.description, entry.needs_large_option ? " (with --large)" : "");
    }
    return 0;
  }
  std::string command = "muster-bench";
  for (int n = 1; n < argc; ++n) command += fmt::format(" {}", argv[n]);
  return measure_selected(args, command);
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  try {
    return muster::bench::run(argc, argv);
  } catch (const std::exception& error) {
    fmt::print(stderr, "muster-bench: {}\n", error.what());
    return 1;
  }
}
