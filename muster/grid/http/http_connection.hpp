#pragma once

#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "muster/grid/http/http_server.hpp"
#include "muster/grid/http/http_socket.hpp"

namespace muster::os {

[[nodiscard]] http_response http_error(unsigned status, errc code, std::string_view message);
/// The status line, the header and the body.
[[nodiscard]] std::string to_wire(const http_response& response, bool keeps_open);

/// One connection. It reads a request, waits for its answer, and repeats that while both sides keep it open. Only the
/// server's thread uses it. Internal to this folder.
class http_connection : public std::enable_shared_from_this<http_connection> {
 public:
  /// What the connections of a server share.
  struct pool {
    http_options options;
    std::function<void(http_connection&, http_request)> on_request;
    std::optional<boost::asio::ssl::context> tls{};
    std::set<std::shared_ptr<http_connection>> open{};
    std::size_t unsent_bytes{0};
  };

  http_connection(http_socket::tcp::socket socket, pool& owner);

  void start();
  /// Cancels all pending operations, and leaves the pool.
  void close();

  // See `http_exchange`.
  void read_body(std::function<void(std::string)> use);
  void respond(http_response response);
  void send_event(std::shared_ptr<const std::string> event);
  void abandon();

 private:
  enum class phase : std::uint8_t { header, waiting, body, responding, streaming, draining, closed };

  /// Wraps the next step, which is not taken after a failure or `close`.
  [[nodiscard]] http_socket::transfer_done then(std::function<void(std::size_t)> step);
  void close_after(std::chrono::milliseconds timeout, std::size_t transfer_bytes = 0);
  void clear_timeout();
  void read_request();
  void parse();
  void hand_over_header();
  void refuse(boost::system::error_code failure);
  void send(std::shared_ptr<const std::string> text);
  void write_from(std::size_t offset);
  void on_all_written();
  void drain(std::size_t bytes_left);

  pool& pool_;
  http_socket socket_;
  boost::asio::steady_timer timer_;
  phase phase_{phase::header};
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  std::function<void(std::string)> use_body_;
  std::size_t parsed_bytes_{0};
  bool keeps_open_{false};
  std::list<std::shared_ptr<const std::string>> output_;  ///< the first is being written
  std::size_t output_bytes_{0};
  std::size_t response_bytes_{0};  ///< this connection's share of `pool::unsent_bytes`
};

}  // namespace muster::os
