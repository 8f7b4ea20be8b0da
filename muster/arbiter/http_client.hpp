#pragma once

#include <map>
#include <memory>
#include <string>

#include "muster/arbiter/settings.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::arbiter {

struct http_request {
  std::string method;
  std::string target;
  std::string body{};  ///< JSON, or empty
  std::map<std::string, std::string> headers{};
};

struct http_response {
  unsigned status{};
  std::string body;
};

/// A blocking client of one HTTP server, for one thread. It keeps its connection open between requests.
class http_client {
 public:
  virtual ~http_client() = default;

  /// Sends the request at most once. Fails with `unavailable` if it has sent nothing, or else with `outcome_unknown`.
  [[nodiscard]] virtual result<http_response> send(const http_request& outgoing, instant deadline) = 0;
  /// Makes the current and all later requests fail at once. Any thread may call this.
  virtual void interrupt() = 0;
};

/// Fails with `invalid_argument` if it cannot use a TLS file of `settings`. Each new connection reads the files again.
[[nodiscard]] result<std::unique_ptr<http_client>> make_http_client(endpoint server, const options& settings);

}  // namespace muster::arbiter
