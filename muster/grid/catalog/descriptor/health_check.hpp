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

namespace muster::descriptor {

enum class check_protocol : std::uint8_t { ice, tcp, http, https, grpc, grpcs };

/// How a node finds out that a server hangs: the server's properties `Muster.Check*` (docs/reference/checks.md).
struct health_check {
  check_protocol protocol{check_protocol::ice};
  std::string host{};
  std::uint16_t port{0};
  std::string path{};  ///< with the query; for gRPC, the name of the service, which may be empty
  duration interval{std::chrono::seconds{5}};
  duration timeout{std::chrono::seconds{2}};
  /// How long after its activation a server may keep running without having passed the check.
  duration grace{std::chrono::seconds{30}};
  std::uint32_t failures{3};
  bool restarts{false};

  friend bool operator==(const health_check&, const health_check&) = default;
};

/// Returns nothing if the server has no check. `value_of` returns an empty text for a property that is not set. An
/// error names the property and what is allowed.
[[nodiscard]] result<std::optional<health_check>> read_health_check(
    const std::function<std::string_view(const std::string& name)>& value_of);

/// Reads only a value of `Muster.Check`. Returns nothing if it is malformed.
[[nodiscard]] std::optional<health_check> parse_check_target(std::string_view text);

/// Moves the `user:password@` of a URL into a header for a Basic login (RFC 7617), unless `headers` has an
/// `Authorization`. Call it before a check is stored: a stored URL is shown to readers, and must have no login.
void move_login_to_header(std::string& url, std::vector<std::string>& headers);

}  // namespace muster::descriptor
