#include "muster/net/connection.hpp"

#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "muster/net/sockets.hpp"
#include "muster/net/tls_rejection.hpp"

namespace muster::net {

class connection::opening : public std::enable_shared_from_this<opening> {
 public:
  opening(std::unique_ptr<connection> fresh, opened_callback on_done)
      : connection_{std::move(fresh)}, on_done_{std::move(on_done)} {}

  void advance() {
    if (!connection_) return;
    const auto awaited = connection_->continue_handshakes();
    if (!awaited) return give_up(awaited.error());
    if (!*awaited) return on_done_(std::move(connection_));
    connection_->context_->loop.when_ready(connection_->socket(), **awaited,
                                           [self = shared_from_this()] { self->advance(); });
  }
  void give_up(error reason) {
    if (std::exchange(connection_, nullptr)) on_done_(fail(std::move(reason)));
  }

 private:
  std::unique_ptr<connection> connection_;  // null once `on_done_` has been called
  const opened_callback on_done_;
};

void connection::open(const std::shared_ptr<socket_context>& context, os::file_descriptor socket, connection_side side,
                      opened_callback on_done) {
  const auto attempt = std::make_shared<opening>(
      std::unique_ptr<connection>{new connection{context, std::move(socket), side}}, std::move(on_done));
  attempt->advance();
  context->loop.after(context->connect_timeout, [weak = std::weak_ptr{attempt}] {
    if (const auto late = weak.lock()) late->give_up({errc::timed_out, "no answer within cluster.connect-timeout"});
  });
}

// Only the listening side and guests receive frames. The decoder accepts twice the frame size limit, so that a slightly
// oversized frame does not close the connection.
connection::connection(std::shared_ptr<socket_context> context, os::file_descriptor socket, connection_side side)
    : context_{std::move(context)},
      socket_{std::move(socket)},
      side_{side},
      decoder_{side == connection_side::listening || context_->is_guest ? 2 * context_->frame_bytes_max : 0} {
  if (context_->tls) tls_.emplace(context_->tls->current(), socket_.get(), side);
}

connection::~connection() {
  context_->loop.forget(socket());
  if (context_->poller) context_->poller->forget(socket());
}

result<std::optional<readiness>> connection::continue_handshakes() {
  if (tls_) {
    if (auto awaited = tls_->continue_handshake(); !awaited || *awaited) return awaited;
  }
  if (side_ == connection_side::listening) {
    if (write(validate_message()) != validate_message().size()) return socket_failure(ECONNRESET);
    return std::nullopt;
  }
  decoded_messages input;
  if (auto received = receive(input); !received) {
    const bool is_turned_away = tls_ && received.error().code == errc::io_error;
    return fail(is_turned_away ? own_certificate_rejected(closed_after_handshake) : std::move(received).error());
  }
  if (input.has_close) return socket_failure(ECONNRESET);
  return input.validations == 0 ? std::optional{readiness::readable} : std::nullopt;
}

result<void> connection::receive(decoded_messages& out) {
  // The buffer holds several pieces of a large message, which makes it too large for a stack.
  thread_local const auto buffer = std::make_unique_for_overwrite<std::array<std::uint8_t, std::size_t{256} * 1024>>();
  const auto size = read(*buffer);
  if (!size) return fail(size.error());
  is_drained_ = !tls_ && *size < buffer->size();  // TLS reads only one record, however much has arrived
  return decoder_.decode({buffer->data(), *size}, out);
}

result<std::size_t> connection::read(std::span<std::uint8_t> into) {
  if (tls_) return tls_->read(into);
  const auto size = ::recv(socket(), into.data(), into.size(), 0);
  if (size > 0) return static_cast<std::size_t>(size);
  if (size < 0 && errno == EAGAIN) return std::size_t{0};
  return socket_failure(size == 0 ? ECONNRESET : errno);
}

result<std::size_t> connection::write(const byte_parts& content) {
  if (tls_) return tls_->write({content.data(), content.size()});
  boost::container::static_vector<iovec, byte_parts::static_capacity> parts;
  for (const byte_view part : content) parts.push_back({const_cast<std::uint8_t*>(part.data()), part.size()});
  msghdr message{};
  message.msg_iov = parts.data();
  message.msg_iovlen = parts.size();
  const auto size = ::sendmsg(socket(), &message, MSG_NOSIGNAL);
  if (size >= 0) return static_cast<std::size_t>(size);
  if (errno == EAGAIN) return std::size_t{0};
  return socket_failure(errno);
}

}  // namespace muster::net
