#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

namespace {

double milliseconds_since(clock::time_point start_time) {
  return std::chrono::duration<double, std::milli>{clock::now() - start_time}.count();
}

// A master with many objects.
struct filled_registry {
  std::unique_ptr<registry> master;
  std::uint64_t next_object = 0;  // the master has the objects 0 to next_object - 1
};

// Adds the objects that a stopped slave will have to catch up on.
void add_objects(filled_registry& filled, std::uint64_t count) {
  const Ice::CommunicatorHolder client{make_client()};
  const auto calls = add_object_calls(admins(client.communicator(), *filled.master, /*connections=*/1));
  const auto first = filled.next_object;
  run_all(count, /*in_flight=*/1, [&](std::size_t lane, std::uint64_t number, auto on_success, auto on_failure) {
    calls(lane, first + number, std::move(on_success), std::move(on_failure));
  });
  filled.next_object += count;
}

double measure_restart(filled_registry& filled) {
  filled.master->stop();
  const auto start_time = clock::now();
  filled.master->start();
  filled.master->wait_for_object(object_name(filled.next_object - 1));
  return milliseconds_since(start_time);
}

double measure_new_slave(context& env, filled_registry& filled, registry& slave) {
  const auto start_time = clock::now();
  slave.start();
  slave.wait_for_object(object_name(0));
  slave.wait_for_object(object_name(filled.next_object - 1));
  const auto elapsed_ms = milliseconds_since(start_time);
  filled.master->wait_for_slave("Slave1");
  return elapsed_ms;
}

double measure_catch_up(filled_registry& filled, registry& slave) {
  slave.stop();
  add_objects(filled, /*count=*/100);
  const auto start_time = clock::now();
  slave.start();
  slave.wait_for_object(object_name(filled.next_object - 1));
  const auto elapsed_ms = milliseconds_since(start_time);
  filled.master->wait_for_slave("Slave1");
  return elapsed_ms;
}

}  // namespace

void measure_100k_objects(context& env) {
  const auto count = env.settings.many_objects;
  std::vector<filled_registry> registries;
  const auto make_row = [&](std::string_view text, std::string_view unit, std::vector<target> goals) {
    return row{.measurement = "many",
               .label = fmt::format("{} objects: {}", count, text),
               .unit = std::string{unit},
               .targets = std::move(goals)};
  };
  // `at_most(0.5, times_stock)`: Muster's figure should be at most half of that of the stock `icegridregistry`.
  auto memory_after_fill = make_row("anonymous memory after they were added", "MiB", {at_most(0.5, times_stock)});
  auto memory_after_restart = make_row("anonymous memory after a restart", "MiB", {at_most(0.5, times_stock)});
  auto mapped_memory = make_row("mapped pages of files after a restart", "MiB", {});
  auto slave_memory = make_row("anonymous memory of a new slave", "MiB", {});
  auto restart_time = make_row("time until a restarted registry answers", "ms", {at_most(0.35, times_stock)});
  auto new_slave_time = make_row("time until a new slave serves all objects", "ms", {at_most(0.3, times_stock)});
  auto catch_up_time =
      make_row("time until a restarted slave has the 100 changes it missed", "ms", {at_most(0.25, times_stock)});

  for (const auto contender : env.settings.products) {
    filled_registry filled{start_grid(env.settings.programs, contender, env.folder, /*slaves=*/0).master, count};
    fill_objects(*filled.master, count);
    column(memory_after_fill, contender)
        .push_back(static_cast<double>(filled.master->child().memory().anonymous_bytes) / mebibyte);
    registries.push_back(std::move(filled));
  }
  interleaved(env.settings.rounds, registries.size(), [&](std::size_t n) {
    auto& filled = registries[n];
    const auto contender = filled.master->contender();
    column(restart_time, contender).push_back(measure_restart(filled));
    const auto memory = filled.master->child().memory();
    column(memory_after_restart, contender).push_back(static_cast<double>(memory.anonymous_bytes) / mebibyte);
    column(mapped_memory, contender).push_back(static_cast<double>(memory.mapped_bytes) / mebibyte);

    registry slave{env.settings.programs,
                   contender,
                   env.folder.make("slave"),
                   {.replica = "Slave1", .locator = filled.master->locator_text(), .database_from = {}}};
    column(new_slave_time, contender).push_back(measure_new_slave(env, filled, slave));
    column(slave_memory, contender).push_back(static_cast<double>(slave.child().memory().anonymous_bytes) / mebibyte);
    column(catch_up_time, contender).push_back(measure_catch_up(filled, slave));
    slave.stop();
  });
  for (auto* line : {&memory_after_fill, &memory_after_restart, &mapped_memory, &slave_memory, &restart_time,
                     &new_slave_time, &catch_up_time}) {
    env.rows.push_back(std::move(*line));
  }
}

void measure_memory_and_disk(context& env) {
  const auto count = env.settings.many_objects / 5;
  const auto make_row = [](std::string_view text) {
    return row{.measurement = "bytes", .label = std::string{text}, .unit = "bytes"};
  };
  auto object_memory = make_row("anonymous memory per object");
  auto object_disk = make_row("database per object");
  auto adapter_memory = make_row("anonymous memory per adapter");
  auto adapter_disk = make_row("database per adapter");
  for (const auto contender : env.settings.products) {
    const auto measure = [&](row& memory, row& disk, void (*fill)(const registry&, std::uint64_t)) {
      const auto master = start_grid(env.settings.programs, contender, env.folder, /*slaves=*/0).master;
      const auto restart_and_measure = [&] {
        master->stop();
        master->start_and_wait();
        return std::pair{static_cast<double>(master->child().memory().anonymous_bytes),
                         static_cast<double>(master->database_bytes())};
      };
      const auto [memory_before, disk_before] = restart_and_measure();
      fill(*master, count);
      const auto [memory_after, disk_after] = restart_and_measure();
      column(memory, contender).push_back((memory_after - memory_before) / static_cast<double>(count));
      column(disk, contender).push_back((disk_after - disk_before) / static_cast<double>(count));
    };
    measure(object_memory, object_disk, fill_objects);
    measure(adapter_memory, adapter_disk, fill_adapters);
  }
  for (auto* line : {&object_memory, &object_disk, &adapter_memory, &adapter_disk}) {
    line->remark = fmt::format("{} of them, after a restart", count);
    env.rows.push_back(std::move(*line));
  }
}

}  // namespace muster::bench
