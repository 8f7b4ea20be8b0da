#include "muster/arbiter/http_client.hpp"

#include <poll.h>

#include <optional>
#include <utility>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>

#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::arbiter {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using boost::system::error_code;
using tcp = asio::ip::tcp;

constexpr std::size_t response_bytes_max = 1024 * 1024;

result<asio::ssl::context> make_tls_context(const endpoint& server, const options& settings) {
  asio::ssl::context context{asio::ssl::context::tls_client};
  if (!server.has_tls) return context;
  SSL_CTX_set_min_proto_version(context.native_handle(), TLS1_2_VERSION);
  context.set_verify_mode(asio::ssl::verify_peer);
  auto* expected = SSL_CTX_get0_param(context.native_handle());
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, server.host.c_str()) != 1 &&
      X509_VERIFY_PARAM_set1_host(expected, server.host.c_str(), server.host.size()) != 1) {
    return fail(errc::invalid_argument, "the arbiter's host '{}' cannot be compared with a certificate", server.host);
  }
  // Otherwise OpenSSL would ask at the terminal for the password of an encrypted key.
  SSL_CTX_set_default_passwd_cb(context.native_handle(), [](char*, int, int, void*) { return 0; });

  const auto unusable = [](const std::string& file, std::string_view content) {
    return fail(errc::invalid_argument, "the arbiter's file '{}' must be readable and have {} as PEM", file, content);
  };
  error_code failure;
  if (settings.ca_file.empty()) {
    context.set_default_verify_paths(failure);
  } else {
    context.load_verify_file(settings.ca_file, failure);
  }
  if (failure) return unusable(settings.ca_file, "an authority's certificate");
  if (settings.cert_file.empty()) return context;
  context.use_certificate_chain_file(settings.cert_file, failure);
  if (failure) return unusable(settings.cert_file, "a certificate");
  context.use_private_key_file(settings.key_file, asio::ssl::context::pem, failure);
  if (failure || SSL_CTX_check_private_key(context.native_handle()) != 1) {
    return unusable(settings.key_file, "the certificate's unencrypted key");
  }
  return context;
}

std::string to_text(const http_request& outgoing, const endpoint& server) {
  auto text = fmt::format(
      "{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: muster\r\nContent-Type: application/json\r\nContent-Length: {}\r\n",
      outgoing.method, outgoing.target, server.authority, outgoing.body.size());
  for (const auto& [name, value] : outgoing.headers) text += fmt::format("{}: {}\r\n", name, value);
  return text + "\r\n" + outgoing.body;
}

/// Asio's blocking operations have no deadline. So this class starts one asynchronous operation at a time, and runs the
/// event loop until it has ended.
class beast_client final : public http_client {
 public:
  beast_client(endpoint server, options settings) : server_{std::move(server)}, settings_{std::move(settings)} {}

  result<http_response> send(const http_request& outgoing, instant deadline) override {
    deadline_ = deadline;
    loop_->poll();
    if (is_interrupted_) return fail(errc::unavailable, "the client has stopped");
    if (!is_reusable()) {
      if (auto opened = open(); !opened) {
        stream_.reset();
        return fail(errc::unavailable, "{}", opened.error().message);
      }
    }
    const auto text = to_text(outgoing, server_);
    http::response_parser<http::string_body> parser;
    parser.body_limit(response_bytes_max);
    const auto failure = server_.has_tls ? exchange(*stream_, text, parser) : exchange(socket(), text, parser);
    if (failure || !parser.keep_alive()) stream_.reset();
    if (failure) return fail(errc::outcome_unknown, "{}", describe(failure));
    return http_response{parser.get().result_int(), std::move(parser.get().body())};
  }

  void interrupt() override {
    asio::post(*loop_, [this] { is_interrupted_ = true; });
  }

 private:
  struct completion {
    std::optional<error_code>* outcome;
    void operator()(error_code failure, std::size_t /*bytes*/ = 0) const { *outcome = failure; }
  };

  tcp::socket& socket() { return stream_->next_layer(); }

  /// A server sends nothing between requests, unless it closes the connection.
  bool is_reusable() {
    if (!stream_) return false;
    pollfd idle{.fd = socket().native_handle(), .events = POLLIN, .revents = 0};
    return ::poll(&idle, 1, 0) == 0;
  }

