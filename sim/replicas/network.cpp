#include "sim/replicas/network.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::replicas {

namespace {
constexpr duration stall_check_interval = std::chrono::milliseconds{200};
}

network::network(const options& settings, scheduler& clock, prng& random, trace& log, receiver& to)
    : options_{settings},
      clock_{clock},
      random_{random},
      log_{log},
      receiver_{to},
      links_{settings.nodes, random},
      lives_(settings.nodes, 0) {}

network::endpoint network::endpoint_of(peer_id peer) noexcept {
  return {static_cast<std::size_t>((peer.value() - 1) / 2), static_cast<std::size_t>((peer.value() - 1) % 2)};
}

void network::process_started(node_index at) { lives_[at] = ++lives_given_; }

void network::process_ended(node_index at) {
  const std::uint64_t life = std::exchange(lives_[at], 0);
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    for (end& end : connections_[index].ends) {
      if (end.life == life) {
        end.knows_broken = true;
        break_connection(index);
      }
    }
  }
}

peer_id network::connect(node_index from, node_index to) {
  connection made;
  made.ends[0].node = from;
  made.ends[0].life = lives_[from];
  made.ends[1].node = to;
  connections_.push_back(std::move(made));
  return id_at({connections_.size() - 1, 0});
}

bool network::is_open(peer_id peer) const { return !connections_[endpoint_of(peer).index].broken; }

node_index network::far_end(peer_id peer) const {
  const endpoint near = endpoint_of(peer);
  return connections_[near.index].ends[1 - near.side].node;
}

void network::send(peer_id to, bytes content) {
  const endpoint near = endpoint_of(to);
  const endpoint far{near.index, 1 - near.side};
  connection& used = connections_[near.index];
  if (used.broken) return;
  if (options_.style == style::streams) {
    end& receiving = used.ends[far.side];
    receiving.arriving.push_back(std::move(content));
    receiving.last_arrival = std::max(receiving.last_arrival, clock_.now() + links_.delay());
    clock_.at(receiving.last_arrival, [this, far] { stream_arrives(far); });
    return;
  }
  const bool cut = links_.is_cut(used.ends[near.side].node, used.ends[far.side].node);
  if (cut || links_.should_drop()) return;
  if (links_.should_duplicate()) {
    clock_.after(links_.delay(), [this, far, copy = content]() mutable { arrive(far, std::move(copy)); });
  }
  clock_.after(links_.delay(), [this, far, copy = std::move(content)]() mutable { arrive(far, std::move(copy)); });
}

void network::stream_arrives(const endpoint& to) {
  end& receiving = connections_[to.index].ends[to.side];
  const end& sending = connections_[to.index].ends[1 - to.side];
  if (receiving.knows_broken || receiving.arriving.empty()) return;
  if (links_.is_cut(sending.node, receiving.node)) {
    if (receiving.stalled_since == instant_never) {
      receiving.stalled_since = clock_.now();
    } else if (clock_.now() - receiving.stalled_since >= options_.stalled_stream_timeout) {
      receiving.arriving.clear();
      break_connection(to.index);
      return;
    }
    clock_.after(stall_check_interval, [this, to] { stream_arrives(to); });
    return;
  }
  receiving.stalled_since = instant_never;
  bytes content = std::move(receiving.arriving.front());
  receiving.arriving.pop_front();
  arrive(to, std::move(content));
}

void network::arrive(const endpoint& to, bytes content) {
  end& receiving = connections_[to.index].ends[to.side];
  if (receiving.knows_broken) return;
  const std::uint64_t life = lives_[receiving.node];
  if (receiving.life == 0) {
    if (life == 0) {
      receiving.knows_broken = true;  // Connection refused.
      break_connection(to.index);
      return;
    }
    receiving.life = life;
  }
  receiver_.deliver(receiving.node, id_at(to), std::move(content));
}

void network::break_connection(std::size_t index) {
  if (std::exchange(connections_[index].broken, true)) return;
  for (std::size_t side = 0; side < 2; ++side) {
    const end& end = connections_[index].ends[side];
    if (end.knows_broken || end.life == 0 || !random_.chance(options_.ends_noticed_percent, 100)) continue;
    clock_.after(links_.delay(), [this, receiver_end = endpoint{index, side}] { tell_gone(receiver_end, 0); });
  }
}

void network::tell_gone(const endpoint& receiver_end, int attempts) {
  end& end = connections_[receiver_end.index].ends[receiver_end.side];
  if (end.knows_broken || end.life == 0 || end.life != lives_[end.node]) return;
  // While the network is cut, this end cannot learn that the connection has broken. It learns that when the cut heals,
  // or when the connection times out after 20 attempts.
  if (links_.is_cut(connections_[receiver_end.index].ends[1 - receiver_end.side].node, end.node) && attempts < 20) {
    clock_.after(std::chrono::milliseconds{500},
                 [this, receiver_end, attempts] { tell_gone(receiver_end, attempts + 1); });
    return;
  }
  end.knows_broken = true;
  receiver_.peer_gone(end.node, id_at(receiver_end));
}

void network::break_random_connection() {
  std::vector<std::size_t> open;
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    if (!connections_[index].broken && connections_[index].ends[1].life != 0) open.push_back(index);
  }
  if (!open.empty()) break_connection(open[random_.below(open.size())]);
}

void network::always_report_disconnects() {
  options_.ends_noticed_percent = 100;
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    for (std::size_t side = 0; side < 2; ++side) {
      if (connections_[index].broken && !connections_[index].ends[side].knows_broken) {
        clock_.after(links_.delay(), [this, receiver_end = endpoint{index, side}] { tell_gone(receiver_end, 0); });
      }
    }
  }
}

}  // namespace muster::sim::replicas
