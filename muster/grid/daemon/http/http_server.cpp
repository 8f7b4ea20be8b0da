#include "muster/grid/daemon/http/http_server.hpp"

#include <sys/resource.h>

#include <algorithm>
#include <atomic>
#include <concepts>
#include <exception>
#include <functional>
#include <future>
#include <thread>
#include <utility>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include "muster/grid/daemon/http/accept_loop.hpp"
#include "muster/grid/daemon/http/asio_sockets.hpp"
#include "muster/grid/daemon/http/http_connection.hpp"
#include "muster/grid/daemon/http/loop_inbox.hpp"
#include "muster/os/openssl_error.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::daemon {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using error_code = boost::system::error_code;

class posted_exchange final : public http_exchange {
 public:
  posted_exchange(std::shared_ptr<loop_inbox> inbox, http_connection& connection, http_request request)
      : inbox_{std::move(inbox)}, connection_{connection.weak_from_this()}, request_{std::move(request)} {}
  ~posted_exchange() override {
    if (!has_responded_) post(&http_connection::abandon);
  }

  const http_request& request() const noexcept override { return request_; }
  void read_body(std::function<void(std::string)> use) override {
    post([use = std::move(use)](http_connection& connection) { connection.read_body(use); });
  }
  void watch_client() override { post(&http_connection::watch_client); }
  bool is_open() const noexcept override { return !connection_.expired(); }
  void respond(http_response response) override {
    if (has_responded_.exchange(true)) return;
    post([response = std::move(response)](http_connection& connection) mutable {
      connection.respond(std::move(response));
    });
  }
  bool send_event(std::shared_ptr<const std::string> event) override {
    post([event = std::move(event)](http_connection& connection) { connection.send_event(event); });
    return is_open();
  }

 private:
  template <std::invocable<http_connection&> Work>
  void post(Work work) const {
    inbox_->post([connection = connection_, work = std::move(work)]() mutable {
      if (const auto live = connection.lock()) std::invoke(work, *live);
    });
  }

  const std::shared_ptr<loop_inbox> inbox_;
  const std::weak_ptr<http_connection> connection_;
  const http_request request_;
  std::atomic<bool> has_responded_{false};
};

http_response call_handler(const http_handler& handler, const http_request& request) {
  if (request.method != "GET") {
    auto refusal = http_error(405, errc::unsupported, "only GET and HEAD are allowed");
    refusal.headers.emplace_back("Allow", "GET, HEAD");
    return refusal;
  }
  try {
    return handler();
  } catch (const std::exception& exception) {
    return http_error(500, errc::unavailable, exception.what());
  }
}

result<void> copy_certificate(SSL_CTX* from, SSL_CTX* to) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get_extra_chain_certs(from, static_cast<void*>(&chain));
  SSL_CTX_set_min_proto_version(to, TLS1_2_VERSION);
  auto* certificate = SSL_CTX_get0_certificate(from);
  auto* key = SSL_CTX_get0_privatekey(from);
  if (certificate == nullptr || key == nullptr) {
    return fail(errc::invalid_argument, "cannot serve HTTPS: TLS needs a certificate with its key");
  }
  if (SSL_CTX_use_cert_and_key(to, certificate, key, chain, 1) == 1) return {};
  return fail(errc::invalid_argument, "cannot serve HTTPS: {}", os::take_openssl_error());
}

}  // namespace

/// The server's thread and everything that it uses. Other threads call only the public functions.
class http_server::loop {
 public:
  loop(const http_options& options, http_routes routes, http_service service)
      : routes_{std::move(routes)},
        service_{std::move(service)},
        pool_{options, std::bind_front(&loop::dispatch, this)} {}
  loop(const loop&) = delete;
  loop& operator=(const loop&) = delete;
  ~loop() {
    inbox_->close();
    asio::post(context_, [this] { stop(); });
    if (thread_.joinable()) thread_.join();
  }

