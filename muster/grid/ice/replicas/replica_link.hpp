#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <Ice/Ice.h>
#include <Muster/Replica.h>

#include "muster/grid/replication/protocol/framing.hpp"
#include "muster/grid/replication/protocol/messages.hpp"

namespace muster::grid::ice {

/// One connection between two replicas, used for messages in both directions. Either side may have opened it.
///
/// Messages are oneway requests and arrive in the order of `send`: Ice keeps the order on the connection, and the peer
/// dispatches them on one thread. Ice's send queue has no bound. So this class counts the queued bytes, and closes the
/// connection if they exceed `in_flight_bytes_max`. That happens when the peer stops reading.
class replica_link : public std::enable_shared_from_this<replica_link> {
 public:
  /// Turns on heartbeats for `connection` and turns off Ice's idle timeout. That timeout would not detect a dead
  /// connection anyway, because Ice counts its own writes as activity. `try_begin_question` detects one instead.
  replica_link(replication::peer_id id, Ice::ConnectionPtr connection, const Ice::Identity& remote,
               std::size_t in_flight_bytes_max);

  [[nodiscard]] replication::peer_id id() const noexcept { return id_; }
  [[nodiscard]] const Ice::ConnectionPtr& connection() const noexcept { return connection_; }
  /// A twoway proxy to the replica at the other end, bound to this connection.
  [[nodiscard]] const std::shared_ptr<Muster::ReplicaPrx>& remote() const noexcept { return twoway_; }

  /// Sends a message, or closes the connection if more than `in_flight_bytes_max` bytes are already queued. The caller
  /// learns of that through the connection's close callback. A single message may be larger than the limit. Any thread
  /// may send, but only the registry's strand may send a message that is large enough to need several frames.
  void send(const replication::message& message, std::uint8_t version);

  /// Counts a question (a `describe` message) that is about to be sent. Returns false if `unanswered_questions_max`
  /// questions were sent since the last frame arrived. The caller should then open a new connection, because the
  /// network may be silently dropping the packets of this one.
  [[nodiscard]] bool try_begin_question() noexcept {
    return unanswered_questions_.fetch_add(1) < unanswered_questions_max;
  }

  /// Takes a received frame, on the connection's dispatch thread. Returns the message if this frame completes one.
  /// Fails if `frame_assembly::add` or `replication::decode` fails; the caller must then close the connection.
  [[nodiscard]] result<std::optional<replication::message>> receive(byte_view frame);

  void close() noexcept;

 private:
  static constexpr unsigned unanswered_questions_max = 2;

  const replication::peer_id id_;
  const Ice::ConnectionPtr connection_;
  std::shared_ptr<Muster::ReplicaPrx> twoway_;
  std::shared_ptr<Muster::ReplicaPrx> oneway_;
  const std::size_t in_flight_bytes_max_;
  std::atomic<std::size_t> in_flight_bytes_{0};
  std::atomic<unsigned> unanswered_questions_{0};
  std::atomic<std::uint64_t> last_message_number_{0};
  replication::frame_assembly assembly_;  // used by the dispatch thread only
};

}  // namespace muster::grid::ice
