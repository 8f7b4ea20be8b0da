#include "bench/measurement.hpp"

#include <utility>

#include <fmt/format.h>

namespace muster::bench {

namespace {

// With this many calls in flight, the master commits large batches, and the client's queues still stay short.
constexpr std::size_t fill_in_flight = 256;

// Runs a measurement with a new CA, and marks its rows.
template <void (*Measure)(context&)>
void with_tls(context& env) {
  const certificate_authority authority{env.folder.make("tls")};
  std::vector<row> rows;
  context tls_env{env.settings, env.folder, rows, &authority};
  Measure(tls_env);
  for (auto& line : rows) {
    line.measurement += "-tls";
    line.label += ", TLS";
    env.rows.push_back(std::move(line));
  }
}

}  // namespace

const std::vector<measurement>& all_measurements() {
  static const std::vector<measurement> measurements{
      {"locate-object", "rate of locating 1,000 well-known objects", measure_locate_object},
      {"locate-adapter", "rate of locating 1,000 dynamically registered adapters", measure_locate_adapter},
      {"locate-group", "rate of locating 1,000 dynamic replica groups of 3", measure_locate_group},
      {"latency", "latency of a locate with 1, 16 and 256 in flight", measure_latency},
      {"add-alone", "durable addObjectWithType without a slave, with 1, 16 and 128 in flight", measure_add_alone},
      {"add-slaves", "durable addObjectWithType with three slaves, with 1, 16 and 128 in flight",
       measure_add_with_slaves},
      {"locate-tls", "locate-object with mutual TLS", with_tls<measure_locate_with_tls>},
      {"add-slaves-tls", "add-slaves with mutual TLS, with 1 and 16 in flight", with_tls<measure_add_with_tls>},
      {"register-again", "an adapter registers the proxy that it has registered before", measure_registering_again},
      {"many", "100,000 objects: memory, restart, new slave, slave that returns after missing 100 changes",
       measure_100k_objects},
      {"bytes", "memory and disk per object and per adapter", measure_memory_and_disk},
      {"failover", "kill -9 of the master while a client that also knows a slave sends locate requests",
       measure_failover},
      {"stalled-slave", "delay of changes and locates after a slave is killed, or paused with SIGSTOP",
       measure_stalled_slave},
      {"node-adapter", "rate and latency of locating 200 adapters of running servers", measure_locate_running},
      {"node-group", "rate of locating 60 replica groups on 3 nodes, round robin and adaptive",
       measure_locate_balanced},
      {"node-stalled", "delay of a locate and of a query while a node is paused with SIGSTOP", measure_stalled_node},
      {"node-activate", "activation on demand of one server, and of 200 at once", measure_activation},
      {"node-deploy", "restart of a registry with 1,000 deployed servers", measure_deployment},
      {"node-idle", "memory, threads and processor time of an idle registry and node", measure_idle},
      {"local-silent", "first calls of 100 new clients while a replica is paused with SIGSTOP", measure_silent_master},
      {"local-locate", "latency of a locate through a node's local locator, and at a replica", measure_local_locate},
      {"very-many", "1,000,000 objects: restart, new slave, rate of locating", measure_million_objects,
       /*needs_large_option=*/true},
  };
  return measurements;
}

void fill_objects(const registry& master, std::uint64_t count) {
  print_progress(fmt::format("  filling {} with {} objects", to_text(master.contender()), count));
  const Ice::CommunicatorHolder client{make_client(master.tls())};
  run_all(count, fill_in_flight, add_object_calls(admins(client.communicator(), master, client_connections)));
}

void fill_adapters(const registry& master, std::uint64_t count) {
  print_progress(fmt::format("  filling {} with {} adapters", to_text(master.contender()), count));
  const Ice::CommunicatorHolder client{make_client(master.tls())};
  run_all(count, fill_in_flight,
          register_adapter_calls(locator_registries(client.communicator(), master, client_connections), count));
}

}  // namespace muster::bench
