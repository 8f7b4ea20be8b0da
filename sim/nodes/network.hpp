#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "muster/grid/node/protocol/messages.hpp"
#include "sim/links.hpp"
#include "sim/nodes/run_state.hpp"

namespace muster::sim::nodes {

/// One direction of a connection. Like TCP it keeps the order, and holds messages back while the network is cut.
template <typename Message>
class stream {
 public:
  stream(run_state& run, const links& cuts, node_index from, node_index to)
      : run_{run}, cuts_{cuts}, from_{from}, to_{to} {}

  void send(Message message) { push(std::move(message)); }
  /// The receiver sees the close after the messages that were sent before.
  void close() {
    push(std::nullopt);
    is_closed_ = true;
  }
  /// Drops the messages in flight and closes the stream.
  void reset() {
    for (auto& entry : in_flight_) entry.second.reset();
    close();
  }
  [[nodiscard]] bool is_closed() const noexcept { return is_closed_; }

  /// Called with each message, and with an empty value when the stream has closed.
  std::function<void(std::optional<Message>)> receiver;

 private:
  static constexpr duration retransmission_interval = std::chrono::milliseconds{300};

  void push(std::optional<Message> message) {
    if (is_closed_) return;
    in_flight_.emplace_back(run_.clock.now() + run_.delay(run_.settings.network_delay_max), std::move(message));
    if (in_flight_.size() == 1) deliver_at(in_flight_.front().first);
  }

  void deliver_at(instant time) {
    run_.clock.at(time, [this] {
      if (cuts_.is_cut(from_, to_)) {
        deliver_at(run_.clock.now() + retransmission_interval);
        return;
      }
      auto message = std::move(in_flight_.front().second);
      in_flight_.pop_front();
      if (!in_flight_.empty()) deliver_at(in_flight_.front().first);
      if (receiver) receiver(std::move(message));
    });
  }

  run_state& run_;
  const links& cuts_;
  node_index from_;
  node_index to_;
  std::deque<std::pair<instant, std::optional<Message>>> in_flight_;
  bool is_closed_{false};
};

struct connection {
  stream<grid::node::protocol::to_replica> to_replica;
  stream<grid::node::protocol::to_node> to_node;
};

/// All connections of a run. The machines are numbered: first the replicas, then the nodes.
class network {
 public:
  explicit network(run_state& run) : run_{run}, cuts_{run.settings.replicas + run.settings.nodes, run.random} {}

  [[nodiscard]] connection& connect(node_index node, node_index replica) {
    return connections_.emplace_back(connection{{run_, cuts_, node, replica}, {run_, cuts_, replica, node}});
  }

  void reset_some() {
    for (auto& conn : connections_) {
      if (conn.to_node.is_closed() || !run_.random.chance(1, 2)) continue;
      conn.to_replica.reset();
      conn.to_node.reset();
    }
  }

  [[nodiscard]] links& cuts() noexcept { return cuts_; }

 private:
  run_state& run_;
  links cuts_;
  std::deque<connection> connections_;
};

}  // namespace muster::sim::nodes
