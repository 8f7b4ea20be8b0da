#include "muster/grid/http/http_server.hpp"

#include <array>
#include <exception>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/message.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>

namespace muster::os {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using asio::ip::tcp;
using error_code = boost::system::error_code;

constexpr std::string_view plain_text = "text/plain; charset=utf-8";

http_response text_response(http::status status, std::string_view text) {
  return {static_cast<unsigned>(status), std::string{plain_text}, std::string{text} + "\n"};
}

/// The path of a request target, without the query.
std::string_view path_of(std::string_view target) { return target.substr(0, target.find('?')); }

http_response call_handler(const http_handler& handler) {
  try {
    return handler();
  } catch (const std::exception& exception) {
    return text_response(http::status::internal_server_error, exception.what());
  }
}

/// One connection. It reads a request, answers it, and repeats that for as long as both sides keep the connection open.
/// Each pending operation holds a reference to this object, so the object lives until the last operation ends.
class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(tcp::socket socket, const http_options& options, const http_routes& routes, std::size_t& connection_count)
      : stream_{std::move(socket)}, options_{options}, routes_{routes}, connection_count_{connection_count} {
    ++connection_count_;
  }
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection() { --connection_count_; }

  void start() { read(options_.request_timeout); }

  /// Cancels all pending operations.
  void close() {
    error_code ignored;
    stream_.socket().close(ignored);
  }

 private:
  void read(std::chrono::milliseconds timeout) {
    is_head_ = false;
    parser_.emplace();
    parser_->header_limit(static_cast<std::uint32_t>(options_.header_bytes_max));
    parser_->body_limit(boost::none);  // a body is never read
    // The deadline is for the whole header, so a client cannot extend it by sending a byte now and then.
    stream_.expires_after(timeout);
    http::async_read_header(stream_, buffer_, *parser_,
                            [self = shared_from_this()](error_code ec, std::size_t) { self->on_read(ec); });
  }

  void on_read(error_code ec) {
    if (ec == http::error::header_limit || ec == http::error::buffer_overflow) {
      write(text_response(http::status::request_header_fields_too_large, "the request's header is too large"),
            /*keeps_open=*/false);
    } else if (ec && ec.category() == make_error_code(http::error::bad_method).category() &&
               ec != http::error::end_of_stream && ec != http::error::partial_message) {
      // Any other error of the HTTP parser; `bad_method` only supplies the category.
      write(text_response(http::status::bad_request, "this is not an HTTP request"), /*keeps_open=*/false);
    } else if (!ec) {
      respond();
    }
    // Otherwise the client has closed the connection or was too slow, so there is no response.
  }

  void respond() {
    const auto& request = parser_->get();
    const std::string_view target{request.target().data(), request.target().size()};
    const auto route = routes_.find(path_of(target));
    // The server never reads a body, so it cannot find the request that follows one. If this request has a body, close
    // the connection after the response.
    const bool has_body = parser_->chunked() || parser_->content_length().value_or(0) > 0;
    const bool keeps_open = request.keep_alive() && !has_body;
    is_head_ = request.method() == http::verb::head;
    if (route == routes_.end()) {
      write(text_response(http::status::not_found, "not found"), keeps_open);
    } else if (request.method() != http::verb::get && !is_head_) {
      write(text_response(http::status::method_not_allowed, "only GET and HEAD are allowed"), keeps_open);
    } else {
      write(call_handler(route->second), keeps_open);
    }
  }

  void write(http_response content, bool keeps_open) {
    response_.emplace();
    response_->version(parser_->is_header_done() && parser_->get().version() == 10 ? 10 : 11);
    response_->result(content.status);
    response_->set(http::field::server, "muster");
    response_->set(http::field::content_type, content.content_type);
    response_->set(http::field::cache_control, "no-store");
    if (response_->result() == http::status::method_not_allowed) response_->set(http::field::allow, "GET, HEAD");
    response_->keep_alive(keeps_open);
    response_->content_length(content.body.size());
    if (!is_head_) response_->body() = std::move(content.body);
    stream_.expires_after(options_.request_timeout);
    const auto done = [self = shared_from_this(), keeps_open](error_code ec, std::size_t) {
      self->on_written(ec, keeps_open);
    };
    if (is_head_) {
      serializer_.emplace(*response_);
      http::async_write_header(stream_, *serializer_, done);
    } else {
      http::async_write(stream_, *response_, done);
    }
  }

  void on_written(error_code ec, bool keeps_open) {
    if (ec) return;
    if (keeps_open) return read(options_.idle_timeout);
    error_code ignored;
    stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
    stream_.expires_after(options_.request_timeout);
    drain(drained_bytes_max);
  }

  /// Discards input until the client closes the connection or has sent `bytes_left` bytes. Closing a socket that has
  /// unread bytes would cause a TCP reset, and the client might lose the response.
  void drain(std::size_t bytes_left) {
    stream_.async_read_some(asio::buffer(discarded_),
                            [self = shared_from_this(), bytes_left](error_code ec, std::size_t bytes_read) {
                              if (!ec && bytes_read < bytes_left) self->drain(bytes_left - bytes_read);
                            });
  }

