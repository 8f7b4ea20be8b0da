#pragma once

#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>

#include "muster/grid/daemon/http/http_server.hpp"
#include "muster/grid/daemon/http/http_socket.hpp"

namespace muster::grid::daemon {

[[nodiscard]] http_response http_error(unsigned status, errc code, std::string_view message);
/// Formats the status line and the header fields. `length` is unset for a stream of events.
[[nodiscard]] std::string head_of(const http_response& response, bool keeps_open, std::optional<std::size_t> length);

/// Serves one HTTP connection. It reads a request, waits for the response and writes it, for as long as both sides keep
/// the connection open. Only the server's thread uses it. Internal to this directory.
class http_connection : public std::enable_shared_from_this<http_connection> {
 public:
  /// The state that all connections of a server share.
  struct pool {
    http_options options;
    std::function<void(http_connection&, http_request)> on_request;
    std::optional<boost::asio::ssl::context> tls{};
    std::set<std::shared_ptr<http_connection>> open{};
    std::shared_ptr<port_budget> budget{std::make_shared<port_budget>(options.log, options.unfinished_bytes_max)};
    std::vector<char> discarded_input = std::vector<char>(std::size_t{32} << 10U);
    std::size_t unsent_bytes{0};
    /// How many connections are sending each large body. A shared body counts only once in `unsent_bytes`.
    std::map<const std::string*, std::size_t> senders_of_body{};
    /// The sockets to pass to the new program; set once a reload has begun. A connection without TLS adds its socket as
    /// soon as it is idle.
    std::optional<std::vector<os::file_descriptor>> handed_over{};
  };

  http_connection(http_socket::tcp::socket socket, pool& owner);

  /// Starts reading. Closes the connection unless the first request's header arrives within `timeout`.
  void start(std::chrono::milliseconds timeout);
  void begin_hand_over();
  /// Whether the last response is written, and the connection only waits for the client to close it.
  [[nodiscard]] bool has_answered() const noexcept { return phase_ == phase::draining; }
  /// Cancels all pending operations, and leaves the pool.
  void close();

  // These functions implement `http_exchange` on the server's thread.
  void read_body(std::function<void(std::string)> use);
  void respond(http_response response);
  void send_event(std::shared_ptr<const std::string> event);
  void watch_client();
  void abandon();

 private:
  enum class phase : std::uint8_t { header, waiting, body, responding, streaming, draining, closed };
  using time_point = std::chrono::steady_clock::time_point;
  struct piece {
    std::string head;
    std::shared_ptr<const std::string> body{};  ///< may be null

    [[nodiscard]] std::size_t size() const noexcept { return head.size() + (body ? body->size() : 0); }
  };

  /// Returns a completion handler that runs `step`, unless the transfer has failed or the connection is closed.
  [[nodiscard]] http_socket::transfer_done then(std::function<void(std::size_t)> step);
  void close_after(std::chrono::milliseconds timeout, std::size_t transfer_bytes = 0);
  void clear_timeout() { deadline_ = time_point::max(); }
  void await_deadline();
  void release_body();
  /// Frees the memory that reading the request's body has taken.
  void release_input();
  [[nodiscard]] std::string_view unparsed() const {
    return {static_cast<const char*>(input_.data().data()), input_.size()};
  }
  [[nodiscard]] bool is_idle() const {
    return phase_ == phase::header && input_.size() == 0 && parser_ && !parser_->got_some();
  }
  void read_more();
  void read_request();
  void parse();
  void dispatch_request();
  void refuse(boost::system::error_code failure);
  void send(piece text);
  void write_from(std::size_t offset);
  void on_all_written();
  void drain() { drain(4 * pool_.options.body_bytes_max); }
  void drain(std::size_t bytes_left);

  pool& pool_;
  http_socket socket_;
  /// Enforces `deadline_`. It may fire early, because it is not reset for each request.
  boost::asio::steady_timer timer_;
  time_point deadline_{time_point::max()};
  std::string address_;
  bool is_from_loopback_{false};
  phase phase_{phase::header};
  boost::beast::flat_buffer input_;
  std::optional<boost::beast::http::request_parser<boost::beast::http::string_body>> parser_;
  std::function<void(std::string)> use_body_;
  port_budget::share body_share_;
  std::size_t parsed_bytes_{0};
  /// A read into `input_` is pending. It stays pending even if the request is dropped to free memory.
  bool is_reading_{false};
  bool keeps_open_{false};
  bool has_had_request_{false};
  std::list<piece> output_;  ///< the queued output; the first piece is being written
  std::size_t output_bytes_{0};
  std::shared_ptr<const std::string> large_body_;  ///< the body being sent, if it counts in `pool::unsent_bytes`
};

}  // namespace muster::grid::daemon
