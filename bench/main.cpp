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

bool is_wanted(const measurement& entry, const command_line& line) {
  const auto named = std::find(line.only.begin(), line.only.end(), entry.name) != line.only.end();
  if (!line.only.empty()) return named;
  return !entry.only_if_large || line.large;
}

// Reports a missing program before any measurement starts.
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

int measure(const command_line& line, const std::string& command) {
  if (!programs_exist(line.run)) return 1;
  work_directory folder{line.directory};
  std::vector<row> rows;
  context env{line.run, folder, rows};
  suite all{.program = "muster-bench", .command = command, .json = line.json, .pairs = line.run.pairs};
  for (const auto& entry : all_measurements()) {
    if (is_wanted(entry, line)) {
      all.tasks.push_back({entry.name, entry.description, [&env, &entry] { entry.run(env); }});
    }
  }
  return measure(all, rows);
}

int run(int argc, char** argv) {
  command_line line;
  if (const auto code = read_command_line(argc, argv, line)) return *code;
  if (line.constant_servant) return serve_constant(*line.constant_servant);
  if (line.list_only) {
    for (const auto& entry : all_measurements()) {
      fmt::print("{:16}{}{}\n", entry.name, entry.description, entry.only_if_large ? " (with --large)" : "");
    }
    return 0;
  }
  std::string command = "muster-bench";
  for (int n = 1; n < argc; ++n) command += fmt::format(" {}", argv[n]);
  return measure(line, command);
}

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  try {
    return muster::bench::run(argc, argv);
  } catch (const std::exception& why) {
    fmt::print(stderr, "muster-bench: {}\n", why.what());
    return 1;
  }
}
