// Many timers, asks, blocking calls, watches and children on one node.
#include "bench/heap_in_use.hpp"
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"
#include "muster/base/prng.hpp"

namespace muster::bench::scale {
namespace {

struct blocking_worker : actor_of<job> {
  awaitable<void> receive(context& self, job) {
    co_await self.run_blocking([] { return 1; });
    events.count();
  }
};

void measure_timers(const meter& rows, std::size_t size) {
  const auto owner = start_node().spawn<puppet>("");
  const step tick{[](step::context&) { events.count(); }};
  std::vector<timer_id> timers(size);
  prng random{1};
  const auto set_all = [&](step::context& self, duration delay_min) {
    for (timer_id& timer : timers) timer = self.after(delay_min + std::chrono::microseconds{random.below(size)}, tick);
  };
  rows.each("set a timer", size, [&] { in_turn(owner, [&](step::context& self) { set_all(self, distant); }); });
  rows.each("cancel a timer", size, [&] {
    in_turn(owner, [&](step::context& self) {
      for (const timer_id timer : timers) self.cancel(timer);
    });
  });
  rows.each("set a timer that fires", size,
            [&] { in_turn(owner, [&](step::context& self) { set_all(self, duration{0}); }, /*caused=*/size); });
}

void measure_asks(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto ask_all = [&](const actor_ref<query>& target, duration timeout) {
    for (std::size_t i = 0; i < size; ++i) home.system().ask(target, query{}, timeout, count_outcome);
  };
  const auto holder = home.spawn<long_poll>("");
  const double heap_before = heap_in_use();
  rows.each("ask an actor that keeps a promise", size, [&] { events.await(size, [&] { ask_all(holder, distant); }); });
  rows.row("memory of an open ask", "bytes", [&] { return (heap_in_use() - heap_before) / static_cast<double>(size); });
  rows.each("fulfil a promise", size, [&] { events.await(size, [&] { holder.tell(job{}); }); });
  const auto interleaving = home.spawn<sleeper>({.coroutines_max = static_cast<std::uint32_t>(size)});
  rows.each("start a coroutine that sleeps", size,
            [&] { events.await(size, [&] { ask_all(interleaving, distant); }); });
  rows.each("cancel a coroutine by a stop", size,
            [&] { events.await(size, [&] { home.system().stop(interleaving, stop_when::now); }); });
  const auto busy = home.spawn<sleeper>("");
  events.await(1, [&] { (void)home.system().ask(busy, query{}, distant); });
  rows.each("an ask that times out in the mailbox", size,
            [&] { events.await(size, [&] { ask_all(busy, std::chrono::milliseconds{300}); }); });
}

void measure_blocking(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto call_all = [&](std::size_t coroutines_max) {
    const auto caller = home.spawn<blocking_worker>({.coroutines_max = static_cast<std::uint32_t>(coroutines_max)});
    events.await(size, [&] {
      for (std::size_t i = 0; i < size; ++i) caller.tell(job{});
    });
  };
  rows.each("run_blocking, one at a time", size, [&] { call_all(1); });
  rows.each("run_blocking, all at once", size, [&] { call_all(size); });
}

void measure_watches(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto watcher = home.spawn<puppet>("");
  const auto refs = spawn_workers(home, size);
  const auto watch_all = [&](step::context& self) {
    for (const auto& ref : refs) self.watch(ref);
  };
  rows.each("one actor watches N: watch", size, [&] { in_turn(watcher, watch_all); });
  rows.each("one actor watches N: unwatch", size, [&] {
    in_turn(watcher, [&](step::context& self) {
      for (const auto& ref : refs) self.unwatch(ref);
    });
  });
  in_turn(watcher, watch_all);
  rows.each("one actor watches N: stop and notify", size, [&] {
    events.await(size, [&] {
      for (const auto& ref : refs) home.system().stop(ref);
    });
  });
  const auto watched = home.spawn<worker>("");
  rows.each("N actors watch one: spawn and watch", size, [&] { spawn_watchers(home, watched, size); });
  rows.each("N actors watch one: notify", size, [&] { events.await(size, [&] { home.system().stop(watched); }); });
}

void measure_children(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto parent = home.spawn<puppet>("");
  const auto spawn_all = [&](step::context& self) {
    for (std::size_t i = 0; i < size; ++i) self.spawn<worker>("").tell({});
  };
  const double heap_before = heap_in_use();
  rows.each("spawn a child", size, [&] { in_turn(parent, spawn_all, /*caused=*/size); });
  rows.row("memory of a child", "bytes", [&] { return (heap_in_use() - heap_before) / static_cast<double>(size); });
  rows.repeated("read the metrics", [&] { (void)home.cluster()->metrics(); });
  rows.idle("idle");
  spawn_watchers(home, parent, 1);
  rows.each("stop a child with its parent", size, [&] { events.await(1, [&] { home.system().stop(parent); }); });
}

}  // namespace

std::vector<feature> actor_features() {
  return {{"timers", 50'000, "timers of one actor", measure_timers},
          {"asks", 20'000, "open asks", measure_asks},
          {"blocking", 2'000, "blocking calls of one actor", measure_blocking},
          {"watches", 20'000, "watches", measure_watches},
          {"children", 20'000, "children of one actor", measure_children}};
}

}  // namespace muster::bench::scale
