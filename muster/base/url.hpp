#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Functions that split HTTP URLs. Each caller decides which hosts, ports and paths it allows. Replicas also use them on
// URLs that are already stored, so a change here must not change what a URL means
// (docs/internals/adr/0027-urls-have-a-parser-of-our-own.md).
namespace muster {

/// The parts of a URL, as views that are still percent-encoded. Each may be empty.
struct url_parts {
  bool has_tls{};
  std::string_view authority;
  std::string_view target;    ///< the path and the query
  std::string_view fragment;  ///< includes the leading `#`
};

/// Splits a URL into its parts. Returns nullopt unless it begins with `http://` or `https://`, in lower case.
[[nodiscard]] std::optional<url_parts> split_url(std::string_view text) noexcept;

/// The host and the port of a URL, as views into its text.
struct authority_parts {
  std::string_view host;  ///< without the brackets of an IPv6 address
  bool has_brackets{};
  std::optional<std::string_view> port;  ///< the text after the colon; it need not be a number
};

/// Splits `HOST`, `HOST:PORT`, `[HOST]` or `[HOST]:PORT`. It does not recognise a user and a password: they stay a part
/// of the host if a port follows, but `user:secret@host` gives the host `user` and the port `secret@host`.
[[nodiscard]] authority_parts split_authority(std::string_view text) noexcept;

struct parsed_target {
  std::vector<std::string> segments;
  std::multimap<std::string, std::string, std::less<>> parameters;

  /// Returns all values of a parameter that may be repeated.
  [[nodiscard]] std::vector<std::string> values_of(std::string_view key) const;
};

/// Splits `/a/b?c=d&e=f` into path segments and query parameters, and percent-decodes them. Returns nullopt if the
/// first `/` is missing or an escape is malformed.
[[nodiscard]] std::optional<parsed_target> decode_target(std::string_view target);

/// Percent-encodes arbitrary bytes for use as a path segment or a query parameter.
[[nodiscard]] std::string percent_encode(std::string_view text);
/// Decodes `%NN` escapes. Returns nullopt unless two hexadecimal digits follow each `%`.
[[nodiscard]] std::optional<std::string> percent_decode(std::string_view text);

}  // namespace muster
