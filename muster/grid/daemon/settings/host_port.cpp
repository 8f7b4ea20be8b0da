#include "muster/grid/daemon/settings/host_port.hpp"

#include <algorithm>
#include <cctype>

#include "muster/base/url.hpp"
#include "muster/config/number_text.hpp"

namespace muster::grid::daemon {

result<host_and_port> parse_host_port(std::string_view text) {
  // A text without a colon is the port alone.
  const auto authority = split_authority(text);
  const std::string_view host = authority.port ? authority.host : std::string_view{};
  const std::string_view port = authority.port.value_or(text);
  const auto number = config::parse_integer(port);
  if (!number || *number < 0 || *number > 65535 || port.front() == '+') {
    return fail(errc::invalid_argument, "the port must be a number from 0 to 65535");
  }
  if (authority.has_brackets ? host.empty() : host.find_first_of(":[]") != std::string_view::npos) {
    return fail(errc::invalid_argument, "write an IPv6 address in brackets");
  }
  const auto is_invalid = [](unsigned char c) { return std::isspace(c) != 0 || std::iscntrl(c) != 0 || c == '/'; };
  if (std::any_of(host.begin(), host.end(), is_invalid)) {
    return fail(errc::invalid_argument, "the host has an invalid character");
  }
  return host_and_port{host.empty() ? "127.0.0.1" : std::string{host}, static_cast<std::uint16_t>(*number)};
}

}  // namespace muster::grid::daemon
