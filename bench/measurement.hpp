#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/calls.hpp"
#include "bench/interleaved.hpp"
#include "bench/load.hpp"
#include "bench/registries.hpp"
#include "bench/report.hpp"

namespace muster::bench {

/// A client spreads its calls over this many connections.
inline constexpr int client_connections = 4;
inline constexpr double mebibyte = 1024.0 * 1024.0;

/// The settings of a run, from the command line.
struct run_settings {
  program_paths programs;
  std::vector<product> products{product::stock, product::muster};  // `stock` is IceGrid
  int rounds = 5;                                                  // how often each measurement is repeated (--pairs)
  bool quick = false;  // shorter runs and less data, only to check that everything works
  std::chrono::milliseconds warm_up{250};
  std::chrono::milliseconds length{1000};  // how long a load is measured, after `warm_up`
  std::uint64_t many_objects = 100'000;
  std::uint64_t very_many_objects = 1'000'000;
  /// How long to wait for a change to be answered after the benchmark has killed or paused a slave.
  std::chrono::seconds stalled_call_timeout{65};
};

/// A measurement reads `settings`, keeps its files in `folder`, and appends its results to `rows`.
struct context {
  const run_settings& settings;
  work_directory& folder;
  std::vector<row>& rows;
  const certificate_authority* tls = nullptr;  ///< set only for the measurements with TLS

  [[nodiscard]] timed_load load_with(std::size_t in_flight) const {
    return {in_flight, settings.warm_up, settings.length};
  }
};

struct measurement {
  std::string_view name;
  std::string_view description;
  void (*run)(context&);
  bool needs_large_option = false;  // runs only with --large, or if --only names it
};

/// All measurements, in the order in which they run and are reported.
[[nodiscard]] const std::vector<measurement>& all_measurements();

// measure_locate.cpp
void measure_locate_object(context& env);
void measure_locate_with_tls(context& env);
void measure_locate_adapter(context& env);
void measure_locate_group(context& env);
void measure_latency(context& env);
void measure_locate_running(context& env);
void measure_locate_balanced(context& env);
// measure_local_locator.cpp
void measure_silent_master(context& env);
void measure_local_locate(context& env);
// measure_nodes.cpp
void measure_stalled_node(context& env);
void measure_activation(context& env);
void measure_deployment(context& env);
void measure_idle(context& env);
// measure_changes.cpp
void measure_add_alone(context& env);
void measure_add_with_slaves(context& env);
void measure_add_with_tls(context& env);
void measure_registering_again(context& env);
// measure_size.cpp
void measure_100k_objects(context& env);
void measure_memory_and_disk(context& env);
// measure_large.cpp
void measure_million_objects(context& env);
// measure_faults.cpp
void measure_failover(context& env);
void measure_stalled_slave(context& env);

/// Fills a registry with the objects 0 to `count` - 1.
void fill_objects(const registry& master, std::uint64_t count);
void fill_adapters(const registry& master, std::uint64_t count);

[[nodiscard]] inline std::vector<double>& column(row& line, product contender) {
  return contender == product::stock ? line.stock : line.muster;
}

}  // namespace muster::bench
