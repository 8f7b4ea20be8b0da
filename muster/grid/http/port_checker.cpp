#include "muster/grid/http/port_checker.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <optional>
#include <thread>
#include <utility>

#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>

#include <boost/asio/ssl/host_name_verification.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/beast/core/buffers_to_string.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/basic_dynamic_body.hpp>
#include <boost/beast/http/parser.hpp>
#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/config/number_text.hpp"

namespace muster::os {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using error_code = boost::system::error_code;

std::string authority_of(const port_check& check) {
  const bool is_version_6 = check.host.find(':') != std::string::npos;
  return fmt::format("{}:{}", is_version_6 ? "[" + check.host + "]" : check.host, check.port);
}

std::string request_of(const port_check& check) {
  auto text =
      fmt::format("{} {} HTTP/1.1\r\nConnection: close\r\n", check.method.empty() ? "GET" : check.method, check.path);
  for (const auto& header : check.headers) text.append(header).append("\r\n");
  const auto add_default = [&, given = in_lower_case(text)](std::string_view name, std::string_view value) {
    if (given.find(fmt::format("\n{}:", in_lower_case(name))) == given.npos) {
      text += fmt::format("{}: {}\r\n", name, value);
    }
  };
  add_default("Host", authority_of(check));
  add_default("User-Agent", "muster");
  if (!check.body.empty() || check.method.starts_with('P')) {
    add_default("Content-Length", std::to_string(check.body.size()));
  }
  return text + "\r\n" + check.body;
}

/// Resolves several names at once, unlike Asio, and each only once at a time. So a name whose server is dead does not
/// make the checks of other names time out.
class host_lookups {
 public:
  using lookup_done = std::function<void(error_code, tcp::resolver::results_type)>;

  explicit host_lookups(asio::io_context& context) : context_{context} {}

  void resolve(const std::string& host, lookup_done done) {
    constexpr std::size_t thread_count = 8;
    waiting_[host].push_back(std::move(done));
    if (waiting_[host].size() > 1) return;
    asio::post(threads_ ? *threads_ : threads_.emplace(thread_count), [this, host] {
      error_code failure;
      const auto found = tcp::resolver{context_}.resolve(host, "0", failure);
      asio::post(context_, [this, host, failure, found] {
        const auto entry = waiting_.extract(host);
        for (const auto& waiter : entry.mapped()) waiter(failure, found);
      });
    });
  }

 private:
  asio::io_context& context_;
  std::map<std::string, std::vector<lookup_done>> waiting_;
  std::optional<asio::thread_pool> threads_;
};

class check_attempt : public std::enable_shared_from_this<check_attempt> {
 public:
  check_attempt(asio::io_context& context, asio::ssl::context& tls, port_check check,
                std::function<void(const result<port_answer>&)> done)
      : check_{std::move(check)}, done_{std::move(done)}, timer_{context}, socket_{context} {
    if (check_.has_tls) tls_.emplace(socket_, tls);
  }

