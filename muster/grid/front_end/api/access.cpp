#include "muster/grid/front_end/api/access.hpp"

#include <algorithm>
#include <sstream>

#include "muster/base/ascii.hpp"
#include "muster/base/base64.hpp"

namespace muster::grid::front_end::api {
namespace {

bool has_only(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

}  // namespace

std::optional<right> parse_right(std::string_view name) {
  const auto* found = std::ranges::find(right_names, name);
  return found != right_names.end() ? std::optional{static_cast<right>(found - right_names.begin())} : std::nullopt;
}

result<token_table> parse_tokens(std::string_view text) {
  constexpr std::size_t hash_digits = 64;
  token_table tokens;
  std::istringstream lines{std::string{text}};
  std::string line;
  for (std::size_t number = 1; std::getline(lines, line); ++number) {
    std::array<std::string, 4> words;
    auto& [name, right_name, hash, excess] = words;
    std::istringstream{line.substr(0, line.find('#'))} >> name >> right_name >> hash >> excess;
    if (name.empty()) continue;
    const auto granted = parse_right(right_name).value_or(right::none);
    hash = in_lower_case(hash);
    if (granted == right::none || hash.size() != hash_digits || !has_only(hash, "0123456789abcdef") ||
        !excess.empty()) {
      return fail(errc::invalid_argument,
                  "line {}: expected a name, a right (read, register or admin) and the token's SHA-256 hash", number);
    }
    tokens[hash] = {name, granted};
  }
  return tokens;
}

std::optional<authorization> parse_authorization(std::string_view header) {
  std::string scheme;
  std::string value;
  std::istringstream{std::string{header}} >> scheme >> value;
  scheme = in_lower_case(scheme);
  if (scheme == "bearer") return authorization{std::nullopt, value};
  const auto login = scheme == "basic" ? from_base64(value).value_or("") : "";
  const auto colon = login.find(':');
  if (colon == 0 || colon == std::string::npos) return std::nullopt;
  return authorization{login.substr(0, colon), login.substr(colon + 1)};
}

result<void> check_host(std::string_view header, const host_rules& rules) {
  const auto name = in_lower_case(header.substr(0, header.find(':')));
  const auto is_below = [&](const std::string& domain) {
    return !domain.empty() && (name.ends_with('.' + domain) || name.ends_with('.' + domain + '.'));
  };
  const bool is_address = name.starts_with('[') || has_only(name, "0123456789.");
  // Accept the names by which containers reach their host. No web site can own them.
  const bool is_container_host = name == "host.docker.internal" || name == "host.containers.internal";
  if (is_address || is_container_host || !name.contains('.') || is_below("consul") || is_below(rules.domain) ||
      std::ranges::count(rules.names, name, in_lower_case) != 0) {
    return {};
  }
  return fail(errc::permission_denied,
              "this server is not named '{}' (the request's Host header); add the name to {}, or send a token", name,
              rules.property);
}

result<void> check_origin(const browser_headers& headers, bool uses_tls) {
  const auto host = in_lower_case(headers.host);
  // An `https` origin is accepted below even without TLS here, because a proxy may terminate TLS.
  auto origin = in_lower_case(headers.origin);
  // A proxy may drop the port from `Host`. So ignore the origin's port if the browser says that the request is
  // same-origin.
  if (const auto port_at = origin.rfind(host + ':'); headers.fetch_site == "same-origin" && port_at != origin.npos) {
    origin.erase(port_at + host.size());
  }
  const bool is_own = origin.empty() || origin == "https://" + host || (!uses_tls && origin == "http://" + host);
  if (is_own && headers.fetch_site != "cross-site" && headers.fetch_site != "same-site") return {};
  return fail(errc::permission_denied, "a web page from another origin may not use this interface");
}

}  // namespace muster::grid::front_end::api
