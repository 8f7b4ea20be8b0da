#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>

namespace muster::grid::daemon {

/// A TCP connection with or without TLS. Its callbacks have one type, so Asio's templates are compiled only once.
class http_socket {
 public:
  using tcp = boost::asio::ip::tcp;
  using transfer_done = std::function<void(boost::system::error_code, std::size_t)>;

  /// If `tls` is null, the connection is plain TCP.
  http_socket(tcp::socket socket, boost::asio::ssl::context* tls)
      : socket_{std::move(socket)}, tls_{tls != nullptr ? std::make_unique<tls_stream>(socket_, *tls) : nullptr} {}
  http_socket(const http_socket&) = delete;
  http_socket& operator=(const http_socket&) = delete;

  void open(const transfer_done& done) {
    if (!tls_) return done({}, 0);
    tls_->async_handshake(tls_stream::server, [done](boost::system::error_code failure) { done(failure, 0); });
  }

  void read_some(boost::asio::mutable_buffer buffer, transfer_done done) {
    tls_ ? tls_->async_read_some(buffer, std::move(done)) : socket_.async_read_some(buffer, std::move(done));
  }

  void write_some(const std::array<boost::asio::const_buffer, 2>& buffer, transfer_done done) {
    tls_ ? tls_->async_write_some(buffer, std::move(done)) : socket_.async_write_some(buffer, std::move(done));
  }

  [[nodiscard]] tcp::socket& plain() noexcept { return socket_; }

 private:
  using tls_stream = boost::asio::ssl::stream<tcp::socket&>;

  tcp::socket socket_;
  std::unique_ptr<tls_stream> tls_;
};

}  // namespace muster::grid::daemon
