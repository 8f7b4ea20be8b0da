#pragma once

#include <curl/curl.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::curl {

using multi_handle = std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)>;

/// Creates a multi handle. The first call also initializes libcurl.
[[nodiscard]] multi_handle make_multi_handle();

/// Opens a close-on-exec socket, for `CURLOPT_OPENSOCKETFUNCTION`.
[[nodiscard]] curl_socket_t open_socket(const curl_sockaddr& address);

/// One request: an easy handle, and the lists that it refers to. It speaks only HTTP and HTTPS, takes no proxy from the
/// environment, uses no signals, resumes no TLS session and follows no redirect.
///
/// It does no DNS lookups, because libcurl would wait for a slow name server even after the timeout. If it must connect
/// to a host name for which `set_addresses` gave no addresses, it fails with `CURLE_COULDNT_RESOLVE_HOST`.
class transfer {
 public:
  /// `multi` must outlive this object. `host` and `port` are those of `url`, without the brackets of an IPv6 address.
  transfer(CURLM* multi, const std::string& url, std::string_view host, std::uint16_t port);
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;
  /// Ends the request if it is running.
  ~transfer();

  template <typename Value>
  CURLcode set(CURLoption option, Value value) {
    return curl_easy_setopt(easy_, option, value);
  }

  template <typename Value>
  [[nodiscard]] Value get(CURLINFO subject) const {
    Value value{};
    curl_easy_getinfo(easy_, subject, &value);
    return value;
  }

  /// Sets the HTTP method and the body, which is copied. An empty method means GET.
  void set_request(const std::string& method, std::string_view body);
  /// Adds a request header, which replaces any default header of libcurl with that name. Neither the name nor the value
  /// may contain a line break.
  void add_header(std::string_view name, std::string_view value);
  /// Sets the host's numeric addresses, in the order in which to try them.
  void set_addresses(const std::vector<std::string>& addresses);
  /// Adds the request to the multi handle, which then runs it.
  void start(duration timeout);

  /// Returns the error message for a failed request. The message contains no data from the request, and the same fault
  /// always gives the same text.
  [[nodiscard]] std::string describe(CURLcode failure) const;

 private:
  CURLM* const multi_;
  CURL* const easy_;
  const std::string authority_;
  const bool has_name_;  ///< false if the host is an address
  curl_slist* headers_{nullptr};
  curl_slist* addresses_{nullptr};
  bool has_content_type_{false};
  std::array<char, CURL_ERROR_SIZE> error_text_{};  ///< libcurl writes its own message here
};

}  // namespace muster::curl
