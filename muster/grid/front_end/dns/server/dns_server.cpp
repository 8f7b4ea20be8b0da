#include "muster/grid/front_end/dns/server/dns_server.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <list>
#include <optional>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>
#include "muster/grid/daemon/http/accept_loop.hpp"
#include "muster/grid/daemon/http/asio_sockets.hpp"
#include "muster/grid/daemon/http/loop_inbox.hpp"
#include "muster/grid/front_end/dns/server/datagram_batch.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::front_end::dns {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using error_code = boost::system::error_code;

constexpr std::size_t dns_streams_max = 512;
constexpr std::chrono::seconds dns_stream_timeout{10};

/// Calls the handler, and keeps the queries that it postpones. Only the server's thread uses it.
class dns_dispatcher {
 public:
  dns_dispatcher(dns_server::handler answer, std::size_t waiting_max, daemon::full_port_log& log,
                 asio::io_context& context)
      : answer_{std::move(answer)},
        waiting_max_{waiting_max},
        log_{log},
        inbox_{std::make_shared<daemon::loop_inbox>(context)} {}
  dns_dispatcher(const dns_dispatcher&) = delete;
  dns_dispatcher& operator=(const dns_dispatcher&) = delete;
  ~dns_dispatcher() { inbox_->close(); }

  /// Runs the handler, and calls `send` once on this thread, now or later. Empty bytes mean that there is no reply.
  template <typename Send>
  void dispatch(byte_view query, const config::ip_address& sender, bool is_stream, Send send) {
    bool waits = false;
    const auto postpone = [&]() -> dns_server::late_reply {
      if (waits) return {};
      if (waiting_.size() >= waiting_max_) {
        log_.write(fmt::format(
            "{} DNS queries are waiting for their services, which is the limit, so further ones fail", waiting_max_));
        return {};
      }
      waits = true;
      return add_waiting(send);
    };
    auto reply = answer_(query, sender, is_stream, std::cref(postpone));
    if (!waits) send(std::move(reply));
  }
  [[nodiscard]] bool has_waiting() const noexcept { return !waiting_.empty(); }

 private:
  dns_server::late_reply add_waiting(std::function<void(bytes)> send) {
    waiting_.emplace(++last_id_, std::move(send));
    const auto finish = [this, inbox = inbox_, id = last_id_](bytes reply) {
      inbox->post([this, id, reply = std::move(reply)]() mutable {
        if (const auto entry = waiting_.extract(id)) entry.mapped()(std::move(reply));
      });
    };
    const std::shared_ptr<void> on_last_copy{nullptr, [finish](void*) { finish({}); }};
    return [finish, on_last_copy](bytes reply) { finish(std::move(reply)); };
  }

  const dns_server::handler answer_;
  const std::size_t waiting_max_;
  daemon::full_port_log& log_;
  const std::shared_ptr<daemon::loop_inbox> inbox_;
  std::unordered_map<std::uint64_t, std::function<void(bytes)>> waiting_;
  std::uint64_t last_id_{0};
};

class dns_stream;

/// The state that all TCP connections of a DNS server share.
struct stream_pool {
  std::set<dns_stream*> open;
  /// The sockets for the next process; set once a reload begins. Each connection moves its socket here when it is idle.
  std::optional<std::vector<os::file_descriptor>> handed_over;
};

/// A TCP connection. Each message has a two-byte length prefix.
class dns_stream : public std::enable_shared_from_this<dns_stream> {
 public:
  dns_stream(tcp::socket socket, const config::ip_address& sender, dns_dispatcher& dispatcher, stream_pool& pool)
      : socket_{std::move(socket)}, sender_{sender}, dispatcher_{dispatcher}, pool_{pool} {
    pool_.open.insert(this);
  }
  dns_stream(const dns_stream&) = delete;
  dns_stream& operator=(const dns_stream&) = delete;
  ~dns_stream() { pool_.open.erase(this); }

  void hand_over_if_idle() {
    error_code ignored;
    if (is_idle_ && socket_.is_open()) pool_.handed_over->emplace_back(socket_.release(ignored));
  }

  void await_query() {
    is_idle_ = true;
    if (pool_.handed_over) return hand_over_if_idle();
    timer_.expires_after(dns_stream_timeout);
    timer_.async_wait([weak = weak_from_this()](error_code failure) {
      if (const auto self = weak.lock(); self && !failure) self->socket_.close(failure);
    });
    socket_.async_wait(tcp::socket::wait_read, [self = shared_from_this()](error_code failure) {
      self->is_idle_ = false;
      if (!failure) self->read(2, &dns_stream::read_query);
    });
  }

 private:
  std::function<void(error_code, std::size_t)> then(void (dns_stream::*step)()) {
    return [self = shared_from_this(), step](error_code failure, std::size_t) {
      if (!failure) std::invoke(step, *self);
    };
  }
  void read(std::size_t size, void (dns_stream::*step)()) {
    message_.resize(size);
    asio::async_read(socket_, asio::buffer(message_), then(step));
  }
  void read_query() {
    const auto size = std::size_t{message_[0]} << 8U | message_[1];
    if (size <= query_bytes_max) read(size, &dns_stream::dispatch);
  }
  void dispatch() {
    dispatcher_.dispatch(message_, sender_, /*is_stream=*/true,
                         [self = shared_from_this()](bytes reply) { self->send(std::move(reply)); });
  }
  void send(bytes reply) {
    message_ = std::move(reply);
    const auto size = message_.size();
    if (size == 0) return;
    message_.insert(message_.begin(), {static_cast<std::uint8_t>(size >> 8U), static_cast<std::uint8_t>(size)});
    asio::async_write(socket_, asio::buffer(message_), then(&dns_stream::await_query));
  }

