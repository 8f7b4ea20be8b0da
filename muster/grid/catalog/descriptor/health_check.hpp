#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"

namespace muster::grid::catalog::descriptor {

enum class check_protocol : std::uint8_t { ice, tcp, http, https, grpc, grpcs };

/// A health check, with which a node detects that a server hangs. It is defined by the server's `Muster.Check*`
/// properties (docs/guide/services.md#health-checks).
struct health_check {
  check_protocol protocol{check_protocol::ice};
  std::string host{};
  std::uint16_t port{0};
  std::string path{};  ///< the URL's path and query; for gRPC, the service's name, which may be empty
  duration interval{std::chrono::seconds{5}};
  duration timeout{std::chrono::seconds{2}};
  /// How long after its activation a server may keep running without having passed the check.
  duration grace{std::chrono::seconds{30}};
  std::uint32_t failures{3};
  bool restarts{false};

  friend bool operator==(const health_check&, const health_check&) = default;
};

/// Reads the `Muster.Check*` properties. Returns nullopt if the server has no check. `value_of` returns an empty text
/// for a property that is not set. An error names the property and what is allowed.
[[nodiscard]] result<std::optional<health_check>> read_health_check(
    const std::function<std::string_view(const std::string& name)>& value_of);

/// Parses a value of `Muster.Check`, and leaves the check's other settings at their defaults. Returns nullopt if the
/// value is malformed.
[[nodiscard]] std::optional<health_check> parse_check_target(std::string_view text);

/// Removes `user:password@` from a URL, and adds the credentials to `headers` for Basic authentication (RFC 7617),
/// unless an `Authorization` header exists. Call this before storing a check, because a stored URL must not contain
/// credentials: users with read access can see it.
void move_login_to_header(std::string& url, std::vector<std::string>& headers);

}  // namespace muster::grid::catalog::descriptor
