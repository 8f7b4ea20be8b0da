#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "muster/base/result.hpp"

namespace muster::os {

struct http_response {
  unsigned status{200};
  std::string content_type;
  std::string body;
};

/// Makes the response to `GET` for one path. Called on the server's thread for each request, so it must only read data
/// that any thread may read, and must not block.
using http_handler = std::function<http_response()>;
using http_routes = std::map<std::string, http_handler, std::less<>>;

struct http_options {
  std::string host;      ///< literal address or name; a name is resolved once, when the server starts
  std::uint16_t port{};  ///< 0 means any free port
  std::size_t connections_max{64};
  std::size_t header_bytes_max{8192};
  /// The time limit for reading the first request of a connection, and for writing each response.
  std::chrono::milliseconds request_timeout{5'000};
  /// The time limit for awaiting and reading each later request.
  std::chrono::milliseconds idle_timeout{15'000};
};

/// A small HTTP/1.1 server with a thread of its own. It answers GET and HEAD for a fixed set of paths, and everything
/// else with 404 or 405.
///
/// At worst, a misbehaving connection occupies one of the `connections_max` slots until a timeout. Headers are bounded,
/// bodies are not read, and connections beyond the limit are answered with 503 and closed.
class http_server {
 public:
  /// Fails with `unavailable` if the server cannot resolve the address or listen on it.
  [[nodiscard]] static result<std::unique_ptr<http_server>> start(const http_options& options, http_routes routes);

  http_server(const http_server&) = delete;
  http_server& operator=(const http_server&) = delete;
  /// Closes all connections and ends the thread.
  ~http_server();

  [[nodiscard]] std::uint16_t port() const noexcept;

 private:
  class loop;

  explicit http_server(std::unique_ptr<loop> server_loop);

  std::unique_ptr<loop> loop_;
};

}  // namespace muster::os
