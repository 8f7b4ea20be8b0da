#include <map>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

namespace {

struct grid_with_admins {
  grid replicas;
  std::vector<std::shared_ptr<IceGrid::AdminPrx>> admins{};
  std::uint64_t next_number = 0;
};

// Measures once for each key of `targets`, which is the number of calls in flight. The key's value holds the goals for
// Muster's rate, as multiples of the stock registry's rate.
void measure_add(context& env, int slaves, std::string_view slaves_label,
                 const std::map<std::size_t, std::vector<target>>& targets) {
  const Ice::CommunicatorHolder client{make_client()};
  std::vector<grid_with_admins> subjects;
  for (const auto contender : env.settings.products) {
    grid_with_admins subject{.replicas = start_grid(env.settings.programs, contender, env.folder, slaves)};
    subject.admins = admins(client.communicator(), *subject.replicas.master, client_connections);
    subjects.push_back(std::move(subject));
  }
  for (const auto& entry : targets) {
    const auto in_flight = entry.first;
    row rate{.measurement = "add",
             .label = fmt::format("addObjectWithType, {}, {} in flight", slaves_label, in_flight),
             .unit = "1/s",
             .targets = entry.second};
    row latency{.measurement = "add",
                .label = fmt::format("addObjectWithType, {}, {} in flight, p50", slaves_label, in_flight),
                .unit = "µs"};
    interleaved(env.settings.rounds, subjects.size(), [&](std::size_t n) {
      auto& subject = subjects[n];
      const auto result =
          run_timed_load(env.load_with(in_flight), subject.next_number, add_object_calls(subject.admins));
      column(rate, subject.replicas.master->contender()).push_back(result.per_second);
      column(latency, subject.replicas.master->contender()).push_back(quantile(result.latencies_us, 0.5));
    });
    env.rows.push_back(std::move(rate));
    env.rows.push_back(std::move(latency));
  }
}

}  // namespace

void measure_add_alone(context& env) {
  measure_add(env, /*slaves=*/0, "no slave", {{1, {at_least(0.9)}}, {16, {at_least(5)}}, {128, {at_least(10)}}});
}

void measure_add_with_slaves(context& env) {
  measure_add(env, /*slaves=*/3, "3 slaves", {{1, {at_least(1.5)}}, {16, {at_least(10)}}, {128, {}}});
}

void measure_registering_again(context& env) {
  constexpr std::uint64_t adapters = 1000;
  struct grid_with_registries {
    grid replicas;
    std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>> registries{};
    std::uint64_t next_number = 0;
  };
  const Ice::CommunicatorHolder client{make_client()};
  std::vector<grid_with_registries> subjects;
  for (const auto contender : env.settings.products) {
    grid_with_registries subject{.replicas = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/0)};
    fill_adapters(*subject.replicas.master, adapters);
    subject.registries = locator_registries(client.communicator(), *subject.replicas.master, client_connections);
    subjects.push_back(std::move(subject));
  }
  row rate{.measurement = "register-again",
           .label = "an adapter registers the same proxy again",
           .unit = "1/s",
           .targets = {at_least(4)}};
  row database_written{.measurement = "register-again",
                       .label = "the registry wrote to its database meanwhile (1: yes)",
                       .unit = "",
                       .targets = {at_most(0, target::kind::absolute)}};
  interleaved(env.settings.rounds, subjects.size(), [&](std::size_t n) {
    auto& subject = subjects[n];
    const auto& master = *subject.replicas.master;
    const auto before = master.database_written_at();
    const auto result =
        run_timed_load(env.load_with(128), subject.next_number, register_adapter_calls(subject.registries, adapters));
    column(rate, master.contender()).push_back(result.per_second);
    column(database_written, master.contender()).push_back(master.database_written_at() == before ? 0 : 1);
  });
  env.rows.push_back(std::move(rate));
  env.rows.push_back(std::move(database_written));
}

}  // namespace muster::bench
