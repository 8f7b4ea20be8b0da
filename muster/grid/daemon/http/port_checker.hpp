#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::os {

struct port_check {
  std::string host;
  std::uint16_t port{0};
  std::string path;  ///< if empty, a connection is enough, with its handshake if it has TLS
  bool has_tls{false};
  duration timeout{};
  bool verifies_tls{false};            ///< with the system's authorities
  std::string method{};                ///< empty: GET
  std::vector<std::string> headers{};  ///< `Name: value`
  std::string body{};
  std::size_t wanted_body_bytes{0};
  /// Judges each address of the host before it is called. Empty: all are allowed.
  std::function<result<void>(const std::string& address)> may_call{};
  bool is_http2{false};           ///< without TLS, the server must expect it (RFC 9113, section 3.3)
  std::string tls_server_name{};  ///< to ask for, and to find in the certificate; empty: `host`
};

struct port_answer {
  unsigned status{0};  ///< 0 without a path
  std::string location{};
  std::string body{};  ///< its beginning
  /// The first value of each header and trailer, by its name in lower case.
  std::map<std::string, std::string> fields{};
};

/// Checks whether programs answer at their ports, with libcurl. One thread runs all checks, each on a new connection.
/// It follows no redirect. A response counts once its header is complete, however its body ends.
class port_checker {
 public:
  port_checker();
  port_checker(const port_checker&) = delete;
  port_checker& operator=(const port_checker&) = delete;
  /// Drops the checks that are running, and waits for no name server.
  ~port_checker();

  /// Calls `done` on the checker's thread, within the timeout. The error is `limit_exceeded` if this process lacks
  /// files or memory, and otherwise `unavailable`. Any thread may call it.
  void ask(port_check check, std::function<void(const result<port_answer>&)> done);
  /// Like `ask`, and fails unless a status is from 200 to 399.
  void run(port_check check, std::function<void(const result<void>&)> done);

 private:
  struct loop;
  std::unique_ptr<loop> loop_;
};

}  // namespace muster::os
