#include "muster/net/dial.hpp"

#include <sys/socket.h>

#include <deque>
#include <utility>
#include <vector>

#include "muster/config/endpoint_text.hpp"
#include "muster/net/sockets.hpp"

namespace muster::net {
namespace {

class dialer : public std::enable_shared_from_this<dialer> {
 public:
  dialer(std::shared_ptr<socket_context> context, std::string address, const cluster_address& parsed,
         dial_callback on_done)
      : context_{std::move(context)},
        address_{std::move(address)},
        endpoints_{config::parse_endpoints(parsed.text).value()},
        on_done_{std::move(on_done)},
        plan_{context_->plan_dial(address_, endpoints_)} {}

  void try_next_endpoint() {
    const auto index = plan_.current();
    if (!index && plan_.is_refused()) return finish(fail(error{errc::unavailable, reason_}));
    if (!index) return finish(fail(rejection_.value_or(error{errc::io_error, reason_})));
    endpoint_ = *index;
    endpoint_failure_ = failure::wrong_peer;
    const config::endpoint_text& endpoint = endpoints_[endpoint_];
    if (is_websocket(endpoint.transport)) {
      return handle_error(
          {errc::unsupported,
           "WebSocket endpoints (ws and wss) need Ice; link muster::runtime instead of muster::actors"});
    }
    context_->loop.resolve(*endpoint.host, [self = shared_from_this(),
                                            port = std::stoi(endpoint.port)](result<std::vector<std::string>> hosts) {
      if (!hosts) return self->handle_failure(failure::no_answer, hosts.error().message);
      prefer_version_4(*hosts);
      for (auto& host : *hosts) self->candidates_.push_back({std::move(host), port});
      self->try_next_candidate();
    });
  }

 private:
  using failure = cluster::dial_plan::failure;
  struct handshake {
    int socket{-1};
    std::uint64_t number{0};  ///< incremented when a handshake begins or ends, so that stale timers do nothing
  };

  void try_next_candidate() {
    if (candidates_.empty()) {
      plan_.handle_failure(endpoint_failure_);
      return try_next_endpoint();
    }
    const socket_address peer = std::move(candidates_.front());
    candidates_.pop_front();
    auto socket = begin_connect(peer);
    if (!socket) return handle_error(socket.error());
    const bool leads_to_self = context_->leads_to_self({peer.host, peer.port}, local_address_of(socket->get()).host);
    if (!leads_to_self) watch_handshake(handshake_ = {socket->get(), handshake_.number + 1});
    connection::open(context_, *std::move(socket), connection_side::connecting,
                     [self = shared_from_this(), leads_to_self](result<std::unique_ptr<connection>> opened) {
                       ++self->handshake_.number;
                       if (!opened) return self->handle_error(opened.error());
                       self->handle_opened(*std::move(opened), leads_to_self);
                     });
  }

  /// Notifies the `transport_receiver` when TCP has connected, even if the handshake stalls, as it does if the peer's
  /// process is paused.
  void watch_handshake(handshake watched) {
    constexpr std::chrono::milliseconds interval{100};
    context_->loop.after(interval, [weak = weak_from_this(), watched] {
      const auto self = weak.lock();
      if (!self || self->handshake_.number != watched.number) return;
      sockaddr_storage peer{};
      socklen_t size = sizeof peer;
      if (::getpeername(watched.socket, reinterpret_cast<sockaddr*>(&peer), &size) != 0) {
        return self->watch_handshake(watched);
      }
      self->context_->receiver.handle_connection_accepted(self->address_);
    });
  }

  void handle_opened(std::unique_ptr<connection> open, bool leads_to_self) {
    if (context_->is_wrong_peer(address_, leads_to_self, open->peer_name())) {
      return handle_failure(failure::wrong_peer, "another node answers at this address");
    }
    if (!leads_to_self) context_->receiver.handle_connection_accepted(address_);
    finish(dialed_connection{std::move(open), leads_to_self, endpoint_});
  }

  void finish(result<dialed_connection> dialed) {
    context_->report_dialed(address_, dialed.transform([](const dialed_connection&) {}));
    on_done_(std::move(dialed));
  }

  void handle_error(const error& cause) {
    if (cause.code == errc::permission_denied) rejection_ = cause;
    handle_failure(cause.code == errc::unavailable ? failure::refused : failure::no_answer, cause.message);
  }

  void handle_failure(failure kind, const std::string& reason) {
    // An endpoint counts as having refused the connection only if none of its IP addresses failed with `no_answer`,
    // which covers every failure except a refusal and a wrong peer.
    if (kind != failure::wrong_peer && endpoint_failure_ != failure::no_answer) endpoint_failure_ = kind;
    if (reason_.empty() || (kind == failure::no_answer && !has_unanswered_attempt_)) reason_ = reason;
    has_unanswered_attempt_ = has_unanswered_attempt_ || kind == failure::no_answer;
    try_next_candidate();
  }

  const std::shared_ptr<socket_context> context_;
  const std::string address_;
  const std::vector<config::endpoint_text> endpoints_;
  const dial_callback on_done_;
  cluster::dial_plan plan_;
  std::size_t endpoint_{0};                // the index of the current endpoint
  std::deque<socket_address> candidates_;  // the current endpoint's untried addresses
  failure endpoint_failure_{};             // the combined result of the current endpoint's addresses so far
  std::string reason_;                     // the error to log: the first `no_answer`, or else the first failure
  bool has_unanswered_attempt_{false};
  std::optional<error> rejection_;  // set if either side has rejected the other's certificate
  handshake handshake_;
};

}  // namespace

void dial(const std::shared_ptr<socket_context>& context, std::string address, const cluster_address& parsed,
          dial_callback on_done) {
  context->loop.post([context, address = std::move(address), parsed, on_done = std::move(on_done)] {
    std::make_shared<dialer>(context, address, parsed, on_done)->try_next_endpoint();
  });
}

}  // namespace muster::net
