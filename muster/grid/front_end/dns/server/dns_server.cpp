#include "muster/grid/front_end/dns/server/dns_server.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/udp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <chrono>
#include <cstring>
#include <thread>
#include <unordered_map>
#include <utility>
#include "muster/grid/daemon/http/loop_inbox.hpp"

namespace muster::os {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using asio::ip::udp;
using error_code = boost::system::error_code;

constexpr std::size_t query_bytes_max = 1500;
constexpr std::size_t dns_streams_max = 512;
constexpr std::chrono::seconds dns_stream_timeout{10};

config::ip_address to_ip_address(const asio::ip::address& address) {
  return {
      (address.is_v4() ? asio::ip::make_address_v6(asio::ip::v4_mapped, address.to_v4()) : address.to_v6()).to_bytes()};
}

/// Calls the handler, and keeps the queries that it postpones. Only the server's thread uses it.
class dns_dispatcher {
 public:
  dns_dispatcher(dns_server::handler answer, std::size_t waiting_max, asio::io_context& context)
      : answer_{std::move(answer)}, waiting_max_{waiting_max}, inbox_{std::make_shared<loop_inbox>(context)} {}
  dns_dispatcher(const dns_dispatcher&) = delete;
  dns_dispatcher& operator=(const dns_dispatcher&) = delete;
  ~dns_dispatcher() { inbox_->close(); }

  /// Calls `send` once on this thread, now or later. No bytes mean no reply.
  template <typename Send>
  void dispatch(byte_view query, const config::ip_address& sender, bool is_stream, Send send) {
    bool waits = false;
    const auto postpone = [&]() -> dns_server::late_reply {
      if (waits || waiting_.size() >= waiting_max_) return {};
      waits = true;
      return add_waiting(send);
    };
    auto reply = answer_(query, sender, is_stream, std::cref(postpone));
    if (!waits) send(std::move(reply));
  }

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
  const std::shared_ptr<loop_inbox> inbox_;
  std::unordered_map<std::uint64_t, std::function<void(bytes)>> waiting_;
  std::uint64_t last_id_{0};
};

/// The way back to the sender of a datagram.
struct return_path {
  udp::endpoint sender;
  alignas(cmsghdr) std::array<char, 64> own_address{};
  std::size_t own_address_bytes{own_address.size()};

  [[nodiscard]] msghdr header_for(iovec& data) {
    msghdr message{};
    message.msg_name = sender.data();
    message.msg_namelen = static_cast<socklen_t>(sender.capacity());
    message.msg_iov = &data;
    message.msg_iovlen = 1;
    message.msg_control = own_address.data();
    message.msg_controllen = own_address_bytes;
    return message;
  }
};

/// A connection, on which two bytes with its length precede each message.
class dns_stream : public std::enable_shared_from_this<dns_stream> {
 public:
  dns_stream(tcp::socket socket, const config::ip_address& sender, dns_dispatcher& dispatcher, std::size_t& count)
      : socket_{std::move(socket)}, sender_{sender}, dispatcher_{dispatcher}, count_{++count} {}
  dns_stream(const dns_stream&) = delete;
  dns_stream& operator=(const dns_stream&) = delete;
  ~dns_stream() { --count_; }

  void read_length() {
    timer_.expires_after(dns_stream_timeout);
    timer_.async_wait([weak = weak_from_this()](error_code failure) {
      if (const auto self = weak.lock(); self && !failure) self->socket_.close(failure);
    });
    read(2, &dns_stream::read_query);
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
    asio::async_write(socket_, asio::buffer(message_), then(&dns_stream::read_length));
  }

