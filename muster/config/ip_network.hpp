#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace muster::config {

/// An IPv6 address, or an IPv4 address mapped into IPv6.
struct ip_address {
  std::array<std::uint8_t, 16> octets{};

  [[nodiscard]] bool is_version_4() const noexcept;
  /// True for a loopback address. Also true for `0.0.0.0` and `::`, because connections to them reach this machine too.
  [[nodiscard]] bool is_loopback() const noexcept;

  friend auto operator<=>(const ip_address&, const ip_address&) = default;
};

/// Parses an IPv4 or IPv6 address, ignoring a zone such as `%eth0`. Returns 127.0.0.1 for `localhost`, and nullopt for
/// any other name.
[[nodiscard]] std::optional<ip_address> parse_ip_address(std::string_view text);
[[nodiscard]] std::string to_text(const ip_address& address);

struct ip_network {
  ip_address base{};
  std::size_t prefix_bits{0};  ///< counted in the 128-bit form, so an IPv4 /8 has 104

  [[nodiscard]] bool contains(const ip_address& address) const noexcept;

  friend bool operator==(const ip_network&, const ip_network&) = default;
};

/// Reads `10.0.0.0/8`, `fd00::/8` or one address.
[[nodiscard]] std::optional<ip_network> parse_ip_network(std::string_view text);
[[nodiscard]] bool is_in_any(std::span<const ip_network> networks, const ip_address& address) noexcept;

/// The IP address in a text such as `10.0.0.1:4061` or `::ffff:10.0.0.1:4061`. Empty if there is none.
[[nodiscard]] std::string without_port(std::string_view remote_address);

}  // namespace muster::config
