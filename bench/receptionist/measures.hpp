#pragma once

#include <string_view>
#include <vector>

#include "bench/receptionist/sides.hpp"

namespace muster::bench {

struct receptionist_measurement {
  std::string_view name;
  std::string_view description;
  void (*run)(receptionist_context&);
};

/// All measurements, in the order in which they run.
[[nodiscard]] const std::vector<receptionist_measurement>& all_receptionist_measurements();

// measure_propagation.cpp
void measure_one_change(receptionist_context& env);
void measure_many_changes(receptionist_context& env);
void measure_first_message(receptionist_context& env);
// measure_large_cluster.cpp
void measure_large_cluster(receptionist_context& env);
// measure_guests.cpp
void measure_guests(receptionist_context& env);
// measure_transport.cpp
void measure_remote_messages(receptionist_context& env);
void measure_remote_tls(receptionist_context& env);
void measure_threads(receptionist_context& env);
// measure_actors.cpp
void measure_local_actors(receptionist_context& env);
// measure_workloads.cpp
void measure_workloads(receptionist_context& env);  ///< a part of `measure_local_actors`
// measure_reads.cpp
void measure_reads(receptionist_context& env);
void measure_throughput(receptionist_context& env);
// measure_loss.cpp
void measure_loss(receptionist_context& env);  ///< the loss of a node by `kill -9`
// measure_overhead.cpp
void measure_idle_traffic(receptionist_context& env);
void measure_memory(receptionist_context& env);
void measure_messages(receptionist_context& env);
// measure_routing.cpp
void measure_path_router(receptionist_context& env);
void measure_topic(receptionist_context& env);
// measure_overload.cpp
void measure_overload(receptionist_context& env);

// measure_placement.cpp
void measure_entities(receptionist_context& env);
void measure_singleton(receptionist_context& env);
// measure_turns.cpp
void measure_turns(receptionist_context& env);  ///< a turn is one uninterrupted piece of an actor's work

}  // namespace muster::bench
