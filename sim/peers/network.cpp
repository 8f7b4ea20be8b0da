#include "sim/peers/network.hpp"

#include <algorithm>

namespace muster::sim::peers {

void network::process_started(node_index host) {
  hosts_[host].process_id = ++last_process_id_;
  hosts_[host].is_host_up = true;
  addresses_.forget(host);
}

void network::process_ended(node_index host, bool host_answers) {
  host_state& ended_host = hosts_[host];
  ended_host.process_id = 0;
  ended_host.is_host_up = host_answers;
  for (host_state& other_host : hosts_) other_host.connected.erase(host);
  for (const node_index other : std::exchange(ended_host.connected, {})) {
    if (host_answers) report_lost(other, host);
  }
}

void network::send(node_index from, node_index to, cluster::channel channel, cluster::shared_frame frame) {
  using failure = shared_addresses::failure;
  if (addresses_.is_misrouted(from, to)) return try_shared_endpoint(from, to, failure::refused, frame);
  if (addresses_.is_enabled() && links_.is_cut(from, to)) {
    return try_shared_endpoint(from, to, failure::no_answer, frame);
  }
  if (links_.is_cut(from, to) || links_.should_drop()) return;
  const std::uint64_t process_id = options_.keeps_order ? hosts_[to].process_id : 0;
  if (options_.keeps_order) {
    instant& arrival = last_arrivals_[{from, to, channel}];
    arrival = std::max(arrival, clock_.now() + links_.delay());
    clock_.at(arrival,
              [this, from, to, process_id, in_flight = std::move(frame)] { arrive(from, to, process_id, in_flight); });
    return;
  }
  if (links_.should_duplicate()) {
    clock_.after(links_.delay(),
                 [this, from, to, process_id, in_flight = frame] { arrive(from, to, process_id, in_flight); });
  }
  clock_.after(links_.delay(),
               [this, from, to, process_id, in_flight = std::move(frame)] { arrive(from, to, process_id, in_flight); });
}

void network::arrive(node_index from, node_index to, std::uint64_t process_id, const cluster::shared_frame& frame) {
  host_state& target = hosts_[to];
  if (target.process_id == 0) {
    if (addresses_.is_enabled()) {
      using failure = shared_addresses::failure;
      const bool refuses = target.is_host_up && !links_.is_cut(to, from);
      try_shared_endpoint(from, to, refuses ? failure::refused : failure::no_answer, frame);
    } else if (target.is_host_up) {
      report_refused(from, to);
    }
    return;
  }
  if (process_id != 0 && process_id != target.process_id) {
    return;  // The receiver has restarted since the frame was sent.
  }
  if (options_.disconnects_reported_percent > 0 && hosts_[from].process_id != 0) target.connected.insert(from);
  if (addresses_.is_enabled()) addresses_.record_reached(from, to);
  receiver_.deliver(to, frame);
}

void network::try_shared_endpoint(node_index from, node_index to, shared_addresses::failure at_own_endpoint,
                                  const cluster::shared_frame& frame) {
  clock_.after(links_.delay(), [this, from, to, at_own_endpoint, frame, process_id = hosts_[from].process_id] {
    if (process_id == 0 || process_id != hosts_[from].process_id) return;
    const node_index neighbour = (from + 1) % hosts_.size();
    const bool neighbour_answers =
        neighbour != to && hosts_[neighbour].process_id != 0 && !links_.is_cut(from, neighbour);
    const auto outcome = addresses_.dial(from, to, at_own_endpoint, neighbour_answers);
    if (outcome == shared_addresses::outcome::reaches_neighbour) {
      receiver_.deliver(neighbour, frame);
    } else if (outcome == shared_addresses::outcome::refused &&
               random_.chance(options_.disconnects_reported_percent, 100)) {
      receiver_.connection_refused(from, to);
    }
  });
}

void network::break_connection(node_index from, node_index to) {
  report_lost(from, to);
  report_lost(to, from);
}

void network::report_lost(node_index observer, node_index peer) {
  if (!random_.chance(options_.disconnects_reported_percent, 100)) return;
  clock_.after(links_.delay(), [this, observer, peer, process_id = hosts_[observer].process_id] {
    if (process_id == 0 || process_id != hosts_[observer].process_id || links_.is_cut(peer, observer)) return;
    receiver_.connection_lost(observer, peer);
  });
}

void network::report_refused(node_index observer, node_index peer) {
  if (!random_.chance(options_.disconnects_reported_percent, 100)) return;
  clock_.after(links_.delay(), [this, observer, peer, process_id = hosts_[observer].process_id] {
    if (process_id == 0 || process_id != hosts_[observer].process_id || links_.is_cut(peer, observer)) return;
    receiver_.connection_refused(observer, peer);
  });
}

}  // namespace muster::sim::peers
