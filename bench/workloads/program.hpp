#pragma once

#include <string>
#include <vector>

#include "bench/workloads/run.hpp"

namespace muster::bench::workloads {

/// An actor library for which the workloads are written.
struct library {
  std::string name;
  std::vector<std::string> settings;  ///< the values of `--setting`, of which the first is the default
  /// Creates an actor system and the workload's actors, calls `run::measure`, and shuts the system down.
  void (*execute)(run&);
};

/// The `main` function of each library's program. Runs the workloads that the command line names, and prints a line of
/// JSON for each one after its shutdown. Returns the exit code, which is 2 for an invalid command line.
[[nodiscard]] int run_program(int argc, char** argv, const library& actors, probe counter = {});

}  // namespace muster::bench::workloads
