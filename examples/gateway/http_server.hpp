#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace primes {

/// Serves one GET request on each connection, on a thread of its own. It knows nothing of Muster.
class http_server {
 public:
  /// Sends the response. Call it once, from any thread, before the server is destroyed.
  using responder = std::function<void(unsigned status, std::string text)>;
  /// Runs on the server's thread, and must not block.
  using handler = std::function<void(const std::string& target, responder)>;

  /// Throws if it cannot listen.
  http_server(const std::string& address, std::uint16_t port, handler on_request);
  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  ~http_server() { loop_.stop(); }

  /// Stops accepting connections, and waits up to `timeout` until the open ones have been served.
  void drain(std::chrono::seconds timeout);

 private:
  void accept();

  const handler on_request_;
  boost::asio::io_context loop_;
  boost::asio::ip::tcp::acceptor acceptor_;
  std::future<void> thread_;
};

}  // namespace primes
