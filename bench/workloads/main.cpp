// bin/bench-workloads runs the workloads with Muster. See README.md.
#include "bench/workloads/muster_workloads.hpp"

int main(int argc, char** argv) {
  using namespace muster::bench::workloads;
  return run_program(argc, argv, muster_library());
}
