#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::curl {

struct endpoint {
  bool has_tls{};
  std::string authority;  ///< host and port, as in the URL
  std::string host;       ///< without the brackets of an IPv6 address
  std::uint16_t port{};
};

/// Returns the server of an `http://` or `https://` URL, or nullopt if the URL is malformed or contains credentials.
/// The port defaults to 80 or 443.
[[nodiscard]] std::optional<endpoint> endpoint_of(std::string_view url);

struct http_request {
  std::string method;
  std::string target;
  std::string body{};  ///< JSON, or empty
  std::map<std::string, std::string> headers{};
};

struct http_response {
  unsigned status{};
  std::string body;
  std::map<std::string, std::string> headers{};  ///< by lower-case name; only the first value of each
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

/// Paths of PEM files.
struct http_tls_files {
  std::string ca_file{};    ///< if empty, the system's CAs are trusted
  std::string cert_file{};  ///< if empty, the client presents no certificate
  std::string key_file{};
  /// Reads `ca_file` as Go's programs do: each certificate in it is trusted, even if it is no root, and corrupt ones
  /// are skipped.
  bool trusts_each_certificate{false};
};

struct client_settings {
  endpoint server;
  http_tls_files tls;
  /// A string literal that says whose TLS files these are, such as "the arbiter's". Error messages about the files
  /// begin with it.
  std::string_view owner;
  std::size_t response_bytes_max;
  errc untrusted_code{errc::unavailable};  ///< how `send` fails if the server's certificate is not trusted
  std::string_view advice_if_not_http{};   ///< a string literal for the error if the server speaks another protocol
};

/// Creates a client. Fails with `invalid_argument` if a TLS file is unusable. The client rereads the files for each new
/// connection.
[[nodiscard]] result<std::unique_ptr<http_client>> make_http_client(client_settings settings);

struct http_call {
  std::string method{"GET"};
  std::string url{};  ///< `http://` or `https://`, without credentials
  std::map<std::string, std::string> headers{};
  std::string body{};  ///< JSON, unless `headers` has a `Content-Type`
  duration timeout{std::chrono::seconds{10}};
  http_tls_files tls{};
  std::size_t response_bytes_max{256 * 1024 * 1024};
  std::stop_token interruption{};  ///< a stop request makes the call fail at once
};

/// Makes one request on a connection of its own, and blocks until the whole answer is there. It uses no proxy and
/// follows no redirect. Fails with `invalid_argument` for a malformed URL or an unusable file, or else like
/// `http_client::send`. The message of a failure does not name the server.
/// If the server's certificate is not trusted, the code is `permission_denied`.
[[nodiscard]] result<http_response> call_url(const http_call& call);

}  // namespace muster::curl
