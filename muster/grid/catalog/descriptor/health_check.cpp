#include "muster/grid/catalog/descriptor/health_check.hpp"

#include <algorithm>
#include <charconv>
#include <utility>

#include "muster/base/ascii.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/url.hpp"

namespace muster::grid::catalog::descriptor {
namespace {

template <typename Number>
bool read_positive(std::string_view text, Number& number) {
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  return failure == std::errc{} && end == text.data() + text.size() && number > 0;
}

/// Reads `HOST` or `HOST:PORT`. An IPv6 address stands in brackets.
bool read_authority(std::string_view text, health_check& check) {
  const auto authority = split_authority(text);
  if (authority.port && !read_positive(*authority.port, check.port)) return false;
  check.host = authority.host;
  return check.port != 0 && !check.host.empty() &&
         check.host.find_first_of(authority.has_brackets ? "[]@/" : "[]@/:") == std::string::npos;
}

bool read_target(std::string_view text, health_check& check) {
  constexpr std::size_t bytes_max = 2048;
  if (text.size() > bytes_max || !std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; })) return false;
  if (text.starts_with("tcp:")) {
    text.remove_prefix(4);
    check.protocol = check_protocol::tcp;
    check.host = "localhost";
    return text.contains(':') ? read_authority(text, check) : read_positive(text, check.port);
  }
  if (text.starts_with("grpc:") || text.starts_with("grpcs:")) {
    check.protocol = text.starts_with("grpcs:") ? check_protocol::grpcs : check_protocol::grpc;
    text.remove_prefix(text.find(':') + 1);
    const auto slash = text.find('/');
    if (slash != std::string_view::npos) check.path = text.substr(slash + 1);
    return read_authority(text.substr(0, slash), check);
  }
  const auto url = split_url(text);
  if (!url) return text == "ice";
  check.protocol = url->has_tls ? check_protocol::https : check_protocol::http;
  check.port = url->has_tls ? 443 : 80;
  check.path = url->target;
  if (!check.path.starts_with('/')) check.path.insert(0, 1, '/');
  return read_authority(url->authority, check);
}

}  // namespace

result<std::optional<health_check>> read_health_check(
    const std::function<std::string_view(const std::string& name)>& value_of) {
  if (value_of("Muster.Check").empty()) return std::nullopt;
  const auto refuse = [&](const std::string& name, std::string_view allowed) {
    return fail(errc::invalid_argument, "{}={}: expected {}", name, value_of(name).substr(0, 100), allowed);
  };
  health_check check;
  if (!read_target(value_of("Muster.Check"), check)) {
    return refuse("Muster.Check",
                  "ice, tcp:PORT, tcp:HOST:PORT, grpc:HOST:PORT or a URL such as http://localhost:8080/health");
  }
  for (const auto& [name, time] :
       {std::pair{"Muster.Check.Interval", &check.interval}, std::pair{"Muster.Check.Timeout", &check.timeout},
        std::pair{"Muster.Check.Grace", &check.grace}}) {
    if (!value_of(name).empty()) *time = parse_duration(value_of(name)).value_or(duration{});
    if (*time < std::chrono::milliseconds{100} || *time > std::chrono::hours{1}) {
      return refuse(name, "a time from 100ms to 1h, such as 5s");
    }
  }
  if (const auto text = value_of("Muster.Check.Failures"); !text.empty() && !read_positive(text, check.failures)) {
    return refuse("Muster.Check.Failures", "a whole number of at least 1");
  }
  const auto restart = value_of("Muster.Check.Restart");
  check.restarts = restart == "1";
  if (!check.restarts && !restart.empty() && restart != "0") return refuse("Muster.Check.Restart", "0 or 1");
  return check;
}

std::optional<health_check> parse_check_target(std::string_view text) {
  health_check check;
  return read_target(text, check) ? std::optional{check} : std::nullopt;
}

void move_login_to_header(std::string& url, std::vector<std::string>& headers) {
  const auto authority = split_url(url).value_or(url_parts{}).authority;
  const auto at = authority.rfind('@');
  if (at == std::string_view::npos) return;
  const auto written = authority.substr(0, at);
  auto login = percent_decode(written);
  if (!login) return;  // leave a URL with a bad percent escape unchanged; validation rejects it later
  if (!written.contains(':')) *login += ':';
  const auto is_login = [](const std::string& header) { return in_lower_case(header).starts_with("authorization:"); };
  if (std::ranges::none_of(headers, is_login)) headers.push_back("Authorization: Basic " + to_base64(*login));
  url.erase(url.find("//") + 2, at + 1);
}

}  // namespace muster::grid::catalog::descriptor
