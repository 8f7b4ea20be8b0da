// The receptionist of one node: large keys, many keys, and many subscribers.
#include "bench/heap_in_use.hpp"
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"

namespace muster::bench::scale {
namespace {

void measure_large_key(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto refs = spawn_workers(home, size);
  const auto register_all = [&] {
    for (const auto& ref : refs) home.offer(jobs, ref);
    await_listed(home, size);
  };
  const double heap_before = heap_in_use();
  rows.each("register an actor", size, register_all);
  rows.row("memory of a registration", "bytes",
           [&] { return (heap_in_use() - heap_before) / static_cast<double>(size); });
  rows.each("deregister an actor", size, [&] {
    for (const auto& ref : refs) home.receptionist().tell(receptionist::deregister{jobs, ref});
    await_listed(home, 0);
  });
  const auto finder = spawn_listing_counter(home);
  rows.each("register and find in turns", size, [&] {
    events.await(size, [&] {
      for (const auto& ref : refs) {
        home.offer(jobs, ref);
        home.receptionist().tell(receptionist::find{jobs, finder});
      }
    });
  });
  rows.each("stop a registered actor", size, [&] {
    for (const auto& ref : refs) home.system().stop(ref);
    await_listed(home, 0);
  });
}

void measure_changing_key(const meter& rows, std::size_t size) {
  node& home = start_node();
  offer_workers(home, size);
  key_changer key{home};
  const auto service = home.service(jobs);
  const auto find = [&] {
    const auto request = [](auto reply_to) { return receptionist::find{jobs, reply_to}; };
    return checked(home.system().ask<listing<job>>(home.receptionist().ref(), request, distant).get()).refs.size();
  };
  rows.repeated("find", find);
  rows.repeated("lookup", [&] { (void)home.receptionist().lookup(jobs).refs.size(); });
  rows.repeated("a change", [&] { key.change(); });
  rows.repeated("a change, then a router's tell", [&] {
    key.change();
    service.tell({});
  });
  rows.repeated("a change, then a find", [&] {
    key.change();
    find();
  });
}

void measure_subscribers(const meter& rows, std::size_t size) {
  node& home = start_node();
  offer_workers(home, 2000);
  key_changer key{home};
  rows.each("subscribe", size, [&] {
    events.await(size, [&] {
      for (std::size_t i = 0; i < size; ++i) {
        home.receptionist().tell(receptionist::subscribe{jobs, spawn_listing_counter(home)});
      }
    });
  });
  rows.repeated("a change reaches all subscribers", [&] { events.await(size, [&] { key.change(); }); }, growth::linear);
}

void measure_many_keys(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto refs = spawn_workers(home, size);
  std::vector<service_key<job>> keys;
  while (keys.size() < size) keys.emplace_back(fmt::format("user-{}", keys.size()));
  rows.each("register under a new key", size, [&] {
    for (std::size_t i = 0; i < size; ++i) home.offer(keys[i], refs[i]);
    await_listed(home, 1, keys.back());
  });
  std::size_t turn = 0;
  rows.repeated("make a router and tell",
                [&] { events.await(1, [&] { home.service(keys[turn++ % size]).tell({}); }); });
  key_changer key{home};
  rows.repeated("a change of another key", [&] { key.change(); });
  rows.repeated("read the metrics", [&] { (void)home.cluster()->metrics(); });
  const auto subscriber = spawn_listing_counter(home);
  rows.each("subscribe one actor to a further key", size, [&] {
    events.await(size, [&] {
      for (const auto& each : keys) home.receptionist().tell(receptionist::subscribe{each, subscriber});
    });
  });
  rows.idle("idle");
}

}  // namespace

std::vector<feature> key_features() {
  return {{"large-key", 20'000, "actors under one key", measure_large_key},
          {"changing-key", 2'000, "actors under a key that changes", measure_changing_key},
          {"subscribers", 100, "subscribers of a key with 2,000 actors", measure_subscribers},
          {"many-keys", 20'000, "keys with one actor each", measure_many_keys}};
}

}  // namespace muster::bench::scale
