#include <array>
#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

// Measures a registry with very many objects, and compares its rate of locate requests with the rate at 1,000 objects.
// Only Muster is measured, because filling the stock registry would take minutes.
void measure_very_many(context& env) {
  const auto many = env.settings.very_many_objects;
  const auto named = [&](std::string_view text, std::string_view unit) {
    return row{
        .measurement = "very-many", .label = fmt::format("{} objects: {}", many, text), .unit = std::string{unit}};
  };
  auto fill_rate = named("rate of adding them", "1/s");
  auto memory = named("anonymous memory after a restart", "MiB");
  auto start = named("time until a restarted registry answers", "ms");
  auto fresh = named("time until a new slave serves all objects", "ms");
  auto few_rate = named("locate a well-known object among 1,000, for comparison", "1/s");
  auto many_rate = named("locate a well-known object", "1/s");
  auto kept = named("that rate divided by the rate with 1,000 objects", "ratio");
  kept.targets = {at_least(0.85, target::kind::absolute)};

  const auto full = start_grid(env.settings.programs, product::muster, env.folder, 0).master;
  auto began = clock::now();
  fill_objects(*full, many);
  const auto took = [&] { return std::chrono::duration<double>{clock::now() - began}.count(); };
  fill_rate.muster.push_back(static_cast<double>(many) / took());

  full->stop();
  began = clock::now();
  full->start();
  full->wait_for_object(object_name(many - 1));
  start.muster.push_back(took() * 1000);
  memory.muster.push_back(static_cast<double>(full->child().memory().anonymous_bytes) / mebibyte);
  {
    registry slave{env.settings.programs,
                   product::muster,
                   env.folder.make("slave"),
                   {.replica = "Slave1", .locator = full->locator_text(), .database_from = {}}};
    began = clock::now();
    slave.start();
    slave.wait_for_object(object_name(0));
    slave.wait_for_object(object_name(many - 1));
    fresh.muster.push_back(took() * 1000);
    slave.stop();
  }

  const auto small = start_grid(env.settings.programs, product::muster, env.folder, 0).master;
  fill_objects(*small, 1000);
  const Ice::CommunicatorHolder client{make_client()};
  struct locate_load {
    start_call calls;
    row& rates;
    std::uint64_t next = 0;
  };
  std::array all{
      locate_load{locate_calls(locators(client.communicator(), *small, client_connections), located_kind::object, 1000),
                  few_rate},
      locate_load{locate_calls(locators(client.communicator(), *full, client_connections), located_kind::object, many),
                  many_rate}};
  interleaved(env.settings.pairs, all.size(), [&](std::size_t n) {
    auto& subject = all[n];
    subject.rates.muster.push_back(run_window(env.window_of(128), subject.next, subject.calls).per_second);
  });
  for (std::size_t n = 0; n < few_rate.muster.size(); ++n) {
    kept.muster.push_back(many_rate.muster[n] / few_rate.muster[n]);
  }
  for (auto* finished : {&fill_rate, &memory, &start, &fresh, &few_rate, &many_rate, &kept}) {
    env.rows.push_back(std::move(*finished));
  }
}

}  // namespace muster::bench
