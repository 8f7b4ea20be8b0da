#include "sim/replicas/network.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::replicas {

namespace {
constexpr duration stall_check_interval = std::chrono::milliseconds{200};
}

network::network(const options& settings, scheduler& clock, prng& random, receiver& message_receiver)
    : options_{settings},
      clock_{clock},
      random_{random},
      receiver_{message_receiver},
      links_{settings.nodes, random},
      process_ids_(settings.nodes, 0) {}

network::end_id network::end_id_of(peer_id peer) noexcept {
  return {static_cast<std::size_t>((peer.value() - 1) / 2), static_cast<std::size_t>((peer.value() - 1) % 2)};
}

void network::process_started(node_index machine) { process_ids_[machine] = ++last_process_id_; }

void network::process_ended(node_index machine) {
  const std::uint64_t process_id = std::exchange(process_ids_[machine], 0);
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    for (end& end : connections_[index].ends) {
      if (end.process_id == process_id) {
        end.knows_broken = true;
        break_connection(index);
      }
    }
  }
}

peer_id network::connect(node_index from, node_index to) {
  connection new_connection;
  new_connection.ends[0].node = from;
  new_connection.ends[0].process_id = process_ids_[from];
  new_connection.ends[1].node = to;
  connections_.push_back(std::move(new_connection));
  return peer_id_of({connections_.size() - 1, 0});
}

bool network::is_open(peer_id peer) const { return !connections_[end_id_of(peer).index].is_broken; }

node_index network::far_end(peer_id peer) const {
  const end_id near = end_id_of(peer);
  return connections_[near.index].ends[1 - near.side].node;
}

void network::send(peer_id to, bytes content) {
  const end_id near = end_id_of(to);
  const end_id far{near.index, 1 - near.side};
  connection& conn = connections_[near.index];
  if (conn.is_broken) return;
  if (options_.style == style::streams) {
    end& receiving = conn.ends[far.side];
    receiving.in_flight.push_back(std::move(content));
    receiving.last_arrival = std::max(receiving.last_arrival, clock_.now() + links_.delay());
    clock_.at(receiving.last_arrival, [this, far] { deliver_from_stream(far); });
    return;
  }
  const bool is_cut = links_.is_cut(conn.ends[near.side].node, conn.ends[far.side].node);
  if (is_cut || links_.should_drop()) return;
  if (links_.should_duplicate()) {
    clock_.after(links_.delay(), [this, far, copy = content]() mutable { deliver(far, std::move(copy)); });
  }
  clock_.after(links_.delay(), [this, far, copy = std::move(content)]() mutable { deliver(far, std::move(copy)); });
}

void network::deliver_from_stream(const end_id& to) {
  end& receiving = connections_[to.index].ends[to.side];
  const end& sending = connections_[to.index].ends[1 - to.side];
  if (receiving.knows_broken || receiving.in_flight.empty()) return;
  if (links_.is_cut(sending.node, receiving.node)) {
    if (receiving.stalled_since == instant_never) {
      receiving.stalled_since = clock_.now();
    } else if (clock_.now() - receiving.stalled_since >= options_.stalled_stream_timeout) {
      receiving.in_flight.clear();
      break_connection(to.index);
      return;
    }
    clock_.after(stall_check_interval, [this, to] { deliver_from_stream(to); });
    return;
  }
  receiving.stalled_since = instant_never;
  bytes content = std::move(receiving.in_flight.front());
  receiving.in_flight.pop_front();
  deliver(to, std::move(content));
}

void network::deliver(const end_id& to, bytes content) {
  end& receiving = connections_[to.index].ends[to.side];
  if (receiving.knows_broken) return;
  const std::uint64_t process_id = process_ids_[receiving.node];
  if (receiving.process_id == 0) {
    if (process_id == 0) {
      receiving.knows_broken = true;  // Connection refused.
      break_connection(to.index);
      return;
    }
    receiving.process_id = process_id;
  }
  receiver_.deliver(receiving.node, peer_id_of(to), std::move(content));
}

void network::break_connection(std::size_t index) {
  if (std::exchange(connections_[index].is_broken, true)) return;
  for (std::size_t side = 0; side < 2; ++side) {
    const end& end = connections_[index].ends[side];
    if (end.knows_broken || end.process_id == 0 || !random_.chance(options_.disconnects_reported_percent, 100)) {
      continue;
    }
    clock_.after(links_.delay(),
                 [this, receiver_end = end_id{index, side}] { report_disconnect(receiver_end, /*attempts=*/0); });
  }
}

void network::report_disconnect(const end_id& receiver_end, int attempts) {
  end& end = connections_[receiver_end.index].ends[receiver_end.side];
  if (end.knows_broken || end.process_id == 0 || end.process_id != process_ids_[end.node]) return;
  // A cut also blocks the notice that the connection has broken, so try again later. After 20 attempts, report the
  // disconnect despite the cut, as a timeout would.
  if (links_.is_cut(connections_[receiver_end.index].ends[1 - receiver_end.side].node, end.node) && attempts < 20) {
    clock_.after(std::chrono::milliseconds{500},
                 [this, receiver_end, attempts] { report_disconnect(receiver_end, attempts + 1); });
    return;
  }
  end.knows_broken = true;
  receiver_.peer_gone(end.node, peer_id_of(receiver_end));
}

void network::break_random_connection() {
  std::vector<std::size_t> open;
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    if (!connections_[index].is_broken && connections_[index].ends[1].process_id != 0) open.push_back(index);
  }
  if (!open.empty()) break_connection(open[random_.below(open.size())]);
}

void network::always_report_disconnects() {
  options_.disconnects_reported_percent = 100;
  for (std::size_t index = 0; index < connections_.size(); ++index) {
    for (std::size_t side = 0; side < 2; ++side) {
      if (connections_[index].is_broken && !connections_[index].ends[side].knows_broken) {
        clock_.after(links_.delay(),
                     [this, receiver_end = end_id{index, side}] { report_disconnect(receiver_end, /*attempts=*/0); });
      }
    }
  }
}

}  // namespace muster::sim::replicas
