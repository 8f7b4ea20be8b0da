#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

/// Rights, tokens, and the headers that decide whether an HTTP request is admitted (docs/reference/access.md).
namespace muster::grid::front_end::api {

/// A caller's access level. Each level includes the ones before it.
enum class right : std::uint8_t { none, read, register_services, admin };
inline constexpr auto right_names = std::to_array<std::string_view>({"none", "read", "register", "admin"});

[[nodiscard]] constexpr std::string_view to_string(right value) {
  return right_names.at(static_cast<std::size_t>(value));
}
[[nodiscard]] std::optional<right> parse_right(std::string_view name);

struct principal {
  std::string name;
  api::right right{right::none};
  bool has_password{false};  ///< the permissions verifier has accepted this caller
};

/// Maps the SHA-256 hash of each token, in lower-case hexadecimal, to the token's owner.
using token_table = std::map<std::string, principal, std::less<>>;

/// Reads lines of `NAME RIGHT HASH`; `#` begins a comment. An error gives the line number, but not the text, which may
/// be secret.
[[nodiscard]] result<token_table> parse_tokens(std::string_view text);

struct authorization {
  std::optional<std::string> user;  ///< set for a Basic login, but not for a bearer token
  std::string secret;

  friend bool operator==(const authorization&, const authorization&) = default;
};

/// Reads the value of an `Authorization` header with the scheme `Basic` or `Bearer`.
[[nodiscard]] std::optional<authorization> parse_authorization(std::string_view header);

/// The request headers that a browser sets and a web page cannot forge. A missing header is empty.
struct browser_headers {
  std::string_view host{};
  std::string_view origin{};
  std::string_view fetch_site{};
};

/// Protects against cross-site requests: fails with `permission_denied` if a web page of another origin sent the
/// request.
[[nodiscard]] result<void> check_origin(const browser_headers& headers, bool uses_tls);

struct host_rules {
  std::vector<std::string> names{};
  std::string domain{};         ///< the DNS server's domain; `consul` is always accepted too
  std::string_view property{};  ///< a string literal: the property that sets `names`
};

/// Protects against DNS rebinding: fails with `permission_denied` if the header `Host` has a name that an attacker
/// could own. IP addresses, names without a dot, and names in Muster's DNS domain are safe.
[[nodiscard]] result<void> check_host(std::string_view header, const host_rules& rules);

}  // namespace muster::grid::front_end::api
