// Registrations, asks and watches between nodes. A row's time is that of all nodes together.
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"

namespace muster::bench::scale {
namespace {

void measure_remote_key(const meter& rows, std::size_t size) {
  node& owner = start_node();
  node& peer = join_node(owner);
  const auto refs = spawn_workers(owner, size);
  rows.each("a registration reaches the peer", size, [&] {
    for (const auto& ref : refs) owner.offer(jobs, ref);
    await_listed(peer, size);
  });
  events.await(1, [&] { peer.receptionist().tell(receptionist::subscribe{jobs, spawn_listing_counter(peer)}); });
  key_changer key{owner};
  const auto change_at_peer = [&] { events.await(1, [&] { key.change(); }); };
  const auto service = peer.service(jobs);
  rows.repeated("a change reaches the peer", change_at_peer);
  rows.repeated("a change, then a router's tell on the peer", [&] {
    change_at_peer();
    events.await(1, [&] { service.tell({}); });
  });
  if (key.is_registered()) change_at_peer();
  rows.each("a new member lists an actor", size, [&] { await_listed(join_node(owner), size); });
  rows.each("a new guest lists an actor", size,
            [&] { await_listed(start_node({.seeds = {owner.address()}, .guest = true}), size); });
  rows.idle("idle");
  rows.each("the owner's shutdown removes an actor", size, [&] {
    owner.system().begin_shutdown();
    await_listed(peer, 0);
  });
}

void measure_remote_full_service(const meter& rows, std::size_t size) {
  node& owner = start_node();
  node& peer = join_node(owner);
  for (std::size_t i = 0; i < size; ++i) owner.offer(queries, spawn_full_actor(owner));
  await_listed(peer, size, queries);
  const auto ask = [&] { check_rejected(peer.service(queries).ask(query{}, distant).get()); };
  rows.repeated("an ask that no actor takes", ask, growth::linear);
}

void measure_remote_asks(const meter& rows, std::size_t size) {
  node& owner = start_node();
  node& peer = join_node(owner);
  const auto holder = owner.spawn<long_poll>("");
  owner.offer(queries, holder);
  await_listed(peer, 1, queries);
  const auto remote = peer.receptionist().lookup(queries).refs.front();
  const auto ask_all = [&] {
    in_bursts(size, [&](std::size_t) { peer.system().ask(remote, query{}, distant, count_outcome); });
  };
  rows.each("ask an actor that keeps a promise", size, ask_all);
  rows.idle("while the asks wait");
  rows.each("fulfil a promise", size, [&] { events.await(size, [&] { holder.tell(job{}); }); });
  ask_all();
  rows.each("an ask fails because its actor stops", size,
            [&] { events.await(size, [&] { owner.system().stop(holder, stop_when::now); }); });
}

void measure_remote_watches(const meter& rows, std::size_t size) {
  node& owner = start_node();
  node& peer = join_node(owner);
  const auto refs = offer_workers(owner, size);
  await_listed(peer, size);
  const auto remote = peer.receptionist().lookup(jobs).refs;
  const auto watch_all = [&](step::context& self) {
    for (const auto& ref : remote) self.watch(ref);
    remote.front().tell({});  // it arrives after the watches
  };
  rows.each("one actor watches N: watch", size, [&] { in_turn(peer.spawn<puppet>(""), watch_all, /*caused=*/1); });
  rows.each("one actor watches N: stop and notify", size, [&] {
    events.await(size, [&] {
      for (const auto& ref : refs) owner.system().stop(ref);
    });
  });
  await_listed(owner, 0);
  await_listed(peer, 0);
  const auto watched = offer_workers(owner, 1).front();
  await_listed(peer, 1);
  rows.each("N actors watch one: spawn and watch", size,
            [&] { spawn_watchers(peer, peer.receptionist().lookup(jobs).refs.front(), size); });
  rows.each("N actors watch one: notify", size, [&] { events.await(size, [&] { owner.system().stop(watched); }); });
}

}  // namespace

std::vector<feature> remote_features() {
  return {{"remote-key", 2'000, "actors under one key on another node", measure_remote_key},
          {"remote-full-service", 20, "actors with a full mailbox on another node", measure_remote_full_service},
          {"remote-asks", 10'000, "open asks to another node", measure_remote_asks},
          {"remote-watches", 10'000, "watches of actors on another node", measure_remote_watches}};
}

}  // namespace muster::bench::scale
