#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/replication/protocol/messages.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/links.hpp"
#include "sim/trace.hpp"

namespace muster::sim::replicas {

using grid::replication::peer_id;

/// The network between the machines. It delays, loses, duplicates and reorders messages, and each direction of a link
/// can be cut separately. When a process ends, the network tells the peers of that process after a delay.
class network {
 public:
  /// Receives the messages for running processes.
  class receiver {
   public:
    virtual ~receiver() = default;
    virtual void deliver(node_index machine, peer_id from, bytes content) = 0;
    virtual void peer_gone(node_index machine, peer_id peer) = 0;
  };

  enum class style : std::uint8_t {
    datagrams,  ///< messages are independent: they may be lost, duplicated and reordered
    streams,    ///< like TCP: messages arrive in order, and wait during a cut until it heals or the connection breaks
  };

  struct options {
    std::size_t nodes{0};
    network::style style{network::style::datagrams};
    /// The chance, in percent, that a process is told when its connection breaks. Otherwise it notices only silence.
    std::uint32_t disconnects_reported_percent{100};
    /// A stream breaks when a cut has held up its messages for this long.
    duration stalled_stream_timeout{std::chrono::seconds{8}};
  };

  network(const options& settings, scheduler& clock, prng& random, receiver& message_receiver);

  void process_started(node_index machine);
  void process_ended(node_index machine);

  /// Opens a connection from the process at `from` to the machine `to`. When the first message arrives there, the
  /// process that is then running accepts the connection. If no process runs there, the connection breaks.
  [[nodiscard]] peer_id connect(node_index from, node_index to);
  [[nodiscard]] bool is_open(peer_id peer) const;
  /// The machine at the other end.
  [[nodiscard]] node_index far_end(peer_id peer) const;
  /// `to` is the sender's id for the connection. The receiver knows the same connection by another id.
  void send(peer_id to, bytes content);

  [[nodiscard]] sim::links& links() noexcept { return links_; }
  /// Resets a random open connection, if there is one.
  void break_random_connection();
  /// From now on, tells the processes about every broken connection, including those that broke earlier.
  void always_report_disconnects();

 private:
  /// One end of a connection.
  struct end {
    node_index node{0};
    std::uint64_t process_id{0};  ///< 0 until a process accepts the connection
    bool knows_broken{false};     ///< this end knows that the connection is broken, and receives nothing any more
    std::deque<bytes> in_flight;  ///< streams: the messages in flight to this end
    instant last_arrival{};
    instant stalled_since{instant_never};
  };
  /// `ends[0]` opened the connection. Each end has its own `peer_id`; see `peer_id_of`.
  struct connection {
    end ends[2];
    bool is_broken{false};
  };

  struct end_id {
    std::size_t index;  ///< in `connections_`
    std::size_t side;   ///< in `connection::ends`
  };
  [[nodiscard]] static end_id end_id_of(peer_id peer) noexcept;
  [[nodiscard]] static peer_id peer_id_of(const end_id& location) noexcept {
    return peer_id{2 * location.index + location.side + 1};
  }
  /// `to` is the receiving end.
  void deliver(const end_id& to, bytes content);
  void deliver_from_stream(const end_id& to);
  void break_connection(std::size_t index);
  /// Tells the process at `receiver_end` that its connection has broken. If the link is cut, tries again later.
  /// `attempts` counts the earlier tries.
  void report_disconnect(const end_id& receiver_end, int attempts);

  options options_;
  scheduler& clock_;
  prng& random_;
  receiver& receiver_;
  sim::links links_;
  std::vector<connection> connections_;
  std::vector<std::uint64_t> process_ids_;  ///< for each machine, the id of its running process; 0 if there is none
  std::uint64_t last_process_id_{0};
};

}  // namespace muster::sim::replicas