  tcp::socket socket_;
  asio::steady_timer timer_{socket_.get_executor()};
  const config::ip_address sender_;
  dns_dispatcher& dispatcher_;
  stream_pool& pool_;
  bool is_idle_{false};
  bytes message_;
};

class asio_dns_server final : public dns_server {
 public:
  asio_dns_server(const options& settings, net::listening_sockets sockets, std::vector<os::file_descriptor> connections,
                  handler answer)
      : networks_{settings.stream_networks},
        log_{settings.log},
        port_{sockets.port},
        acceptor_{context_, std::move(sockets.streams), std::bind_front(&asio_dns_server::start_stream, this)},
        dispatcher_{std::move(answer), settings.waiting_max, log_, context_} {
    for (auto& connection : connections) start_stream(daemon::to_asio<tcp::socket>(context_, std::move(connection)));
    for (auto& socket : sockets.datagrams) {
      await_datagrams(datagrams_.emplace_back(daemon::to_asio<udp::socket>(context_, std::move(socket))));
    }
    thread_ = os::start_thread<std::jthread>("dns", [this] { context_.run(); });
  }
  ~asio_dns_server() override { context_.stop(); }

  std::uint16_t port() const noexcept override { return port_; }

  void hand_over(std::chrono::steady_clock::time_point deadline, daemon::passed_sockets& out) override {
    asio::post(context_, [this, deadline] {
      streams_.handed_over = acceptor_.release();
      for (auto* stream : streams_.open) stream->hand_over_if_idle();
      await_answers(deadline);
    });
    thread_.join();
    for (auto& socket : datagrams_) streams_.handed_over->emplace_back(socket.release());
    out.add(*std::move(streams_.handed_over));
  }

 private:
  /// Stops the thread once all queries are answered, or at the deadline. Pauses before the first check, because a
  /// connection may have been accepted but not yet started.
  void await_answers(std::chrono::steady_clock::time_point deadline) {
    poll_timer_.expires_after(std::chrono::milliseconds{2});
    poll_timer_.async_wait([this, deadline](error_code) {
      const bool is_done = streams_.open.empty() && !dispatcher_.has_waiting();
      is_done || std::chrono::steady_clock::now() >= deadline ? context_.stop() : await_answers(deadline);
    });
  }

  void start_stream(tcp::socket socket) {
    error_code failure;
    const auto sender = daemon::to_ip_address(socket.remote_endpoint(failure).address());
    if (failure || !is_in_any(networks_, sender)) return;
    if (streams_.open.size() >= dns_streams_max) return log_.write_connections(dns_streams_max);
    std::make_shared<dns_stream>(std::move(socket), sender, dispatcher_, streams_)->await_query();
  }

  void await_datagrams(udp::socket& socket) {
    socket.async_wait(udp::socket::wait_read, [this, &socket](error_code) {
      if (streams_.handed_over) return;
      constexpr int batches_max = 16;  // a limit, so that UDP cannot starve the TCP connections
      for (int count = 0; count < batches_max && answer_datagrams(socket.native_handle());) ++count;
      await_datagrams(socket);
    });
  }

  bool answer_datagrams(int socket) {
    const auto count = batch_.receive(socket);
    is_in_batch_ = true;
    for (std::size_t i = 0; i < count; ++i) {
      const auto& path = batch_.path(i);
      dispatcher_.dispatch(batch_.query(i), daemon::to_ip_address(path.sender.address()), /*is_stream=*/false,
                           [this, path, socket](bytes reply) {
                             batch_.add_reply(path, std::move(reply));
                             if (!is_in_batch_) batch_.send_replies(socket);
                           });
    }
    is_in_batch_ = false;
    batch_.send_replies(socket);
    return count != 0;
  }

  const std::vector<config::ip_network> networks_;
  daemon::full_port_log log_;
  const std::uint16_t port_;
  stream_pool streams_;
  datagram_batch batch_;
  bool is_in_batch_{false};
  asio::io_context context_{1};
  daemon::accept_loop acceptor_;
  std::list<udp::socket> datagrams_;
  asio::steady_timer poll_timer_{context_};
  dns_dispatcher dispatcher_;  ///< holds sockets, so it must be destroyed before `context_`
  std::jthread thread_;
};

}  // namespace

result<std::unique_ptr<dns_server>> dns_server::start(const options& settings, handler answer) {
  daemon::passed_sockets none;
  auto& inherited = settings.inherited != nullptr ? *settings.inherited : none;
  auto opened = inherited.listen(settings.host, settings.port, net::protocols::tcp_and_udp);
  if (!opened) return fail(opened.error());
  auto connections = inherited.take_connections(opened->port);
  return std::make_unique<asio_dns_server>(settings, *std::move(opened), std::move(connections), std::move(answer));
}

}  // namespace muster::grid::front_end::dns
