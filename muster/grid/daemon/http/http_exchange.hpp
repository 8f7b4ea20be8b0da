#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster::grid::daemon {

struct http_request {
  std::string method;  ///< HEAD arrives as GET, and the server leaves the response's body out
  std::string target;
  /// The request's headers, by lower-case name. The values of a repeated header are joined with commas.
  std::map<std::string, std::string, std::less<>> headers;
  std::string address;  ///< the client's IP address, without the port
  bool is_from_loopback{false};

  /// The value of the header with this lower-case name; empty if the request has no such header.
  [[nodiscard]] std::string_view header(std::string_view name) const {
    const auto found = headers.find(name);
    return found != headers.end() ? found->second : std::string_view{};
  }
};

struct http_response {
  unsigned status{200};
  std::string content_type;
  std::string body;
  std::vector<std::pair<std::string, std::string>> headers{};
  std::shared_ptr<const std::string> shared_body{};  ///< if set, sent instead of `body`; responses can share it
};

/// One request whose header has arrived. Any thread may use it, even after the server has stopped; no function blocks.
/// Its owner calls `respond` once, or `send_event` repeatedly. Dropping it without a response closes the connection.
class http_exchange {
 public:
  http_exchange() = default;
  http_exchange(const http_exchange&) = delete;
  http_exchange& operator=(const http_exchange&) = delete;
  virtual ~http_exchange() = default;

  [[nodiscard]] virtual const http_request& request() const noexcept = 0;
  /// Reads the request's body, and passes it to `use` on the server's thread. Bodies are read only on demand, so that
  /// an unauthorised request takes no memory. If the body is malformed or too large, the server itself responds.
  virtual void read_body(std::function<void(std::string)> use) = 0;
  /// Makes the server close the connection as soon as the client does. Call it before a long wait.
  virtual void watch_client() = 0;
  [[nodiscard]] virtual bool is_open() const noexcept = 0;
  virtual void respond(http_response response) = 0;
  /// Appends to a stream of server-sent events. Returns false once the client has gone or was dropped.
  virtual bool send_event(std::shared_ptr<const std::string> event) = 0;
};

}  // namespace muster::grid::daemon
