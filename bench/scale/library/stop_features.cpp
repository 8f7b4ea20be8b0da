// Graceful stops of actors, and the shutdown of a node.
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"

namespace muster::bench::scale {
namespace {

void measure_graceful_stop(const meter& rows, std::size_t size) {
  node& home = start_node();
  const auto holder = home.spawn<long_poll>("");
  const auto asker = home.spawn<puppet>("");
  const auto ask_all = [&](step::context& self) {
    for (std::size_t i = 0; i < size; ++i) self.ask(holder, query{}, distant, count_outcome);
  };
  in_turn(asker, ask_all, /*caused=*/size);
  rows.repeated("spawn, watch and stop another actor", [&] {
    const auto other = home.spawn<worker>("");
    spawn_watchers(home, other, 1);
    events.await(1, [&] { home.system().stop(other); });
  });
  spawn_watchers(home, asker, 1);
  home.system().stop(asker);
  rows.idle("while the stop waits for the answers");
  rows.each("finish a callback during the stop", size, [&] { events.await(size + 1, [&] { holder.tell(job{}); }); });
}

void measure_shutdown(const meter& rows, std::size_t size) {
  node& plain = start_node();
  (void)spawn_workers(plain, size);
  rows.each("shut down, for each plain actor", size, [&] { shut_down(plain); });

  node& offering = start_node();
  offer_workers(offering, size);
  rows.each("shut down, for each registered actor", size, [&] { shut_down(offering); });

  node& serving = start_node();
  const auto holder = serving.spawn<long_poll>("");
  events.await(size, [&] {
    for (std::size_t i = 0; i < size; ++i) serving.system().ask(holder, query{}, distant, count_outcome);
  });
  rows.each("shut down, for each open request", size, [&] {
    serving.system().begin_shutdown();
    events.await(size, [&] { holder.tell(job{}); });
    shut_down(serving);
  });
}

}  // namespace

std::vector<feature> stop_features() {
  return {{"graceful-stop", 10'000, "open asks of an actor that stops", measure_graceful_stop},
          {"shutdown", 20'000, "actors or requests of a node that shuts down", measure_shutdown}};
}

}  // namespace muster::bench::scale
