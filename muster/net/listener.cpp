#include "muster/net/listener.hpp"

#include <chrono>
#include <utility>

#include "muster/net/cluster_address.hpp"
#include "muster/net/listening_sockets.hpp"
#include "muster/net/sockets.hpp"

namespace muster::net {
namespace {

/// Failures to accept that are less than this far apart belong to one outage, which is logged once. A success does not
/// end the outage, because a process at its limit accepts one connection for each file descriptor that becomes free.
constexpr duration outage_gap = std::chrono::minutes{1};

/// In an idle cluster, heartbeats take most of a node's CPU time. So a node with many connections sends fewer. That is
/// acceptable because a large cluster waits longer for a silent member anyway.
int heartbeats_per_silence_timeout(std::size_t connection_count) {
  constexpr std::size_t many_connections = 64;
  return connection_count > many_connections ? 2 : 4;
}

}  // namespace

result<std::string> listener::bind(const std::vector<config::endpoint_text>& endpoints) {
  std::string out;
  for (const auto& endpoint : endpoints) {
    const std::string host = endpoint.host.value_or("");
    auto opened = open_listener(host, static_cast<std::uint16_t>(endpoint.port.empty() ? 0 : std::stoi(endpoint.port)));
    if (!opened) return fail(opened.error());
    const mutex_guard lock{mutex_};
    for (auto& socket : opened->streams) {
      context_->listeners.push_back({local_address_of(socket.get()).host, opened->port});
      sockets_.push_back(std::move(socket));
    }
    const auto& bound = context_->listeners.back().host;
    for (const auto& published : is_wildcard(host) ? interface_addresses(bound) : std::vector{host}) {
      if (!out.empty()) out += ':';
      out += format_endpoint(endpoint.transport, published, std::to_string(opened->port));
    }
  }
  return out;
}

void listener::start(std::string address) {
  const mutex_guard lock{mutex_};
  address_ = std::move(address);
  for (const auto& socket : sockets_) {
    context_->loop.post([self = shared_from_this(), number = socket.get()] { self->accept(number); });
  }
  context_->loop.post([self = shared_from_this()] { self->send_heartbeats(); });
}

void listener::close() {
  const mutex_guard lock{mutex_};
  for (const auto& socket : std::exchange(sockets_, {})) context_->loop.forget(socket.get());
  for (const auto& weak : std::exchange(links_, {})) {
    if (const auto link = weak.lock()) link->close();
  }
}

void listener::accept(int socket) {
  const auto self = shared_from_this();
  const auto again = [self, socket] { self->accept(socket); };
  mutex_lock lock{mutex_};
  if (sockets_.empty()) return;
  auto accepted = accept_from(socket);
  if (!accepted) {
    handle_failure(accepted.error());
    return context_->loop.after(accept_pause, again);
  }
  context_->loop.when_ready(socket, readiness::readable, again);
  lock.unlock();
  if (!*accepted || context_->must_appear_absent()) return;
  // A failed handshake is not logged here, because the connecting node logs it.
  connection::open(context_, *std::move(accepted), connection_side::listening,
                   [self](result<std::unique_ptr<connection>> opened) {
                     if (opened) self->handle_opened(*std::move(opened));
                   });
}

void listener::handle_failure(const error& cause) {
  const auto now = context_->now();
  if (now < std::exchange(outage_end_, now + outage_gap)) return;
  context_->log.write(event{severity::warning, "node_not_reached"}
                          .with("address", address_)
                          .with("why", "this node cannot accept connections: " + cause.message)
                          .with("message",
                                "this node failed to accept an incoming connection, and keeps trying; if other nodes "
                                "cannot reach it, check its limit of open files (ulimit -n) and its memory"));
}

void listener::handle_opened(std::unique_ptr<connection> open) {
  const auto link = std::make_shared<incoming_link>(context_, std::move(open));
  link->await_input();
  const mutex_guard lock{mutex_};
  sockets_.empty() ? link->close() : links_.push_back(link);
}

void listener::send_heartbeats() {
  const mutex_guard lock{mutex_};
  std::erase_if(links_, [](const auto& weak) { return weak.expired(); });
  for (const auto& weak : links_) {
    if (const auto link = weak.lock()) link->send_heartbeat();
  }
  context_->loop.after(context_->silence_timeout / heartbeats_per_silence_timeout(links_.size()),
                       [self = shared_from_this()] { self->send_heartbeats(); });
}

}  // namespace muster::net
