#include "muster/net/cluster_address.hpp"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "muster/config/endpoint_text.hpp"

namespace muster::net {

std::string format_endpoint(std::string_view transport, std::string_view host, std::string_view port) {
  // Quote an IPv6 address, because Ice treats a colon as the end of the endpoint.
  const std::string_view quote = host.contains(':') ? "\"" : "";
  return fmt::format("{} -h {}{}{} -p {}", transport, quote, host, quote, port);
}

result<cluster_address> parse_cluster_address(std::string_view endpoints) {
  return parse_cluster_address(endpoints, {});
}

result<cluster_address> parse_cluster_address(std::string_view endpoints, std::string_view default_port) {
  const auto parsed = config::parse_endpoints(endpoints, config::cluster_transports);
  if (!parsed) {
    return fail(errc::invalid_argument, "'{}' is not a valid address: {}", endpoints, parsed.error().message);
  }
  cluster_address out;
  out.is_encrypted = parsed->front().is_encrypted();
  for (const auto& endpoint : *parsed) {
    if (endpoint.is_encrypted() != out.is_encrypted) {
      return fail(errc::invalid_argument,
                  "'{}' mixes endpoints with and without TLS; use TLS on all endpoints or on none", endpoints);
    }
    if (!endpoint.host || is_wildcard(*endpoint.host)) {
      return fail(errc::invalid_argument, "'{}' names no host; expected an address such as tcp -h 10.0.0.1 -p 4070",
                  endpoints);
    }
    const bool has_port = !endpoint.port.empty() && endpoint.port != "0";
    if (!has_port && default_port.empty()) {
      return fail(errc::invalid_argument, "'{}' names no port; expected an address such as tcp -h 10.0.0.1 -p 4070",
                  endpoints);
    }
    std::string host = *endpoint.host;
    std::ranges::transform(host, host.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    // Reject hosts that would make the canonical form impossible to parse.
    if (host.find_first_of("\"'\\ \t\r\n") != std::string::npos || host.starts_with('-')) {
      return fail(
          errc::invalid_argument,
          "'{}' has an invalid host; a host must not contain a quote, a backslash or a blank, or begin with '-'",
          endpoints);
    }
    const std::string_view port = has_port ? std::string_view{endpoint.port} : default_port;
    if (!out.text.empty()) out.text += ':';
    out.text += format_endpoint(endpoint.transport, host, port);
  }
  return out;
}

std::string expand_host_and_port(std::string_view address, std::string_view transport) {
  constexpr auto none = std::string_view::npos;
  const auto colon = address.find_last_not_of("0123456789");
  if (colon == none || address[colon] != ':' || colon + 1 == address.size()) return std::string{address};
  std::string_view host = address.substr(0, colon);
  const bool has_brackets = host.starts_with('[') && host.ends_with(']');
  if (has_brackets) host = host.substr(1, host.size() - 2);
  if (host.empty() || host.find_first_of(has_brackets ? " \t\"" : " \t\":") != none) return std::string{address};
  return format_endpoint(transport, host, address.substr(colon + 1));
}

bool is_wildcard(std::string_view host) noexcept {
  return host.empty() || host == "*" || host == "0.0.0.0" || host == "::";
}

bool has_websocket(std::string_view endpoints) {
  const auto parsed = config::parse_endpoints(endpoints);
  return parsed && std::ranges::any_of(*parsed, [](const auto& endpoint) { return is_websocket(endpoint.transport); });
}

}  // namespace muster::net
