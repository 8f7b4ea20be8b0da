// A URL from a descriptor, a registration, a setting or a redirect, and the target of a request.

#include <cstdint>
#include <string>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/url.hpp"
#include "muster/grid/daemon/http/redirect.hpp"

namespace fuzz_url {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string text{data, data + size};
  (void)decode_target(text);
  MUSTER_INVARIANT(percent_decode(percent_encode(text)) == text, "escapes lose no byte");
  const auto next = grid::daemon::resolve_location("http://a/b", text);
  MUSTER_INVARIANT(!next || (next->contains("://") && !next->contains('#')), "a redirect leads to an absolute URL");

  const auto url = split_url(text);
  if (!url) return;
  const auto authority = split_authority(url->authority);
  std::string joined = url->has_tls ? "https://" : "http://";
  joined.append(authority.has_brackets ? "[" : "").append(authority.host).append(authority.has_brackets ? "]" : "");
  if (authority.port) joined.append(":").append(*authority.port);
  joined.append(url->target).append(url->fragment);
  MUSTER_INVARIANT(joined == text, "the parts of a URL lose no byte");
  const auto authority_at = [&](std::string_view location) {
    const auto resolved = grid::daemon::resolve_location(text, location).value_or("");
    return std::string{split_url(resolved).value_or(url_parts{}).authority};
  };
  const auto relative = authority_at("x");
  MUSTER_INVARIANT(relative.empty() || relative == authority_at(""), "a path keeps the host");
}

const fuzz::target registered{"url", run};

}  // namespace
}  // namespace fuzz_url
