#include "sim/peers/network.hpp"

#include <algorithm>

namespace muster::sim::peers {

void network::process_started(node_index at) {
  machines_[at].life = ++lives_given_;
  machines_[at].answers = true;
}

void network::process_ended(node_index at, bool host_answers) {
  machine& here = machines_[at];
  here.life = 0;
  here.answers = host_answers;
  for (machine& machine : machines_) machine.connected.erase(at);
  for (const node_index other : std::exchange(here.connected, {})) {
    if (host_answers) tell_lost(other, at);
  }
}

void network::send(node_index from, node_index to, cluster::channel on, cluster::shared_frame frame) {
  if (links_.is_cut(from, to) || links_.should_drop()) return;
  const std::uint64_t life = options_.keeps_order ? machines_[to].life : 0;
  if (options_.keeps_order) {
    instant& last = last_arrivals_[{from, to, on}];
    last = std::max(last, clock_.now() + links_.delay());
    clock_.at(last, [this, from, to, life, sent = std::move(frame)] { arrive(from, to, life, sent); });
    return;
  }
  if (links_.should_duplicate()) {
    clock_.after(links_.delay(), [this, from, to, life, sent = frame] { arrive(from, to, life, sent); });
  }
  clock_.after(links_.delay(), [this, from, to, life, sent = std::move(frame)] { arrive(from, to, life, sent); });
}

void network::arrive(node_index from, node_index to, std::uint64_t life, const cluster::shared_frame& frame) {
  machine& there = machines_[to];
  if (there.life == 0) {
    if (there.answers) tell_refused(from, to);
    return;
  }
  if (life != 0 && life != there.life) return;  // The frame was lost with the connection to the previous process.
  if (options_.ends_noticed_percent > 0 && machines_[from].life != 0) there.connected.insert(from);
  receiver_.deliver(to, frame);
}

void network::break_connection(node_index from, node_index to) {
  tell_lost(from, to);
  tell_lost(to, from);
}

void network::tell_lost(node_index observer, node_index peer) {
  if (!random_.chance(options_.ends_noticed_percent, 100)) return;
  clock_.after(links_.delay(), [this, observer, peer, life = machines_[observer].life] {
    if (life == 0 || life != machines_[observer].life || links_.is_cut(peer, observer)) return;
    receiver_.connection_lost(observer, peer);
  });
}

void network::tell_refused(node_index observer, node_index by) {
  if (!random_.chance(options_.ends_noticed_percent, 100)) return;
  clock_.after(links_.delay(), [this, observer, by, life = machines_[observer].life] {
    if (life == 0 || life != machines_[observer].life || links_.is_cut(by, observer)) return;
    receiver_.connection_refused(observer, by);
  });
}

}  // namespace muster::sim::peers
