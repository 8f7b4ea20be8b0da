#include "muster/grid/ice/replicas/replica_link.hpp"

#include <exception>
#include <utility>

#include "muster/grid/ice/trust/local_peers.hpp"
#include "muster/grid/replication/protocol/message_codec.hpp"
#include "muster/ice/base/byte_range.hpp"

namespace muster::grid::ice {

replica_link::replica_link(replication::peer_id id, Ice::ConnectionPtr connection, const Ice::Identity& remote,
                           std::size_t in_flight_bytes_max)
    : id_{id},
      connection_{std::move(connection)},
      twoway_{Ice::uncheckedCast<Muster::ReplicaPrx>(
          connection_->createProxy(remote)->ice_context(credentials_for(connection_)))},
      oneway_{twoway_->ice_oneway()},
      in_flight_bytes_max_{in_flight_bytes_max} {
  connection_->setACM(Ice::nullopt, Ice::ACMClose::CloseOff, Ice::ACMHeartbeat::HeartbeatAlways);
}

void replica_link::send(const replication::message& message, std::uint8_t version) {
  if (in_flight_bytes_.load() > in_flight_bytes_max_) {
    close();
    return;
  }
  for (auto& frame : replication::to_frames(replication::encode(message, version), ++last_message_number_)) {
    const auto frame_bytes = frame.size();
    in_flight_bytes_.fetch_add(frame_bytes);
    const auto self = shared_from_this();
    try {
      oneway_->deliverAsync(
          muster::ice::to_range(frame), nullptr,
          [](const std::exception_ptr&) {},  // The connection's close callback reports the failure.
          [self, frame_bytes](bool) { self->in_flight_bytes_.fetch_sub(frame_bytes); });
    } catch (const Ice::LocalException&) {
      return;  // The connection is closed or the communicator is destroyed. The close callback reports both.
    }
  }
}

result<std::optional<replication::message>> replica_link::receive(byte_view frame) {
  unanswered_questions_ = 0;
  auto assembled = assembly_.add(frame);
  if (!assembled) return fail(std::move(assembled).error());
  if (!*assembled) return std::optional<replication::message>{};
  auto message = replication::decode(**assembled);
  if (!message) return fail(std::move(message).error());
  return std::optional<replication::message>{std::move(*message)};
}

void replica_link::close() noexcept {
  try {
    connection_->close(Ice::ConnectionClose::Forcefully);
  } catch (const Ice::LocalException&) {
    // Ignore the exception, because the connection is closed already.
  }
}

}  // namespace muster::grid::ice
