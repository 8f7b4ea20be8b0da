#include "muster/grid/ice/peers/address_dialler.hpp"

#include <utility>

#include <Ice/Ice.h>

#include "muster/ice/base/tls_plugin.hpp"
#include "muster/net/tls_dial.hpp"

namespace muster::grid::ice {

/// The state of one connection attempt, started by `dial`. The object lives until Ice's last callback, which may come
/// after the deadline.
class address_dialler::attempt : public std::enable_shared_from_this<attempt> {
 public:
  attempt(address_dialler& owner, const peer_address& address, peer_request request, outcome_handler done)
      : owner_{owner}, request_{std::move(request)}, done_{std::move(done)}, peer_{address, nullptr, nullptr} {
    if (!address.endpoint) return;
    // Add the host name to the connection id, so that Ice does not reuse a connection whose certificate was verified
    // for a different name.
    const auto id = request_.proxy->ice_getConnectionId() + (owner_.checks_host_of(address) ? address.name : "");
    request_.proxy =
        request_.proxy->ice_endpoints({address.endpoint})->ice_connectionId(id)->ice_connectionCached(false);
    key_ = id + address.endpoint->toString();
  }

  void start(instant deadline) {
    timer_ = owner_.strand_->at(deadline, std::bind_front(&attempt::time_out, shared_from_this()));
    on_strand (&attempt::connect)();
  }

 private:
  /// Returns a callback for Ice's threads that runs `handle` on the strand.
  template <typename... Arguments>
  std::function<void(Arguments...)> on_strand(void (attempt::*handle)(Arguments...)) {
    return [self = shared_from_this(), strand = owner_.strand_, handle](Arguments... arguments) {
      strand->post(std::bind_front(handle, self, arguments...));
    };
  }

  void connect() {
    if (!done_) return;
    if (peer_.address.is_unresolved()) return time_out();
    if (!begin_tls()) {
      constexpr std::chrono::milliseconds retry_delay{10};
      owner_.strand_->at(owner_.strand_->now() + retry_delay, on_strand(&attempt::connect));
      return;
    }
    has_joined_earlier_attempt_ = owner_.connecting_.contains(key_);
    owner_.connecting_.insert(key_);
    try {
      // Disable the invocation timeout, so that Ice calls back only when the handshake has finished.
      request_.proxy->ice_invocationTimeout(-1)->ice_getConnectionAsync(on_strand(&attempt::handle_connected),
                                                                        on_strand(&attempt::handle_connect_failure));
    } catch (const Ice::Exception&) {
      handle_connect_failure(std::current_exception());
    }
  }

  /// Registers the host name that TLS must check. Returns false if another attempt at this address expects a different
  /// name; this attempt must then wait.
  [[nodiscard]] bool begin_tls() {
    const auto& address = peer_.address;
    if (!address.is_secure()) return true;
    const int level = owner_.name_check_level_;
    tls_ = net::begin_tls_dial(address.host, address.port, {level > 0 ? address.name : "", /*sends_name=*/level > 1});
    if (tls_) earlier_handshakes_ = tls_->finished_handshakes;
    return tls_ != nullptr;
  }

  void end_connecting() {
    owner_.connecting_.erase(owner_.connecting_.find(key_));
    tls_.reset();
  }

  void handle_connect_failure(const std::exception_ptr& cause) {
    const bool is_turned_away =
        tls_ && tls_->finished_handshakes != earlier_handshakes_ && is_one_of<Ice::ConnectionLostException>(cause);
    end_connecting();
    // A close right after the TLS handshake suggests a rejected certificate. Report that only if it happens on the
    // retry, because on the first try the peer may just have been killed.
    if (is_turned_away && has_retried_) {
      return finish(
          std::unexpected{failed_attempt{peer_.address, cause, failed_attempt::finding::closed_after_handshake}});
    }
    // Ice merges concurrent attempts to connect. The shared attempt may have begun before the peer listened, so retry.
    has_joined_earlier_attempt_ || is_turned_away ? retry_once(cause) : give_up(cause);
  }

  void handle_connected(const Ice::ConnectionPtr& connection) {
    end_connecting();
    peer_.connection = connection;
    if (!done_) return discard_connection();
    try {
      const auto timeout = std::chrono::ceil<std::chrono::milliseconds>(request_.timeout);
      const auto bound = connection && peer_.address.endpoint ? request_.proxy->ice_fixed(connection) : request_.proxy;
      peer_.proxy = bound->ice_invocationTimeout(static_cast<int>(timeout.count()));
      if (request_.question) {
        return request_.question(peer_, on_strand(&attempt::handle_answer), on_strand(&attempt::handle_no_answer));
      }
    } catch (const Ice::Exception&) {
      return handle_no_answer(std::current_exception());
    }
    finish(peer_);
  }

  void handle_answer(const std::shared_ptr<Ice::ObjectPrx>& answer) {
    peer_.answer = answer;
    finish(peer_);
  }

  void handle_no_answer(const std::exception_ptr& cause) {
    // Close the connection. If the network has silently dropped it, TCP would need a quarter of an hour to notice, and
    // later requests would be lost.
    if (peer_.connection && is_one_of<Ice::InvocationTimeoutException>(cause)) {
      peer_.connection->close(Ice::ConnectionClose::Forcefully);
    }
    // Retry once if the connection was closed. A cached connection may have closed while this process was suspended,
    // which Ice notices only at the next request.
    const bool has_ended = is_one_of<Ice::ConnectionLostException, Ice::CloseConnectionException,
                                     Ice::ConnectionTimeoutException, Ice::ConnectionManuallyClosedException>(cause);
    has_ended ? retry_once(cause) : give_up(cause);
  }

  void retry_once(const std::exception_ptr& cause) { std::exchange(has_retried_, true) ? give_up(cause) : connect(); }

  void time_out() { give_up(silence_at(peer_.address).cause); }

  void give_up(const std::exception_ptr& cause) {
    discard_connection();
    finish(std::unexpected{failed_attempt{peer_.address, cause}});
  }

  void discard_connection() const {
    if (request_.is_exclusive && peer_.connection) peer_.connection->close(Ice::ConnectionClose::Gracefully);
  }

  void finish(const attempt_outcome& outcome) {
    owner_.strand_->cancel(timer_);
    request_.question = nullptr;
    if (done_) std::exchange(done_, nullptr)(outcome);
  }

  address_dialler& owner_;
  peer_request request_;
  outcome_handler done_;  ///< receives the attempt's outcome; null afterwards
  peer_contact peer_;
  std::string key_;
  os::strand::timer timer_;
  std::shared_ptr<const net::tls_dial> tls_;
  unsigned earlier_handshakes_{0};
  bool has_joined_earlier_attempt_{false};
  bool has_retried_{false};
};

address_dialler::address_dialler(const Ice::CommunicatorPtr& communicator, std::shared_ptr<os::strand> strand)
    : strand_{std::move(strand)},
      name_check_level_{communicator->getProperties()->getPropertyAsInt("IceSSL.CheckCertName")} {
  if (auto* const tls = muster::ice::tls_context_of(communicator)) net::enable_tls_dials(*tls);
}

void address_dialler::dial(const peer_address& address, peer_request request, instant deadline, outcome_handler done) {
  std::make_shared<attempt>(*this, address, std::move(request), std::move(done))->start(deadline);
}

bool address_dialler::checks_host_of(const peer_address& address) const {
  return name_check_level_ > 0 && address.is_secure();
}

}  // namespace muster::grid::ice
