#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::daemon {

struct port_check {
  std::string host;
  std::uint16_t port{0};
  std::string path;  ///< the HTTP path; if empty, the check only connects (including the TLS handshake, if any)
  bool has_tls{false};
  duration timeout{};
  bool verifies_tls{false};            ///< verify the certificate against the system's CAs
  std::string method{};                ///< the HTTP method; empty means GET
  std::vector<std::string> headers{};  ///< each in the form `Name: value`
  std::string body{};
  std::size_t wanted_body_bytes{0};
  /// The *guard*: decides for each address of the host whether the check may connect to it. If empty, all are allowed.
  std::function<result<void>(const std::string& address)> may_call{};
  bool is_http2{false};           ///< use HTTP/2; without TLS, this uses prior knowledge (RFC 9113, section 3.3)
  std::string tls_server_name{};  ///< sent as SNI, and expected in the certificate; empty: `host`
};

struct port_answer {
  unsigned status{0};  ///< the HTTP status; 0 if the check had no `path`
  std::string location{};
  std::string body{};  ///< at most the first `wanted_body_bytes`
  /// The first value of each header and trailer, by its name in lower case.
  std::map<std::string, std::string> fields{};
};

/// Runs TCP and HTTP health checks with libcurl. One thread runs all checks, each on a new connection. Redirects are
/// not followed. A response is accepted once its header is complete, even if its body is then cut off.
class port_checker {
 public:
  port_checker();
  port_checker(const port_checker&) = delete;
  port_checker& operator=(const port_checker&) = delete;
  /// Drops the running checks. Does not wait for DNS lookups.
  ~port_checker();

  /// Runs a check, and calls `done` on the checker's thread, within the timeout. The error is `limit_exceeded` if this
  /// process lacks file descriptors or memory, and otherwise `unavailable`. Any thread may call it.
  void ask(port_check check, std::function<void(const result<port_answer>&)> done);
  /// Like `ask`, but also fails if the HTTP status is outside 200 to 399.
  void run(port_check check, std::function<void(const result<void>&)> done);

 private:
  struct loop;
  std::unique_ptr<loop> loop_;
};

}  // namespace muster::grid::daemon