  tcp::socket socket_;
  asio::steady_timer timer_{socket_.get_executor()};
  const config::ip_address sender_;
  dns_dispatcher& dispatcher_;
  std::size_t& count_;
  bytes message_;
};

class asio_dns_server final : public dns_server {
 public:
  /// Throws `system_error`.
  asio_dns_server(const options& settings, handler answer)
      : networks_{settings.stream_networks}, dispatcher_{std::move(answer), settings.waiting_max, context_} {
    const tcp::endpoint wanted = *tcp::resolver{context_}.resolve(settings.host, std::to_string(settings.port)).begin();
    acceptor_ = tcp::acceptor{context_, wanted};
    port_ = acceptor_.local_endpoint().port();
    datagrams_ = udp::socket{context_, udp::endpoint{wanted.address(), port_}};
    if (wanted.address().is_unspecified()) {
      // A reply must come from the address that was asked. So each query brings that address along.
      const int on = 1;
      const bool is_short = wanted.address().is_v4();
      ::setsockopt(datagrams_.native_handle(), is_short ? IPPROTO_IP : IPPROTO_IPV6,
                   is_short ? IP_PKTINFO : IPV6_RECVPKTINFO, &on, sizeof on);
    }
    accept();
    await_datagrams();
    thread_ = std::jthread{[this] { context_.run(); }};
  }
  ~asio_dns_server() override { context_.stop(); }

  std::uint16_t port() const noexcept override { return port_; }

 private:
  void accept() {
    acceptor_.async_accept([this](error_code failure, tcp::socket socket) {
      if (failure) {
        retry_timer_.expires_after(std::chrono::milliseconds{100});  // most likely no file descriptor is free
        return retry_timer_.async_wait([this](error_code) { accept(); });
      }
      const auto sender = to_ip_address(socket.remote_endpoint(failure).address());
      if (!failure && stream_count_ < dns_streams_max && is_in_any(networks_, sender)) {
        std::make_shared<dns_stream>(std::move(socket), sender, dispatcher_, stream_count_)->read_length();
      }
      accept();
    });
  }

  void await_datagrams() {
    datagrams_.async_wait(udp::socket::wait_read, [this](error_code) {
      constexpr int batch_max = 256;  // then the connections get their turn
      for (int count = 0; count < batch_max && answer_datagram();) ++count;
      await_datagrams();
    });
  }

  bool answer_datagram() {
    return_path path;
    iovec data{query_.data(), query_.size()};
    auto message = path.header_for(data);
    const auto size = ::recvmsg(datagrams_.native_handle(), &message, MSG_DONTWAIT);
    if (size < 0) return false;
    path.own_address_bytes = message.msg_controllen;
    dispatcher_.dispatch({query_.data(), static_cast<std::size_t>(size)}, to_ip_address(path.sender.address()),
                         /*is_stream=*/false, [this, path](bytes reply) { send_datagram(path, std::move(reply)); });
    return true;
  }

  void send_datagram(return_path path, bytes reply) {
    iovec data{reply.data(), reply.size()};
    const auto message = path.header_for(data);
    if (auto* control = CMSG_FIRSTHDR(&message); control != nullptr) {
      // Routing chooses the interface, which need not be the one on which the query came in.
      const auto offset =
          control->cmsg_level == IPPROTO_IP ? offsetof(in_pktinfo, ipi_ifindex) : offsetof(in6_pktinfo, ipi6_ifindex);
      std::memset(CMSG_DATA(control) + offset, 0, sizeof(int));
    }
    if (!reply.empty()) ::sendmsg(datagrams_.native_handle(), &message, MSG_DONTWAIT);
  }

  const std::vector<config::ip_network> networks_;
  std::uint16_t port_{0};
  std::size_t stream_count_{0};
  std::array<std::uint8_t, query_bytes_max> query_{};
  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  udp::socket datagrams_{context_};
  asio::steady_timer retry_timer_{context_};
  dns_dispatcher dispatcher_;  ///< it holds connections, so it ends before `context_`
  std::jthread thread_;
};

}  // namespace

result<std::unique_ptr<dns_server>> dns_server::start(const options& settings, handler answer) {
  try {
    return std::make_unique<asio_dns_server>(settings, std::move(answer));
  } catch (const boost::system::system_error& failure) {
    return fail(errc::unavailable, "{}:{} cannot be opened ({})", settings.host, settings.port,
                failure.code().message());
  }
}

}  // namespace muster::os
