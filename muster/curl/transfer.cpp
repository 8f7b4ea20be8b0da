#include "muster/curl/transfer.hpp"

#include <openssl/x509.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <new>
#include <system_error>
#include <utility>

#include <fmt/core.h>

#include "muster/base/ascii.hpp"
#include "muster/os/name_resolver.hpp"

namespace muster::curl {
namespace {

template <typename Object>
Object* allocated(Object* object) {
  if (object == nullptr) throw std::bad_alloc{};
  return object;
}

void append(curl_slist*& list, const std::string& line) { list = allocated(curl_slist_append(list, line.c_str())); }

curl_socket_t open_any_socket(void* /*context*/, curlsocktype /*purpose*/, curl_sockaddr* address) {
  return open_socket(*address);
}

int refuse_lookup(void* /*resolver*/, void* /*reserved*/, void* /*context*/) { return 1; }

std::string describe_errno(long number) { return std::generic_category().message(static_cast<int>(number)); }

/// Extracts OpenSSL's reason from a message of libcurl, such as "OpenSSL SSL_read: error:0A00045C:SSL routines::tlsv13
/// alert certificate required, errno 0". Empty if there is none, or if the peer has merely closed the connection.
std::string_view openssl_reason_in(std::string_view message) {
  if (!message.contains(" routines:") || message.contains("unexpected eof")) return {};
  message.remove_prefix(message.rfind(':') + 1);
  return message.substr(0, message.find(", errno"));
}

}  // namespace

multi_handle make_multi_handle() {
  [[maybe_unused]] static const auto initialized = curl_global_init(CURL_GLOBAL_DEFAULT);
  return {allocated(curl_multi_init()), &curl_multi_cleanup};
}

curl_socket_t open_socket(const curl_sockaddr& address) {
  return ::socket(address.family, address.socktype | SOCK_CLOEXEC, address.protocol);
}

transfer::transfer(CURLM* multi, const std::string& url, std::string_view host, std::uint16_t port)
    : multi_{multi},
      easy_{allocated(curl_easy_init())},
      authority_{fmt::format("{}:{}", host, port)},
      has_name_{!os::is_numeric_host(std::string{host})} {
  set(CURLOPT_URL, url.c_str());
  set(CURLOPT_ERRORBUFFER, error_text_.data());
  set(CURLOPT_PATH_AS_IS, 1L);
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_USERAGENT, "muster");
  set(CURLOPT_SSL_SESSIONID_CACHE, 0L);
  set(CURLOPT_SSL_OPTIONS, long{CURLSSLOPT_NO_PARTIALCHAIN});
  set(CURLOPT_OPENSOCKETFUNCTION, &open_any_socket);
  if (has_name_) set(CURLOPT_RESOLVER_START_FUNCTION, &refuse_lookup);
  set_addresses({});
  append(headers_, "Expect:");  // otherwise libcurl waits for "100 Continue" before sending a large body
}

transfer::~transfer() {
  curl_multi_remove_handle(multi_, easy_);
  curl_easy_cleanup(easy_);
  curl_slist_free_all(headers_);
  curl_slist_free_all(addresses_);
}

void transfer::set_request(const std::string& method, std::string_view body) {
  if (method == "HEAD") {
    set(CURLOPT_NOBODY, 1L);
    return;
  }
  // POST, PUT and PATCH state their length even if it is zero (RFC 9110, section 8.6).
  if (!body.empty() || method.starts_with('P')) {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_COPYPOSTFIELDS, body.empty() ? "" : body.data());
  }
  set(CURLOPT_CUSTOMREQUEST, method.empty() ? "GET" : method.c_str());
}

void transfer::add_header(std::string_view name, std::string_view value) {
  has_content_type_ |= in_lower_case(name) == "content-type";
  // For libcurl, "Name:" removes a header, and "Name;" sends it with an empty value.
  append(headers_, value.empty() ? fmt::format("{};", name) : fmt::format("{}: {}", name, value));
}

void transfer::set_addresses(const std::vector<std::string>& addresses) {
  if (!has_name_) return;
  std::string list;
  for (const auto& address : addresses) {
    if (address.contains('%')) continue;  // CURLOPT_RESOLVE cannot express an IPv6 zone
    if (!list.empty()) list += ',';
    list += address.contains(':') ? '[' + address + ']' : address;
  }
  // Update the host's entry in the DNS cache that all requests of the multi handle share. "-" removes an entry, and "+"
  // adds one that expires.
  curl_slist_free_all(std::exchange(addresses_, nullptr));
  append(addresses_, list.empty() ? '-' + authority_ : fmt::format("+{}:{}", authority_, list));
  set(CURLOPT_RESOLVE, addresses_);
}

void transfer::start(duration timeout) {
  if (!has_content_type_) append(headers_, "Content-Type:");  // otherwise libcurl would label a body as form data
  set(CURLOPT_HTTPHEADER, headers_);
  // Use at least 1 ms, because libcurl treats zero as no timeout.
  const long timeout_ms = std::max<long>(1, std::chrono::ceil<std::chrono::milliseconds>(timeout).count());
  set(CURLOPT_TIMEOUT_MS, timeout_ms);
  set(CURLOPT_CONNECTTIMEOUT_MS, timeout_ms);
  if (curl_multi_add_handle(multi_, easy_) != CURLM_OK) throw std::bad_alloc{};
}

std::string transfer::describe(CURLcode failure) const {
  const auto tls_reason = openssl_reason_in(error_text_.data());
  if (!tls_reason.empty() && failure != CURLE_PEER_FAILED_VERIFICATION) {
    return fmt::format("TLS has failed: {}", tls_reason);
  }
  switch (failure) {
    case CURLE_COULDNT_CONNECT: {
      const auto number = get<long>(CURLINFO_OS_ERRNO);
      return number == 0 ? "the connection has failed" : describe_errno(number);
    }
    case CURLE_OPERATION_TIMEDOUT: return describe_errno(ETIMEDOUT);
    // Which of these codes a closed connection causes depends on timing, so they all get the same text.
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_RECV_ERROR:
    case CURLE_SEND_ERROR: return "the server has closed the connection";
    case CURLE_UNSUPPORTED_PROTOCOL:  // libcurl treats a response without a status line as HTTP/0.9
    case CURLE_WEIRD_SERVER_REPLY: return "the answer is not HTTP";
    case CURLE_PEER_FAILED_VERIFICATION: {
      // If OpenSSL reports no specific error, the host name did not match: libcurl checks it after OpenSSL has accepted
      // the chain.
      const auto verdict = get<long>(CURLINFO_SSL_VERIFYRESULT);
      const long reason = verdict > X509_V_ERR_UNSPECIFIED ? verdict : X509_V_ERR_HOSTNAME_MISMATCH;
      return fmt::format("its certificate is refused: {}", X509_verify_cert_error_string(reason));
    }
    case CURLE_SSL_CONNECT_ERROR: return "the TLS handshake has failed";
    default: return curl_easy_strerror(failure);
  }
}

}  // namespace muster::curl
