#include "muster/net/guest_connection.hpp"

#include <utility>

#include "muster/base/format.hpp"
#include "muster/net/dial.hpp"

namespace muster::net {
namespace {

constexpr std::string_view adopted_prefix = "guest ";

}  // namespace

bool guest_connection::handles_address(const socket_context& context, std::string_view address) noexcept {
  return context.is_guest || address.starts_with(adopted_prefix);
}

std::shared_ptr<guest_connection> guest_connection::find(const socket_context& context, const std::string& address) {
  return context.guest_connections.with([&](const auto& guest_connections) {
    const auto found = guest_connections.find(address);
    return found != guest_connections.end() ? found->second.lock() : nullptr;
  });
}

std::shared_ptr<guest_connection> guest_connection::open(const std::shared_ptr<socket_context>& context,
                                                         const std::string& address) {
  const auto parsed = context->usable_address(address);
  if (!parsed) return nullptr;
  auto opened = std::make_shared<guest_connection>(context, address);
  if (!context->guest_connections.with(
          [&](auto& guest_connections) { return guest_connections.try_emplace(address, opened).second; })) {
    return find(*context, address);
  }
  dial(context, address, *parsed, [opened](result<dialed_connection> dialed) {
    dialed ? opened->handle_dialed(std::move(dialed->open)) : opened->fail(dialed.error().message);
  });
  return opened;
}

void guest_connection::handle_dialed(std::unique_ptr<connection> dialed) {
  peer_name_ = dialed->peer_name();
  if (context_->is_secure && peer_name_.empty()) {
    return fail("its certificate has no node name; give that member a certificate with its name");
  }
  if (dialed->write(visit_message()) != visit_message().size()) return fail({});
  context_->loop.forget(dialed->socket());  // otherwise each frame would also wake the event loop
  {
    const mutex_guard lock{mutex_};
    if (is_closed_ || context_->is_stopped) return;
    connection_ = std::move(dialed);
    can_write_ = true;
    write_queued();
  }
  deliver({});
}

void guest_connection::adopt(const std::shared_ptr<socket_context>& context, std::unique_ptr<connection> visited,
                             std::vector<bytes> frames) {
  const auto adopted = std::make_shared<guest_connection>(
      context, fmt::format("{}{}", adopted_prefix, ++context->adopted_guest_connections));
  adopted->peer_name_ = visited->peer_name();
  {
    const mutex_guard lock{adopted->mutex_};
    adopted->connection_ = std::move(visited);
    adopted->can_write_ = true;
  }
  context->guest_connections.with(
      [&](auto& guest_connections) { guest_connections.emplace(adopted->address_, adopted); });
  context->is_stopped ? adopted->close() : adopted->deliver(std::move(frames));
}

cluster::send_outcome guest_connection::send(const cluster::shared_frame& frame) {
  const mutex_guard lock{mutex_};
  if (!queue_.push(frame, context_->in_flight_bytes_max)) return cluster::send_outcome::refused;
  write_queued();
  return cluster::send_outcome::accepted;
}

void guest_connection::write_queued() {
  while (can_write_ && connection_) {
    const byte_parts content = queue_.next_bytes();
    if (content.empty()) return;
    const auto written = connection_->write(content);
    can_write_ = written && *written != 0;
    if (can_write_) queue_.handle_written(*written);
    // If the write has failed, let `read` close the connection, because the remaining input may give the reason.
    if (can_write_ || !written) continue;
    context_->loop.when_ready(connection_->socket(), readiness::writable, [self = shared_from_this()] {
      const mutex_guard lock{self->mutex_};
      self->can_write_ = true;
      self->write_queued();
    });
  }
}

void guest_connection::read() {
  decoded_messages input;
  mutex_lock lock{mutex_};
  if (!connection_) return;
  const bool is_open = connection_->receive(input) && !input.has_close;
  lock.unlock();
  if (is_open) return deliver(std::move(input.frames));
  context_->receiver.handle_guest_connection_frames(address_, std::move(input.frames), peer_name_);
  fail(input.has_reply ? "it does not accept guests, because it runs a release before 0.6.0 or uses Ice's transport"
                       : "");
}

void guest_connection::deliver(std::vector<bytes> frames) {
  context_->receiver.handle_guest_connection_frames(address_, std::move(frames), peer_name_);
  task next = [self = shared_from_this()] { self->read(); };
  mutex_lock lock{mutex_};
  if (!connection_) return;
  if (!context_->poller) return context_->loop.when_ready(connection_->socket(), readiness::readable, std::move(next));
  if (context_->poller->when_readable(connection_->socket(), std::move(next), connection_->is_drained())) return;
  lock.unlock();
  fail({});
}

void guest_connection::fail(std::string_view reason) {
  if (is_closed_) return;
  close();
  context_->receiver.handle_guest_connection_ended(address_, reason);
}

void guest_connection::close() {
  if (is_closed_.exchange(true)) return;
  context_->guest_connections.with([&](auto& guest_connections) { guest_connections.erase(address_); });
  const mutex_guard lock{mutex_};
  connection_ = nullptr;
}

}  // namespace muster::net