  result<void> open() {
    auto& options = pool_.options;
    if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
      options.connections_max = std::min<std::size_t>(options.connections_max, files.rlim_max / 4 * 3);
    }
    if (options.certificate != nullptr) {
      auto& tls = pool_.tls.emplace(asio::ssl::context::tls_server);
      if (auto copied = copy_certificate(options.certificate, tls.native_handle()); !copied) return copied;
    }
    passed_sockets none;
    auto& inherited = options.inherited != nullptr ? *std::exchange(options.inherited, nullptr) : none;
    auto opened = inherited.listen(options.host, options.port);
    if (!opened) return fail(opened.error());
    port_ = opened->port;
    acceptor_.emplace(context_, std::move(opened->streams), std::bind_front(&loop::on_accepted, this));
    for (auto& connection : inherited.take_connections(port_)) {
      start_connection(to_asio<tcp::socket>(context_, std::move(connection)), options.idle_timeout);
    }
    return {};
  }

  void run() {
    thread_ = os::start_thread("http", [this] { context_.run(); });
  }

  [[nodiscard]] std::uint16_t port() const noexcept { return port_; }

  result<void> replace_certificate(SSL_CTX* certificate) {
    if (pool_.options.certificate == nullptr) {
      return fail(errc::invalid_argument,
                  "cannot replace the HTTP server's certificate, because the server does not use TLS");
    }
    const auto tls = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
    if (auto copied = copy_certificate(certificate, tls->native_handle()); !copied) return copied;
    // Replacing the TLS context is safe for open connections, because each holds a reference to the previous one.
    inbox_->post([this, tls] { pool_.tls = std::move(*tls); });
    return {};
  }

  void begin_hand_over() {
    keeps_running_.emplace(context_.get_executor());
    asio::post(context_, [this] {
      pool_.handed_over = acceptor_->release();
      for (const auto all = pool_.open; const auto& connection : all) connection->begin_hand_over();
    });
  }

  void finish_hand_over(std::chrono::steady_clock::time_point deadline, passed_sockets& out) {
    std::promise<void> finished;
    asio::post(context_, [&] { await_connections(deadline, finished); });
    finished.get_future().wait();
    thread_.join();
    out.add(*std::move(pool_.handed_over));
  }

 private:
  /// Polls until all requests are answered or `deadline` has passed, and then stops the server. Even the first check is
  /// delayed, because a connection may have been accepted and not yet started.
  void await_connections(std::chrono::steady_clock::time_point deadline, std::promise<void>& finished) {
    poll_timer_.expires_after(std::chrono::milliseconds{2});
    poll_timer_.async_wait([this, deadline, &finished](error_code) {
      const bool is_done = std::ranges::all_of(pool_.open, &http_connection::has_answered);
      if (!is_done && std::chrono::steady_clock::now() < deadline) return await_connections(deadline, finished);
      stop();
      finished.set_value();
    });
  }

  void on_accepted(tcp::socket socket) {
    if (!acceptor_->is_open() && !pool_.handed_over) return;  // the server has stopped
    if (pool_.open.size() < pool_.options.connections_max) {
      return start_connection(std::move(socket), pool_.options.request_timeout);
    }
    pool_.budget->log().write_connections(pool_.options.connections_max);
    if (!pool_.tls) refuse_connection(socket);
  }

  void start_connection(tcp::socket socket, std::chrono::milliseconds timeout) {
    std::make_shared<http_connection>(std::move(socket), pool_)->start(timeout);
  }

  void dispatch(http_connection& connection, http_request request) {
    const std::string_view target = request.target;
    const auto query = std::min(target.find('?'), target.size());
    auto route = routes_.find(target.substr(0, target.find_first_of("=&", query)));
    if (route == routes_.end()) route = routes_.find(target.substr(0, query));
    if (route != routes_.end()) return connection.respond(call_handler(route->second, request));
    if (!service_) return connection.respond(http_error(404, errc::not_found, "there is no such path"));
    service_(std::make_shared<posted_exchange>(inbox_, connection, std::move(request)));
  }

  /// Answers with 503. The response fits into a new socket's buffer, so sending it does not block.
  static void refuse_connection(tcp::socket& socket) {
    const auto refusal =
        http_error(503, errc::limit_exceeded, "there are too many connections to this port; try again later");
    const auto response = head_of(refusal, /*keeps_open=*/false, refusal.body.size()) + refusal.body;
    error_code ignored;
    socket.non_blocking(true, ignored);
    (void)socket.send(asio::buffer(response.data(), response.size()), 0, ignored);
    socket.shutdown(tcp::socket::shutdown_send, ignored);
  }

  void stop() {
    acceptor_->release();
    keeps_running_.reset();
    while (!pool_.open.empty()) (*pool_.open.begin())->close();
  }

  const http_routes routes_;
  const http_service service_;
  std::uint16_t port_{0};
  asio::io_context context_{1};
  /// Keeps the thread running during a reload, when it may have no pending I/O.
  std::optional<asio::executor_work_guard<asio::io_context::executor_type>> keeps_running_;
  std::optional<accept_loop> acceptor_;
  asio::steady_timer poll_timer_{context_};
  const std::shared_ptr<loop_inbox> inbox_{std::make_shared<loop_inbox>(context_)};
  http_connection::pool pool_;
  std::thread thread_;
};

http_server::http_server(std::unique_ptr<loop> server_loop) : loop_{std::move(server_loop)} {}

http_server::~http_server() = default;

result<std::unique_ptr<http_server>> http_server::start(const http_options& options, http_routes routes,
                                                        http_service service) {
  auto server_loop = std::make_unique<loop>(options, std::move(routes), std::move(service));
  if (auto opened = server_loop->open(); !opened) return fail(opened.error());
  server_loop->run();
  return std::unique_ptr<http_server>{new http_server{std::move(server_loop)}};
}

std::uint16_t http_server::port() const noexcept { return loop_->port(); }

result<void> http_server::replace_certificate(ssl_ctx_st* certificate) {
  return loop_->replace_certificate(certificate);
}

void http_server::begin_hand_over() { loop_->begin_hand_over(); }

void http_server::finish_hand_over(std::chrono::steady_clock::time_point deadline, passed_sockets& out) {
  loop_->finish_hand_over(deadline, out);
}

}  // namespace muster::grid::daemon
