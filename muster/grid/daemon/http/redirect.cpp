#include "muster/grid/daemon/http/redirect.hpp"

#include <curl/curl.h>

#include <memory>

namespace muster::grid::daemon {

std::optional<std::string> resolve_location(const std::string& base, std::string_view location) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> url{curl_url(), &curl_url_cleanup};
  const auto go_to = [&](std::string_view reference) {
    const std::string text{reference.substr(0, reference.find('#'))};
    // An empty reference means the same URL, but libcurl 7.88 would drop the last segment of the path.
    return text.empty() ||
           curl_url_set(url.get(), CURLUPART_URL, text.c_str(), CURLU_URLENCODE | CURLU_ALLOW_SPACE) == CURLUE_OK;
  };
  char* resolved = nullptr;
  if (!go_to(base) || !go_to(location) || curl_url_get(url.get(), CURLUPART_URL, &resolved, 0) != CURLUE_OK) {
    return std::nullopt;
  }
  const std::unique_ptr<char, decltype(&curl_free)> owner{resolved, &curl_free};
  return resolved;
}

}  // namespace muster::grid::daemon
