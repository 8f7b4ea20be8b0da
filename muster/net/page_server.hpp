#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/net/event_loop.hpp"
#include "muster/net/listening_sockets.hpp"
#include "muster/os/file.hpp"

namespace muster::net {

struct http_page {
  enum class status : std::uint8_t { ok, bad_request, not_found, method_not_allowed, unavailable };

  status outcome{status::ok};
  std::string body{};
  std::string_view content_type{"text/plain; charset=utf-8"};  ///< must be a string literal
};

/// Answers `GET` and `HEAD` for a few fixed paths, on a thread of its own. It reads only a request's first line, and
/// closes each connection after one answer. That is all that probes and Prometheus need.
class page_server {
 public:
  /// At this limit, a new connection closes the oldest one, so that hung clients cannot lock out a probe.
  static constexpr std::size_t connections_max = 32;
  static constexpr std::size_t request_bytes_max = std::size_t{16} * 1024;
  static constexpr std::chrono::seconds connection_timeout{10};

  /// Maps each path to the function that generates its page. The functions run on the server's thread.
  using page_map = std::map<std::string, std::function<http_page()>, std::less<>>;

  /// Opens the port at `address`: "HOST:PORT", "[IPv6]:PORT" or "*:PORT". Fails with `invalid_argument`, or with
  /// `already_exists` if the port is in use.
  [[nodiscard]] static result<std::unique_ptr<page_server>> open(std::string_view address);
  page_server(const page_server&) = delete;
  page_server& operator=(const page_server&) = delete;
  /// Blocks until any running page function has returned.
  ~page_server() { loop_.stop(); }

  [[nodiscard]] int port() const { return listening_.port; }
  /// Starts serving the pages. Call it once.
  void serve(page_map pages);
  /// Returns the whole HTTP response to `request`, which may be any bytes.
  [[nodiscard]] static std::string respond(const page_map& pages, std::string_view request);

 private:
  struct exchange {
    os::file_descriptor socket;
    std::string request{};
    std::string response{};  ///< empty until the request is complete
    std::size_t written_bytes{0};
  };

  explicit page_server(listening_sockets listening) noexcept : listening_{std::move(listening)} {}

  // These run on the loop's thread.
  void accept(int socket);
  void advance(std::uint64_t number);
  void close(std::uint64_t number);

  const listening_sockets listening_;
  page_map pages_;
  std::map<std::uint64_t, exchange> exchanges_;  // keyed by connection number, so the oldest comes first
  std::uint64_t accepted_count_{0};
  event_loop loop_;
};

}  // namespace muster::net
