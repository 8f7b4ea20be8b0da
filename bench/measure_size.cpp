#include <utility>

#include <fmt/format.h>

#include "bench/measurement.hpp"

namespace muster::bench {

namespace {

double milliseconds_since(clock::time_point began) {
  return std::chrono::duration<double, std::milli>{clock::now() - began}.count();
}

// A master with many objects.
struct filled {
  std::unique_ptr<registry> master;
  std::uint64_t next_object = 0;
};

// Adds the objects that a stopped slave will have to catch up on.
void add_objects(filled& to, std::uint64_t count) {
  const Ice::CommunicatorHolder client{make_client()};
  const auto calls = add_object_calls(admins(client.communicator(), *to.master, 1));
  const auto first = to.next_object;
  run_all(count, 1, [&](std::size_t lane, std::uint64_t number, auto answered, auto failed) {
    calls(lane, first + number, std::move(answered), std::move(failed));
  });
  to.next_object += count;
}

double measure_start(filled& subject) {
  subject.master->stop();
  const auto began = clock::now();
  subject.master->start();
  subject.master->wait_for_object(object_name(subject.next_object - 1));
  return milliseconds_since(began);
}

double measure_fresh_slave(context& env, filled& subject, registry& slave) {
  const auto began = clock::now();
  slave.start();
  slave.wait_for_object(object_name(0));
  slave.wait_for_object(object_name(subject.next_object - 1));
  const auto took = milliseconds_since(began);
  subject.master->wait_for_slave("Slave1");
  return took;
}

double measure_return(filled& subject, registry& slave) {
  slave.stop();
  add_objects(subject, 100);
  const auto began = clock::now();
  slave.start();
  slave.wait_for_object(object_name(subject.next_object - 1));
  const auto took = milliseconds_since(began);
  subject.master->wait_for_slave("Slave1");
  return took;
}

}  // namespace

void measure_many(context& env) {
  const auto count = env.settings.many_objects;
  std::vector<filled> all;
  const auto named = [&](std::string_view text, std::string_view unit, std::vector<target> goals) {
    return row{.measurement = "many",
               .label = fmt::format("{} objects: {}", count, text),
               .unit = std::string{unit},
               .targets = std::move(goals)};
  };
  auto after_fill = named("anonymous memory after they were added", "MiB", {at_most(0.5)});
  auto after_start = named("anonymous memory after a restart", "MiB", {at_most(0.5)});
  auto mapped = named("mapped pages of files after a restart", "MiB", {});
  auto slave_memory = named("anonymous memory of a new slave", "MiB", {});
  auto start = named("time until a restarted registry answers", "ms", {at_most(0.7)});
  auto fresh = named("time until a new slave serves all objects", "ms", {at_most(0.7)});
  auto back = named("time until a restarted slave has the 100 changes it missed", "ms", {at_most(0.25)});

  for (const auto contender : env.settings.products) {
    filled subject{start_grid(env.settings.programs, contender, env.folder, 0).master, count};
    fill_objects(*subject.master, count);
    column(after_fill, contender)
        .push_back(static_cast<double>(subject.master->child().memory().anonymous_bytes) / mebibyte);
    all.push_back(std::move(subject));
  }
  interleaved(env.settings.pairs, all.size(), [&](std::size_t n) {
    auto& subject = all[n];
    const auto contender = subject.master->contender();
    column(start, contender).push_back(measure_start(subject));
    const auto memory = subject.master->child().memory();
    column(after_start, contender).push_back(static_cast<double>(memory.anonymous_bytes) / mebibyte);
    column(mapped, contender).push_back(static_cast<double>(memory.mapped_bytes) / mebibyte);

    registry slave{env.settings.programs,
                   contender,
                   env.folder.make("slave"),
                   {.replica = "Slave1", .locator = subject.master->locator_text(), .database_from = {}}};
    column(fresh, contender).push_back(measure_fresh_slave(env, subject, slave));
    column(slave_memory, contender).push_back(static_cast<double>(slave.child().memory().anonymous_bytes) / mebibyte);
    column(back, contender).push_back(measure_return(subject, slave));
    slave.stop();
  });
  for (auto* finished : {&after_fill, &after_start, &mapped, &slave_memory, &start, &fresh, &back}) {
    env.rows.push_back(std::move(*finished));
  }
}

void measure_bytes(context& env) {
  const auto count = env.settings.many_objects / 5;
  const auto named = [](std::string_view text) {
    return row{.measurement = "bytes", .label = std::string{text}, .unit = "bytes"};
  };
  auto object_memory = named("anonymous memory per object");
  auto object_disk = named("database per object");
  auto adapter_memory = named("anonymous memory per adapter");
  auto adapter_disk = named("database per adapter");
  for (const auto contender : env.settings.products) {
    const auto measure = [&](row& memory, row& disk, void (*fill)(const registry&, std::uint64_t)) {
      const auto master = start_grid(env.settings.programs, contender, env.folder, 0).master;
      const auto restarted = [&] {
        master->stop();
        master->start_and_wait();
        return std::pair{static_cast<double>(master->child().memory().anonymous_bytes),
                         static_cast<double>(master->database_bytes())};
      };
      const auto [memory_before, disk_before] = restarted();
      fill(*master, count);
      const auto [memory_after, disk_after] = restarted();
      column(memory, contender).push_back((memory_after - memory_before) / static_cast<double>(count));
      column(disk, contender).push_back((disk_after - disk_before) / static_cast<double>(count));
    };
    measure(object_memory, object_disk, fill_objects);
    measure(adapter_memory, adapter_disk, fill_adapters);
  }
  for (auto* finished : {&object_memory, &object_disk, &adapter_memory, &adapter_disk}) {
    finished->remark = fmt::format("{} of them, after a restart", count);
    env.rows.push_back(std::move(*finished));
  }
}

}  // namespace muster::bench
