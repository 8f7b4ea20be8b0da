// bin/bench-workloads-locks runs the workloads with Muster, and counts the acquisitions of mutexes. It is a separate
// program, so that the counting cannot slow down a timed run or hide a mutex from ThreadSanitizer.
#include "bench/workloads/lock_counter.hpp"
#include "bench/workloads/muster_workloads.hpp"

int main(int argc, char** argv) {
  using namespace muster::bench::workloads;
  return run_program(argc, argv, muster_library(), lock_counter());
}
