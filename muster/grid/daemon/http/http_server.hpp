#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/daemon/passed_sockets.hpp"
#include "muster/grid/daemon/port_budget.hpp"

struct ssl_ctx_st;

namespace muster::grid::daemon {

/// Makes the response to `GET` for one path. Called on the server's thread for each request, so it must only read data
/// that any thread may read, and must not block.
using http_handler = std::function<http_response()>;
/// The handlers by path. A key may also be `PATH?NAME`, which matches requests whose first query parameter is NAME.
using http_routes = std::map<std::string, http_handler, std::less<>>;
/// Handles the requests that match no route. Called on the server's thread, and must not block.
using http_service = std::function<void(const std::shared_ptr<http_exchange>&)>;

struct http_options {
  std::string host;      ///< an address, or a name, which is resolved once when the server starts
  std::uint16_t port{};  ///< 0 means any free port
  /// If set, the server speaks TLS with a copy of this context's certificate, chain and key.
  ssl_ctx_st* certificate{nullptr};
  passed_sockets* inherited{nullptr};  ///< sockets from before a reload; the server adopts those for its address
  full_port_log log{};
  /// The maximum number of open connections. The server lowers it to three quarters of the process's hard limit of open
  /// files, if that is less.
  std::size_t connections_max{16'384};
  std::size_t header_bytes_max{8192};
  std::size_t body_bytes_max{std::size_t{16} << 20U};
  /// The limit for the total size of all request bodies that are being read.
  std::size_t unfinished_bytes_max{port_budget::usual_bytes_max};
  /// The total size of the events that may be queued behind the one being written. A slower reader is disconnected.
  std::size_t backlog_bytes_max{std::size_t{4} << 20U};
  /// While the unsent responses of all connections exceed this size, the server answers with 503 instead of another
  /// large response.
  std::size_t unsent_bytes_max{std::size_t{256} << 20U};
  /// The time limit for reading the first header of a connection, for reading a body, and for writing a response or an
  /// event. A body, a response and an event get one more second for each 256 KiB.
  std::chrono::milliseconds request_timeout{5'000};
  /// The time limit for awaiting and reading the next request on a keep-alive connection. A request fails if the server
  /// closes the connection just as it is sent. So this value exceeds the idle timeout of Go's clients (90 s), and
  /// differs from the usual intervals of TTL renewals.
  std::chrono::milliseconds idle_timeout{110'000};
};

/// An HTTP/1.1 server with one thread of its own. Its errors are JSON objects with `error` and `code`.
///
/// At worst, a misbehaving connection occupies one of the `connections_max` slots until a timeout. Connections beyond
/// the limit are closed. A server without TLS first answers them with 503.
class http_server {
 public:
  /// Fails with `unavailable` if the server cannot resolve the address or listen on it.
  [[nodiscard]] static result<std::unique_ptr<http_server>> start(const http_options& options, http_routes routes,
                                                                  http_service service = {});

  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  /// Closes all connections and ends the thread.
  ~http_server();

  [[nodiscard]] std::uint16_t port() const noexcept;
  /// New connections get a copy of this context's certificate, chain and key; open ones keep theirs. Fails with
  /// `invalid_argument` if the context lacks them, or if the server was started without TLS. Thread-safe.
  [[nodiscard]] result<void> replace_certificate(ssl_ctx_st* certificate);

  /// Prepares for a reload: stops accepting connections and requests, and closes the event streams.
  void begin_hand_over();
  /// Waits until the open requests are answered, or until `deadline`. Adds the listening sockets and the idle
  /// connections without TLS to `out`.
  void finish_hand_over(std::chrono::steady_clock::time_point deadline, passed_sockets& out);

 private:
  class loop;

  explicit http_server(std::unique_ptr<loop> server_loop);

  std::unique_ptr<loop> loop_;
};

}  // namespace muster::grid::daemon
