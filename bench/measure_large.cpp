#include <array>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

// Measures a registry with very many objects, and compares its rate of locate requests with that of a registry with
// 1,000 objects. Only Muster is measured, because filling icegridregistry would take minutes.
void measure_million_objects(context& env) {
  const auto count = env.settings.very_many_objects;
  const auto make_row = [&](std::string_view text, std::string_view unit) {
    return row{
        .measurement = "very-many", .label = fmt::format("{} objects: {}", count, text), .unit = std::string{unit}};
  };
  auto fill_rate = make_row("rate of adding them", "1/s");
  auto memory = make_row("anonymous memory after a restart", "MiB");
  auto restart_time = make_row("time until a restarted registry answers", "ms");
  auto new_slave_time = make_row("time until a new slave serves all objects", "ms");
  auto small_locate_rate = make_row("locate a well-known object among 1,000, for comparison", "1/s");
  auto large_locate_rate = make_row("locate a well-known object", "1/s");
  auto rate_ratio = make_row("that rate divided by the rate with 1,000 objects", "ratio");
  rate_ratio.targets = {at_least(0.85, absolute)};

  const auto large_master = start_grid(env.settings.programs, product::muster, env.folder, /*slaves=*/0).master;
  auto start_time = clock::now();
  fill_objects(*large_master, count);
  const auto elapsed_seconds = [&] { return std::chrono::duration<double>{clock::now() - start_time}.count(); };
  fill_rate.muster.push_back(static_cast<double>(count) / elapsed_seconds());

  large_master->stop();
  start_time = clock::now();
  large_master->start();
  large_master->wait_for_object(object_name(count - 1));
  restart_time.muster.push_back(elapsed_seconds() * 1000);
  memory.muster.push_back(static_cast<double>(large_master->child().memory().anonymous_bytes) / mebibyte);
  {
    registry slave{env.settings.programs,
                   product::muster,
                   env.folder.make("slave"),
                   {.replica = "Slave1", .locator = large_master->locator_text(), .database_from = {}}};
    start_time = clock::now();
    slave.start();
    slave.wait_for_object(object_name(0));
    slave.wait_for_object(object_name(count - 1));
    new_slave_time.muster.push_back(elapsed_seconds() * 1000);
    slave.stop();
  }

  const auto small_master = start_grid(env.settings.programs, product::muster, env.folder, /*slaves=*/0).master;
  fill_objects(*small_master, /*count=*/1000);
  const Ice::CommunicatorHolder client{make_client()};
  struct locate_load {
    start_call start_locate;
    row& rates;
    std::uint64_t next_call_number = 0;
  };
  std::array loads{locate_load{locate_calls(locators(client.communicator(), *small_master, client_connections),
                                            located_kind::object, /*count=*/1000),
                               small_locate_rate},
                   locate_load{locate_calls(locators(client.communicator(), *large_master, client_connections),
                                            located_kind::object, count),
                               large_locate_rate}};
  interleaved(env.settings.rounds, loads.size(), [&](std::size_t n) {
    auto& load = loads[n];
    load.rates.muster.push_back(
        run_timed_load(env.load_with(/*in_flight=*/128), load.next_call_number, load.start_locate).per_second);
  });
  for (std::size_t n = 0; n < small_locate_rate.muster.size(); ++n) {
    rate_ratio.muster.push_back(large_locate_rate.muster[n] / small_locate_rate.muster[n]);
  }
  for (auto* line :
       {&fill_rate, &memory, &restart_time, &new_slave_time, &small_locate_rate, &large_locate_rate, &rate_ratio}) {
    env.rows.push_back(std::move(*line));
  }
}

}  // namespace muster::bench
