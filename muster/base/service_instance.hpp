#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>
#include "muster/base/result.hpp"

namespace muster {

/// One address and port at which a service is available. Do not reorder the members: stored rows and messages encode
/// them in this order.
struct service_instance {
  std::string name{};  ///< the service's name; case-insensitive
  std::uint16_t port{0};
  std::string address{};  ///< an IP address or a host name
  std::string id{};
  std::vector<std::string> tags{};
  std::map<std::string, std::string> meta{};

  friend bool operator==(const service_instance&, const service_instance&) = default;
};

inline constexpr std::size_t service_name_bytes_max = 255;

/// An upper bound for the instance's size in a message.
[[nodiscard]] std::size_t encoded_bytes_of(const service_instance& instance) noexcept;

/// Fails with `invalid_argument` unless `text` is UTF-8 with at most `bytes_max` bytes and no ASCII control character,
/// such as a line break or a tab. The error message begins with `subject`.
[[nodiscard]] result<void> check_line(std::string_view subject, std::string_view text, std::size_t bytes_max);

/// Checks the instance's fields against the limits in docs/reference/grid-guarantees.md. The id and the address may be
/// empty.
[[nodiscard]] result<void> check_limits(const service_instance& instance);

}  // namespace muster
