#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "muster/arbiter/http_client.hpp"
#include "muster/config/number_text.hpp"

namespace muster::arbiter {

/// An HTTP response with its body parsed as JSON. If the body is not JSON, every field reads as missing.
class json_response {
 public:
  explicit json_response(const http_response& response) : status_{response.status} {
    boost::system::error_code ignored;
    body_ = boost::json::parse(response.body, ignored);
    if (const auto header = response.headers.find("retry-after"); header != response.headers.end()) {
      const auto seconds = config::parse_integer(header->second).value_or(0);
      retry_after_ = std::chrono::seconds{std::clamp<std::int64_t>(seconds, 0, 3600)};
    }
  }

  [[nodiscard]] unsigned status() const noexcept { return status_; }
  [[nodiscard]] bool is_success() const noexcept { return status_ / 100 == 2; }
  /// True if the server has not executed the request.
  [[nodiscard]] bool is_refusal() const noexcept {
    // Exclude 408 and 499: with these, etcd's gateway reports a call that was cancelled half-way and may have had an
    // effect.
    return status_ / 100 == 4 && status_ != 408 && status_ != 499;
  }
  /// True if the server, or a proxy in front of it, has timed out or cannot serve at present.
  [[nodiscard]] bool is_outage() const noexcept {
    return status_ == 408 || status_ == 499 || (status_ >= 502 && status_ <= 504);
  }
  /// The delay in the header `Retry-After`; zero if the header is missing or is not a number of seconds.
  [[nodiscard]] duration retry_after() const noexcept { return retry_after_; }

  /// The value at a JSON pointer (RFC 6901), or null.
  [[nodiscard]] boost::json::value at(std::string_view pointer) const {
    boost::system::error_code ignored;
    const auto* found = body_.find_pointer(pointer, ignored);
    if (found == nullptr) return nullptr;
    return *found;
  }

  /// The string at a JSON pointer, or "".
  [[nodiscard]] std::string text_at(std::string_view pointer) const {
    const auto found = at(pointer);
    return found.is_string() ? std::string{found.get_string()} : "";
  }

  [[nodiscard]] std::unexpected<error> failure(std::string_view reason) const {
    return fail(is_refusal() ? errc::unavailable : errc::outcome_unknown, "HTTP status {} ({})", status_, reason);
  }

 private:
  unsigned status_;
  duration retry_after_{};
  boost::json::value body_;
};

}  // namespace muster::arbiter
