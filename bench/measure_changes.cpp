#include <map>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

namespace {

struct grid_with_admins {
  running_grid replicas;
  std::vector<std::shared_ptr<IceGrid::AdminPrx>> admins{};
  std::uint64_t next_call_number = 0;
};

// Measures how fast a master adds objects, once for each entry of `targets_by_in_flight`. For example, the entry
// `{16, {at_least(5, times_stock)}}` means: with 16 calls in flight, Muster should be at least 5 times as fast as
// icegridregistry.
void measure_add(context& env, int slaves, std::string_view slaves_label,
                 const std::map<std::size_t, std::vector<target>>& targets_by_in_flight) {
  const Ice::CommunicatorHolder client{make_client(env.tls)};
  std::vector<grid_with_admins> setups;
  for (const auto contender : env.settings.products) {
    grid_with_admins setup{.replicas = start_grid(env.settings.programs, contender, env.folder, slaves, env.tls)};
    setup.admins = admins(client.communicator(), *setup.replicas.master, client_connections);
    setups.push_back(std::move(setup));
  }
  for (const auto& entry : targets_by_in_flight) {
    const auto in_flight = entry.first;
    row rate{.measurement = "add",
             .label = fmt::format("addObjectWithType, {}, {} in flight", slaves_label, in_flight),
             .unit = "1/s",
             .targets = entry.second};
    row latency{.measurement = "add",
                .label = fmt::format("addObjectWithType, {}, {} in flight, p50", slaves_label, in_flight),
                .unit = "µs"};
    interleaved(env.settings.rounds, setups.size(), [&](std::size_t n) {
      auto& setup = setups[n];
      const auto result =
          run_timed_load(env.load_with(in_flight), setup.next_call_number, add_object_calls(setup.admins));
      column(rate, setup.replicas.master->contender()).push_back(result.per_second);
      column(latency, setup.replicas.master->contender()).push_back(quantile(result.latencies_us, 0.5));
    });
    env.rows.push_back(std::move(rate));
    env.rows.push_back(std::move(latency));
  }
}

}  // namespace

void measure_add_alone(context& env) {
  measure_add(
      env, /*slaves=*/0, "no slave",
      {{1, {at_least(0.9, times_stock)}}, {16, {at_least(5, times_stock)}}, {128, {at_least(10, times_stock)}}});
}

void measure_add_with_slaves(context& env) {
  measure_add(env, /*slaves=*/3, "3 slaves",
              {{1, {at_least(1.5, times_stock)}}, {16, {at_least(10, times_stock)}}, {128, {}}});
}

void measure_add_with_tls(context& env) {
  measure_add(env, /*slaves=*/3, "3 slaves", {{1, {}}, {16, {at_least(5, times_stock)}}});
}

void measure_registering_again(context& env) {
  constexpr std::uint64_t adapters = 1000;
  struct grid_with_registries {
    running_grid replicas;
    std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>> registries{};
    std::uint64_t next_call_number = 0;
  };
  const Ice::CommunicatorHolder client{make_client()};
  std::vector<grid_with_registries> setups;
  for (const auto contender : env.settings.products) {
    grid_with_registries setup{.replicas = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/0)};
    fill_adapters(*setup.replicas.master, adapters);
    setup.registries = locator_registries(client.communicator(), *setup.replicas.master, client_connections);
    setups.push_back(std::move(setup));
  }
  row rate{.measurement = "register-again",
           .label = "an adapter registers the same proxy again",
           .unit = "1/s",
           .targets = {at_least(4, times_stock)}};
  row database_written{.measurement = "register-again",
                       .label = "the registry wrote to its database meanwhile (1: yes)",
                       .unit = "",
                       .targets = {at_most(0, absolute)}};
  interleaved(env.settings.rounds, setups.size(), [&](std::size_t n) {
    auto& setup = setups[n];
    const auto& master = *setup.replicas.master;
    const auto before = master.database_written_at();
    const auto result = run_timed_load(env.load_with(/*in_flight=*/128), setup.next_call_number,
                                       register_adapter_calls(setup.registries, adapters));
    column(rate, master.contender()).push_back(result.per_second);
    column(database_written, master.contender()).push_back(master.database_written_at() == before ? 0 : 1);
  });
  env.rows.push_back(std::move(rate));
  env.rows.push_back(std::move(database_written));
}

}  // namespace muster::bench