  void start(host_lookups& lookups) {
    timer_.expires_after(check_.timeout);
    timer_.async_wait(then([this] { finish("no answer within " + to_duration_text(check_.timeout)); }));
    // A slow name server must not delay the checks of this machine.
    error_code is_name;
    const auto address = asio::ip::make_address(check_.host, is_name);
    if (!is_name) return connect({{address, check_.port}});
    if (check_.host == "localhost") {
      return connect(
          {{asio::ip::address_v6::loopback(), check_.port}, {asio::ip::address_v4::loopback(), check_.port}});
    }
    lookups.resolve(check_.host, then<tcp::resolver::results_type>([this](const auto& found) {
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

  void connect(std::vector<tcp::endpoint> endpoints) {
    for (auto& endpoint : endpoints) endpoint.port(check_.port);
    result<void> allowed;
    std::erase_if(endpoints, [&](const tcp::endpoint& endpoint) {
      if (check_.may_call) allowed = check_.may_call(endpoint.address().to_string());
      return !allowed;
    });
    if (endpoints.empty() && !allowed) return finish(allowed.error().message);
    asio::async_connect(socket_, endpoints, then<tcp::endpoint>([this](const auto&) { handle_connected(); }));
  }

  void handle_connected() {
    if (check_.path.empty()) {
      report(port_answer{});
      return close();
    }
    if (!tls_) return request();
    SSL_ctrl(tls_->native_handle(), SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, check_.host.data());
    if (check_.verifies_tls) {
      tls_->set_verify_mode(asio::ssl::verify_peer);
      tls_->set_verify_callback(asio::ssl::host_name_verification{check_.host});
    }
    tls_->async_handshake(asio::ssl::stream_base::client, then([this] { request(); }));
  }

  void request() {
    request_ = request_of(check_);
    parser_.header_limit(response_bytes_max);
    parser_.body_limit(std::numeric_limits<std::uint64_t>::max());
    parser_.skip(check_.method == "HEAD" || check_.wanted_body_bytes == 0);
    const auto next = then<std::size_t>([this](std::size_t) { read(); });
    tls_ ? asio::async_write(*tls_, asio::buffer(request_), next)
         : asio::async_write(socket_, asio::buffer(request_), next);
  }

  /// Goes on after the report. Closing a socket with unread bytes would reset the connection, which the server may log
  /// at every check.
  void read() {
    const auto next = then<std::size_t>([this](std::size_t size) {
      if (done_) parse({piece_.data(), size});
      received_bytes_ += size;
      received_bytes_ < (done_ ? response_bytes_max : 20 * response_bytes_max)
          ? read()
          : finish("the answer's header is too long");
    });
    tls_ ? tls_->async_read_some(asio::buffer(piece_), next) : socket_.async_read_some(asio::buffer(piece_), next);
  }

  void parse(std::string_view received) {
    constexpr std::size_t status_line_bytes = 16;
    beginning_ += received.substr(0, status_line_bytes - beginning_.size());
    unparsed_ += received;
    error_code failure;
    while (!failure && !parser_.is_done() && !unparsed_.empty()) {
      unparsed_.erase(0, parser_.put(asio::buffer(unparsed_), failure));
    }
    if (failure && failure != boost::beast::http::error::need_more) return finish("the answer is not HTTP");
    if (parser_.is_done() || parser_.get().body().size() > check_.wanted_body_bytes) {
      status() != 0 ? report(answer()) : finish("the answer is not HTTP");
    }
  }

  /// 0 if there is none. This is lenient, because hand-written servers often break the rules that Beast insists on.
  unsigned status() const {
    const auto number = config::parse_integer(beginning_.substr(beginning_.find(' ') + 1, 3));
    return beginning_.starts_with("HTTP/") && number >= 100 ? static_cast<unsigned>(*number) : 0;
  }

  port_answer answer() const {
    const auto& response = parser_.get();
    return {status(), std::string{response["location"]},
            boost::beast::buffers_to_string(response.body().data()).substr(0, check_.wanted_body_bytes)};
  }

  void report(const result<port_answer>& outcome) {
    if (const auto done = std::exchange(done_, nullptr)) done(outcome);
  }

  void close() {
    is_closed_ = true;
    error_code ignored;
    socket_.close(ignored);
    timer_.cancel();
  }

  /// Once the status is there, it counts, however the rest ends.
  void finish(const std::string& failure) {
    report(status() != 0 ? result<port_answer>{answer()}
                         : fail(errc::unavailable, "{}: {}", authority_of(check_), failure));
    close();
  }

  static constexpr std::uint32_t response_bytes_max = 56 * 1024;  // Beast throws at a field of 64 KiB

  port_check check_;
  std::function<void(const result<port_answer>&)> done_;  // empty once it has been called
  asio::steady_timer timer_;
  tcp::socket socket_;
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  std::string request_;
  std::array<char, 4096> piece_{};
  std::string beginning_;
  std::string unparsed_;
  std::size_t received_bytes_{0};
  // Unlike a string, this body does not reserve the length that the server claims.
  boost::beast::http::response_parser<boost::beast::http::basic_dynamic_body<boost::beast::flat_buffer>> parser_;
  bool is_closed_{false};
};

}  // namespace

struct port_checker::loop {
  asio::ssl::context tls{asio::ssl::context::tls_client};
  bool has_authorities{false};  ///< they take megabytes, so they are loaded on demand
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work{context.get_executor()};
  host_lookups lookups{context};
  std::jthread thread{[this] { context.run(); }};
};

port_checker::port_checker() : loop_{std::make_unique<loop>()} {}

port_checker::~port_checker() { loop_->context.stop(); }

void port_checker::run(port_check check, std::function<void(const result<void>&)> done) {
  auto judge = [authority = authority_of(check), done = std::move(done)](const result<port_answer>& answer) {
    if (!answer) return done(fail(answer.error()));
    const bool passes = answer->status == 0 || (answer->status >= 200 && answer->status < 400);
    done(passes ? result<void>{} : fail(errc::unavailable, "{}: status {}", authority, answer->status));
  };
  ask(std::move(check), std::move(judge));
}

void port_checker::ask(port_check check, std::function<void(const result<port_answer>&)> done) {
  asio::post(loop_->context, [&own = *loop_, check = std::move(check), done = std::move(done)] {
    if (check.has_tls && check.verifies_tls && !std::exchange(own.has_authorities, true)) {
      SSL_CTX_set_default_verify_paths(own.tls.native_handle());
    }
    std::make_shared<check_attempt>(own.context, own.tls, check, done)->start(own.lookups);
  });
}

}  // namespace muster::os
