// Asks and senders that cannot go on. Their waiting should cost no CPU time, however many they are.
#include "bench/scale/library/features.hpp"
#include "bench/scale/library/nodes.hpp"

namespace muster::bench::scale {
namespace {

void send_when_room(step::context& self, const actor_ref<job>& target) {
  if (target.try_tell(job{})) return;
  when_room(self, target, distant, [&self, target](const result<void>&) { send_when_room(self, target); });
}

void measure_waiting_asks(const meter& rows, std::size_t size) {
  node& home = start_node();
  rows.idle("idle, before the asks");
  rows.each("start an ask", size, [&] {
    for (std::size_t i = 0; i < size; ++i) home.service(queries).ask(query{}, distant, count_outcome);
  });
  rows.idle("while the asks wait");
  rows.each("answer an ask once the actor is there", size,
            [&] { events.await(size, [&] { home.offer(queries, [](query) { return 1; }); }); });
}

void measure_waiting_senders(const meter& rows, std::size_t size) {
  node& home = start_node();
  std::promise<void> gate;
  const auto count_behind_gate = [opened = gate.get_future().share()](const job&) {
    opened.wait();
    events.count();
  };
  const auto target = home.spawn<job>({.mailbox = {.capacity = 1}, .threads = actor_threads::own}, count_behind_gate);
  for (std::size_t i = 0; i < size; ++i) {
    in_turn(home.spawn<puppet>(""), [&](step::context& self) { send_when_room(self, target); });
  }
  rows.idle("while the senders wait in when_room");
  rows.each("deliver a sender's message once there is room", size,
            [&] { events.await(size, [&] { gate.set_value(); }); });
}

}  // namespace

std::vector<feature> waiting_features() {
  return {{"waiting-asks", 1'000, "asks that wait for a key's first actor", measure_waiting_asks},
          {"waiting-senders", 100, "senders that wait for room in one mailbox", measure_waiting_senders}};
}

}  // namespace muster::bench::scale
