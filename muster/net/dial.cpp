#include "muster/net/dial.hpp"

#include <deque>
#include <utility>
#include <vector>

#include "muster/config/endpoint_text.hpp"
#include "muster/net/sockets.hpp"

namespace muster::net {
namespace {

class dialer : public std::enable_shared_from_this<dialer> {
 public:
  dialer(std::shared_ptr<socket_context> context, const cluster_address& address, dial_callback on_done)
      : context_{std::move(context)},
        endpoints_{config::parse_endpoints(address.text).value()},
        on_done_{std::move(on_done)} {}

  void try_next() {
    if (!candidates_.empty()) return connect_to_next_candidate();
    if (next_endpoint_ == endpoints_.size()) return on_done_(fail(failure_));
    const config::endpoint_text& endpoint = endpoints_[next_endpoint_++];
    if (is_websocket(endpoint.transport)) {
      return handle_failure({errc::unsupported, "ws and wss need Ice; link muster::runtime, not muster::actors"});
    }
    context_->loop.resolve(*endpoint.host, [self = shared_from_this(),
                                            port = std::stoi(endpoint.port)](result<std::vector<std::string>> hosts) {
      if (!hosts) return self->handle_failure(hosts.error());
      prefer_version_4(*hosts);
      for (auto& host : *hosts) self->candidates_.push_back({std::move(host), port});
      self->try_next();
    });
  }

 private:
  void connect_to_next_candidate() {
    const socket_address peer = std::move(candidates_.front());
    candidates_.pop_front();
    auto socket = begin_connect(peer);
    if (!socket) return handle_failure(socket.error());
    const bool leads_to_self = context_->leads_to_self({peer.host, peer.port}, local_address_of(socket->get()).host);
    connection::open(context_, *std::move(socket), connection_side::connecting,
                     [self = shared_from_this(), leads_to_self](result<std::unique_ptr<connection>> opened) {
                       if (!opened) return self->handle_failure(opened.error());
                       self->on_done_(dialed_connection{*std::move(opened), leads_to_self});
                     });
  }

  void handle_failure(const error& reason) {
    if (failure_.message.empty() || failure_.code == errc::unavailable) failure_ = reason;
    try_next();
  }

  const std::shared_ptr<socket_context> context_;
  const std::vector<config::endpoint_text> endpoints_;
  const dial_callback on_done_;
  std::size_t next_endpoint_{0};
  std::deque<socket_address> candidates_;  // the untried addresses of the current endpoint
  error failure_;
};

}  // namespace

void dial(const std::shared_ptr<socket_context>& context, const cluster_address& address, dial_callback on_done) {
  context->loop.post(
      [attempt = std::make_shared<dialer>(context, address, std::move(on_done))] { attempt->try_next(); });
}

}  // namespace muster::net