  static constexpr std::size_t drained_bytes_max = std::size_t{1} << 20U;

  beast::tcp_stream stream_;
  const http_options& options_;
  const http_routes& routes_;
  std::size_t& connection_count_;
  beast::flat_buffer buffer_{std::size_t{64} * 1024};
  std::optional<http::request_parser<http::string_body>> parser_;
  std::optional<http::response<http::string_body>> response_;
  std::optional<http::response_serializer<http::string_body>> serializer_;
  bool is_head_{false};
  std::array<char, 4096> discarded_{};
};

result<tcp::endpoint> resolve(asio::io_context& context, const http_options& options) {
  error_code ec;
  tcp::resolver resolver{context};
  const auto endpoints = resolver.resolve(options.host, std::to_string(options.port),
                                          tcp::resolver::passive | tcp::resolver::numeric_service, ec);
  if (ec || endpoints.empty()) {
    return fail(errc::unavailable, "http {}:{}: the host name cannot be resolved ({})", options.host, options.port,
                ec.message());
  }
  return endpoints.begin()->endpoint();
}

}  // namespace

/// The server's thread and everything that it uses. Other threads call only the public functions.
class http_server::loop {
 public:
  loop(const http_options& options, http_routes routes) : options_{options}, routes_{std::move(routes)} {}
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;
  ~loop() {
    asio::post(context_, [this] { stop(); });
    if (thread_.joinable()) thread_.join();
  }

  result<void> open() {
    const auto endpoint = resolve(context_, options_);
    if (!endpoint) return fail(endpoint.error());
    error_code ec;
    acceptor_.open(endpoint->protocol(), ec);
    if (!ec) acceptor_.set_option(tcp::acceptor::reuse_address{true}, ec);
    if (!ec) acceptor_.bind(*endpoint, ec);
    if (!ec) acceptor_.listen(asio::socket_base::max_listen_connections, ec);
    if (ec) {
      return fail(errc::unavailable, "http {}:{}: cannot be opened ({})", options_.host, options_.port, ec.message());
    }
    port_ = acceptor_.local_endpoint(ec).port();
    return {};
  }

  void run() {
    accept();
    thread_ = std::thread{[this] { context_.run(); }};
  }

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

 private:
  void accept() {
    acceptor_.async_accept([this](error_code ec, tcp::socket socket) { on_accepted(ec, std::move(socket)); });
  }

  void on_accepted(error_code ec, tcp::socket socket) {
    // `stop` closes the acceptor. Checking `ec` is not enough: if the accept or the retry timer had already completed,
    // `stop` could not cancel it.
    if (!acceptor_.is_open()) return;
    if (ec) {
      // Most likely the process has no free file descriptors. An immediate retry would only waste processor time.
      constexpr std::chrono::milliseconds pause{100};
      retry_timer_.expires_after(pause);
      retry_timer_.async_wait([this](error_code wait_error) {
        if (!wait_error) accept();
      });
      return;
    }
    if (connection_count_ < options_.connections_max) {
      start_connection(std::move(socket));
    } else {
      refuse_connection(socket);
    }
    accept();
  }

  void start_connection(tcp::socket socket) {
    auto client = std::make_shared<connection>(std::move(socket), options_, routes_, connection_count_);
    std::erase_if(connections_, [](const std::weak_ptr<connection>& entry) { return entry.expired(); });
    connections_.push_back(client);
    client->start();
  }

  /// Answers with 503. The response fits into a new socket's buffer, so sending it does not block.
  static void refuse_connection(tcp::socket& socket) {
    constexpr std::string_view response =
        "HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 21\r\n\r\ntoo many connections\n";
    error_code ignored;
    socket.non_blocking(true, ignored);
    (void)socket.send(asio::buffer(response.data(), response.size()), 0, ignored);
    socket.shutdown(tcp::socket::shutdown_send, ignored);
  }

  void stop() {
    error_code ignored;
    acceptor_.close(ignored);
    retry_timer_.cancel();
    for (const auto& entry : connections_) {
      if (const auto live = entry.lock()) live->close();
    }
  }

  const http_options options_;
  const http_routes routes_;
  std::size_t connection_count_{0};
  std::uint16_t port_{0};
  asio::io_context context_{1};
  tcp::acceptor acceptor_{context_};
  asio::steady_timer retry_timer_{context_};
  std::vector<std::weak_ptr<connection>> connections_;
  std::thread thread_;
};

http_server::http_server(std::unique_ptr<loop> server_loop) : loop_{std::move(server_loop)} {}

http_server::~http_server() = default;

result<std::unique_ptr<http_server>> http_server::start(const http_options& options, http_routes routes) {
  auto server_loop = std::make_unique<loop>(options, std::move(routes));
  if (auto opened = server_loop->open(); !opened) return fail(opened.error());
  server_loop->run();
  return std::unique_ptr<http_server>{new http_server{std::move(server_loop)}};
}

std::uint16_t http_server::port() const noexcept { return loop_->port(); }

}  // namespace muster::os
