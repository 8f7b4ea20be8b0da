#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/report.hpp"

namespace muster::bench {

/// A measurement that is ready to run. `run` appends its results to the vector `rows` that is passed to `measure`.
struct task {
  std::string_view name;
  std::string_view description;
  std::function<void()> run;
};

/// The measurements of one run.
struct suite {
  std::string program;           ///< the benchmark's name in error messages
  std::string command;           ///< the full command line
  std::string file_prefix{};     ///< the default result file is build/bench/<file_prefix>TIME.json
  std::filesystem::path json{};  ///< the result file; empty for the default
  int rounds{0};
  baseline_names names{};  ///< the headings of the columns that Muster is compared with
  std::vector<task> tasks{};
};

/// Runs the tasks in order, then prints `rows` as a table and saves them as JSON. If a task throws, the error is
/// printed and the other tasks still run. Returns the program's exit status.
[[nodiscard]] int measure(const suite& plan, const std::vector<row>& rows);

}  // namespace muster::bench
