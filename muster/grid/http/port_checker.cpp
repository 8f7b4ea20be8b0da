#include "muster/grid/http/port_checker.hpp"

#include <thread>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::os {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using error_code = boost::system::error_code;

class check_attempt : public std::enable_shared_from_this<check_attempt> {
 public:
  check_attempt(asio::io_context& context, asio::ssl::context& tls, port_check check,
                std::function<void(const result<void>&)> done)
      : check_{std::move(check)}, done_{std::move(done)}, timer_{context}, resolver_{context}, stream_{context, tls} {}

  void start() {
    timer_.expires_after(check_.timeout);
    timer_.async_wait(then([this] { finish("no answer within " + to_duration_text(check_.timeout)); }));
    // Names are resolved one after the other, so a slow name server must not delay the checks of this machine.
    error_code is_name;
    const auto address = asio::ip::make_address(check_.host, is_name);
    if (!is_name) return connect({{address, check_.port}});
    if (check_.host == "localhost") {
      return connect(
          {{asio::ip::address_v6::loopback(), check_.port}, {asio::ip::address_v4::loopback(), check_.port}});
    }
    resolver_.async_resolve(check_.host, std::to_string(check_.port),
                            then<tcp::resolver::results_type>([this](const auto& found) {
                              connect({found.begin(), found.end()});
                            }));
  }

 private:
  /// Makes a handler that calls `next`, unless the operation has failed or the check has ended.
  template <typename... Values>
  std::function<void(error_code, Values...)> then(auto next) {
    return [self = shared_from_this(), next](error_code failure, const Values&... values) {
      if (!self->is_closed_) failure ? self->finish(failure.message()) : next(values...);
    };
  }

  void connect(const std::vector<tcp::endpoint>& endpoints) {
    asio::async_connect(stream_.next_layer(), endpoints,
                        then<tcp::endpoint>([this](const auto&) { handle_connected(); }));
  }

  void handle_connected() {
    if (check_.path.empty()) return finish(/*failure=*/{});
    if (!check_.has_tls) return request(stream_.next_layer());
    SSL_ctrl(stream_.native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, check_.host.data());
    stream_.async_handshake(asio::ssl::stream_base::client, then([this] { request(stream_); }));
  }

  template <typename Stream>
  void request(Stream& stream) {
    request_ = fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: muster\r\nConnection: close\r\n\r\n",
                           check_.path, authority());
    const auto read = [this, &stream](std::size_t) {
      constexpr std::size_t header_bytes_max = 65'536;
      asio::async_read_until(stream, asio::dynamic_buffer(response_, header_bytes_max), '\n',
                             then<std::size_t>([this](std::size_t) { judge_response(); }));
    };
    asio::async_write(stream, asio::buffer(request_), then<std::size_t>(read));
  }

  void judge_response() {
    const auto status = config::parse_integer(response_.substr(response_.find(' ') + 1, 3));
    if (!response_.starts_with("HTTP/") || !status) return finish("the answer is not HTTP");
    report(*status >= 200 && *status < 400 ? "" : fmt::format("status {}", *status));
    discard_rest();
  }

  /// Closing a socket with unread bytes would reset the connection, which the server may log at every check.
  void discard_rest() {
    constexpr std::size_t piece_bytes = 4096;
    response_.resize(piece_bytes);
    stream_.next_layer().async_read_some(
        asio::buffer(response_),
        [self = shared_from_this()](error_code end, std::size_t) { end ? self->close() : self->discard_rest(); });
  }

  [[nodiscard]] std::string authority() const {
    const bool is_version_6 = check_.host.find(':') != std::string::npos;
    return fmt::format("{}:{}", is_version_6 ? "[" + check_.host + "]" : check_.host, check_.port);
  }

  void report(const std::string& failure) {
    if (const auto done = std::exchange(done_, nullptr)) {
      done(failure.empty() ? result<void>{} : fail(errc::unavailable, "{}: {}", authority(), failure));
    }
  }

  void close() {
    is_closed_ = true;
    error_code ignored;
    stream_.next_layer().close(ignored);
    resolver_.cancel();
    timer_.cancel();
  }

  void finish(const std::string& failure) {
    report(failure);
    close();
  }

  port_check check_;
  std::function<void(const result<void>&)> done_;  // empty once it has been called
  asio::steady_timer timer_;
  tcp::resolver resolver_;
  asio::ssl::stream<tcp::socket> stream_;
  std::string request_;
  std::string response_;
  bool is_closed_{false};
};

}  // namespace

struct port_checker::loop {
  asio::ssl::context tls{asio::ssl::context::tls_client};
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  std::jthread thread{[this] { context.run(); }};
};

port_checker::port_checker() : loop_{std::make_unique<loop>()} {}

port_checker::~port_checker() { loop_->context.stop(); }

void port_checker::run(port_check check, std::function<void(const result<void>&)> done) {
  auto attempt = std::make_shared<check_attempt>(loop_->context, loop_->tls, std::move(check), std::move(done));
  asio::post(loop_->context, [attempt = std::move(attempt)] { attempt->start(); });
}

}  // namespace muster::os