  /// How a closed connection shows depends on timing, so all forms get one text.
  static std::string describe(error_code failure) {
    const bool is_closed = failure == http::error::end_of_stream || failure == asio::error::eof ||
                           failure == asio::error::connection_reset || failure == asio::error::broken_pipe ||
                           failure == asio::ssl::error::stream_truncated;
    return is_closed ? "the server has closed the connection" : failure.message();
  }

  /// Returns false if the time is up.
  bool run_one_handler() { return !is_interrupted_ && loop_->run_one_until(os::to_steady(deadline_)) > 0; }

  template <typename Start>
  error_code await(Start start) {
    std::optional<error_code> outcome;
    start(completion{&outcome});
    while (!outcome && run_one_handler()) {
    }
    if (outcome) return *outcome;
    // The operation refers to the caller's buffers, so it must end before this function returns.
    error_code ignored;
    socket().close(ignored);
    while (!outcome) loop_->run_one();
    return asio::error::timed_out;
  }

  template <typename Stream>
  error_code exchange(Stream& stream, const std::string& text, http::response_parser<http::string_body>& parser) {
    auto failure = await([&](completion done) { asio::async_write(stream, asio::buffer(text), done); });
    boost::beast::flat_buffer buffer{response_bytes_max};
    while (!failure && !parser.is_done()) {
      failure = await([&](completion done) { http::async_read_some(stream, buffer, parser, done); });
    }
    return failure;
  }

  /// A lookup that misses the deadline goes on, and serves the next request.
  result<std::vector<std::string>> resolve() {
    if (os::is_numeric_host(server_.host)) return std::vector{server_.host};
    if (!resolver_) {
      // The callback may outlive this object. It then posts to a loop that never runs again.
      resolver_.emplace().look_up(server_.host, [this, loop = loop_](result<std::vector<std::string>> addresses) {
        asio::post(*loop, [this, found = std::move(addresses)] { resolved_ = found; });
      });
    }
    while (!resolved_) {
      if (!run_one_handler()) return fail(errc::unavailable, "the name servers do not answer");
    }
    resolver_.reset();
    return *std::exchange(resolved_, std::nullopt);
  }

  result<void> open() {
    auto context = make_tls_context(server_, settings_);
    if (!context) return fail(context.error());
    const auto addresses = resolve();
    if (!addresses) return fail(addresses.error());
    error_code failure = asio::error::host_not_found;
    for (std::size_t tried = 0; tried < addresses->size() && failure && failure != asio::error::timed_out; ++tried) {
      const auto address = asio::ip::make_address((*addresses)[connect_count_++ % addresses->size()], failure);
      if (failure) continue;
      stream_.emplace(*loop_, *context);  // OpenSSL keeps the context alive
      failure = await([&](completion done) { socket().async_connect({address, server_.port}, done); });
    }
    if (!failure) socket().set_option(tcp::no_delay{true}, failure);
    if (failure) return fail(errc::unavailable, "{}", describe(failure));
    return server_.has_tls ? shake_hands() : result<void>{};
  }

  result<void> shake_hands() {
    if (!os::is_numeric_host(server_.host)) SSL_set_tlsext_host_name(stream_->native_handle(), server_.host.c_str());
    const auto failure =
        await([&](completion done) { stream_->async_handshake(asio::ssl::stream_base::client, done); });
    if (!failure) return {};
    const auto verdict = SSL_get_verify_result(stream_->native_handle());
    if (verdict == X509_V_OK) return fail(errc::unavailable, "{}", describe(failure));
    return fail(errc::unavailable, "its certificate is refused: {}", X509_verify_cert_error_string(verdict));
  }

  const endpoint server_;
  const options settings_;
  const std::shared_ptr<asio::io_context> loop_{std::make_shared<asio::io_context>()};
  const asio::executor_work_guard<asio::io_context::executor_type> keeps_running_{loop_->get_executor()};
  std::optional<asio::ssl::stream<tcp::socket>> stream_;  ///< plain HTTP uses only its socket
  std::optional<os::name_resolver> resolver_;             ///< exists during a lookup
  std::optional<result<std::vector<std::string>>> resolved_;
  std::size_t connect_count_{0};  ///< rotates the host's addresses, so that a silent one does not hide the others
  instant deadline_;
  bool is_interrupted_{false};
};

}  // namespace

result<std::unique_ptr<http_client>> make_http_client(endpoint server, const options& settings) {
  if (const auto context = make_tls_context(server, settings); !context) return fail(context.error());
  return std::make_unique<beast_client>(std::move(server), settings);
}

}  // namespace muster::arbiter
