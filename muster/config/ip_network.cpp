#include "muster/config/ip_network.hpp"

#include <arpa/inet.h>  // tidy: allow, because inet_pton and inet_ntop only convert text
#include <algorithm>
#include "muster/config/number_text.hpp"

namespace muster::config {
namespace {

constexpr ip_network version_4{{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}}, 96};
constexpr std::size_t version_4_offset = 12;

}  // namespace

bool ip_address::is_version_4() const noexcept { return version_4.contains(*this); }

bool ip_address::is_loopback() const noexcept {
  if (is_version_4()) return octets[version_4_offset] == 127 || octets[version_4_offset] == 0;
  return ip_network{.prefix_bits = 127}.contains(*this);
}

std::optional<ip_address> parse_ip_address(std::string_view text) {
  const std::string plain{text == "localhost" ? "127.0.0.1" : text.substr(0, text.find('%'))};
  ip_address out = version_4.base;
  if (::inet_pton(AF_INET, plain.c_str(), &out.octets[version_4_offset]) == 1) return out;
  return ::inet_pton(AF_INET6, plain.c_str(), out.octets.data()) == 1 ? std::optional{out} : std::nullopt;
}

std::string to_text(const ip_address& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const bool is_short = address.is_version_4();
  return ::inet_ntop(is_short ? AF_INET : AF_INET6, &address.octets[is_short ? version_4_offset : 0], text.data(),
                     text.size());
}

bool ip_network::contains(const ip_address& address) const noexcept {
  for (std::size_t bit = 0; bit < prefix_bits; bit += 8) {
    const auto difference = static_cast<unsigned>(base.octets[bit / 8] ^ address.octets[bit / 8]);
    if (difference >> (8 - std::min<std::size_t>(prefix_bits - bit, 8)) != 0) return false;
  }
  return true;
}

std::optional<ip_network> parse_ip_network(std::string_view text) {
  const auto slash = text.find('/');
  const auto base = parse_ip_address(text.substr(0, slash));
  const std::int64_t width = text.contains(':') ? 128 : 32;
  const auto bits = slash == text.npos ? width : parse_integer(text.substr(slash + 1)).value_or(-1);
  if (!base || bits < 0 || bits > width) return std::nullopt;
  return ip_network{*base, static_cast<std::size_t>(128 - width + bits)};
}

bool is_in_any(std::span<const ip_network> networks, const ip_address& address) noexcept {
  // Compare the address families too, because `::/0` would otherwise match all IPv4 addresses.
  return std::ranges::any_of(networks, [&](const ip_network& network) {
    return network.base.is_version_4() == address.is_version_4() && network.contains(address);
  });
}

std::string without_port(std::string_view remote_address) {
  const auto address = parse_ip_address(remote_address.substr(0, remote_address.rfind(':')));
  return address ? to_text(*address) : "";
}

}  // namespace muster::config
