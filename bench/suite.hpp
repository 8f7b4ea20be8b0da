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
  std::string program;        ///< the benchmark's name in error messages
  std::string command;        ///< the full command line
  std::string file_prefix{};  ///< the results go to build/bench/<file_prefix>TIME.json unless `json` is set
  std::filesystem::path json{};
  int rounds{0};
  side_names names{};
  std::vector<task> tasks{};
};

/// Runs the measurements in order, then prints and writes all rows. A failure is reported and does not stop the rest.
/// Returns the program's exit status.
[[nodiscard]] int measure(const suite& plan, const std::vector<row>& rows);

}  // namespace muster::bench
