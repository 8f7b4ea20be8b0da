#include "muster/curl/http_client.hpp"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>
#include <vector>

#include "muster/base/ascii.hpp"
#include "muster/base/mutex.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/url.hpp"
#include "muster/config/number_text.hpp"
#include "muster/curl/transfer.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/openssl_error.hpp"

namespace muster::curl {
namespace {

bool trust_each_certificate(SSL_CTX* context, const std::string& file) {
  X509_STORE* const store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  const std::unique_ptr<BIO, decltype(&BIO_free)> input{BIO_new_file(file.c_str(), "r"), &BIO_free};
  bool has_one = false;
  // Each attempt reads on, also if it fails, until the end of the file.
  for (long position = -1; input && std::exchange(position, BIO_tell(input.get())) < BIO_tell(input.get());) {
    const std::unique_ptr<X509, decltype(&X509_free)> next{
        PEM_read_bio_X509_AUX(input.get(), nullptr, [](char*, int, int, void*) { return 0; }, nullptr), &X509_free};
    has_one |= next && X509_STORE_add_cert(store, next.get()) == 1;
  }
  if (has_one) ERR_clear_error();  // the last attempt has failed at the end of the file
  return has_one;
}

bool load_authorities(SSL_CTX* context, const http_tls_files& files) {
  if (files.ca_file.empty()) return SSL_CTX_set_default_verify_paths(context) == 1;
  if (files.trusts_each_certificate) return trust_each_certificate(context, files.ca_file);
  return SSL_CTX_load_verify_file(context, files.ca_file.c_str()) == 1;
}

result<void> load_tls_files(SSL_CTX* context, const http_tls_files& files, std::string_view owner) {
  // Supply an empty password, so that OpenSSL does not prompt at the terminal if the key is encrypted.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
  const auto unusable = [&](const std::string& file, std::string_view content) {
    return fail(errc::invalid_argument, "{} file '{}' must be readable and contain {} in PEM format ({})", owner, file,
                content, os::take_openssl_error());
  };
  if (!load_authorities(context, files)) return unusable(files.ca_file, "a CA certificate");
  if (files.cert_file.empty()) return {};
  if (SSL_CTX_use_certificate_chain_file(context, files.cert_file.c_str()) != 1) {
    return unusable(files.cert_file, "a certificate");
  }
  if (SSL_CTX_use_PrivateKey_file(context, files.key_file.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(context) != 1) {
    return unusable(files.key_file, "the certificate's unencrypted key");
  }
  return {};
}

/// One request and what libcurl's callbacks learn about it.
struct http_attempt {
  const client_settings& settings;
  http_response response{};
  bool has_sent{false};
  std::string failure{};  ///< why a callback has ended the request

  static CURLcode prepare_tls(CURL* /*easy*/, void* context, void* self) {
    auto& attempt = *static_cast<http_attempt*>(self);
    const auto loaded = load_tls_files(static_cast<SSL_CTX*>(context), attempt.settings.tls, attempt.settings.owner);
    if (!loaded) attempt.failure = loaded.error().message;
    return loaded ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
  }

  /// If a reused connection closes without an answer, libcurl opens another one to retry the request. The server may
  /// already have executed the request, so this callback refuses to open that connection.
  static curl_socket_t open_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
    auto& attempt = *static_cast<http_attempt*>(self);
    return attempt.has_sent ? CURL_SOCKET_BAD : curl::open_socket(*address);
  }

  static int begin_sending(void* self, char* /*remote*/, char* /*local*/, int /*remote_port*/, int /*local_port*/) {
    const bool is_repeated = std::exchange(static_cast<http_attempt*>(self)->has_sent, true);
    return is_repeated ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
  }

  static std::size_t take_header(char* bytes, std::size_t /*one*/, std::size_t size, void* self) {
    const std::string_view line{bytes, size};
    if (const auto colon = line.find(':'); colon != std::string_view::npos) {
      static_cast<http_attempt*>(self)->response.headers.emplace(in_lower_case(line.substr(0, colon)),
                                                                 trim(line.substr(colon + 1), " \t\r\n"));
    }
    return size;
  }

  static std::size_t take_body(char* bytes, std::size_t /*one*/, std::size_t size, void* self) {
    auto& attempt = *static_cast<http_attempt*>(self);
    attempt.response.body.append(bytes, size);
    return attempt.response.body.size() <= attempt.settings.response_bytes_max ? size : 0;
  }

  [[nodiscard]] std::string explain(const curl::transfer& transfer, CURLcode code) const {
    if (!failure.empty()) return failure;
    if (code == CURLE_FILESIZE_EXCEEDED || code == CURLE_WRITE_ERROR) return "the answer is too large";
    if ((code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY) &&
        !settings.advice_if_not_http.empty()) {
      return fmt::format("{}; {}", transfer.describe(code), settings.advice_if_not_http);
    }
    const bool is_repeat_refused = has_sent && (code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST ||
                                                code == CURLE_ABORTED_BY_CALLBACK);
    return transfer.describe(is_repeat_refused ? CURLE_GOT_NOTHING : code);
  }
};

class curl_client final : public http_client {
 public:
  explicit curl_client(client_settings settings) : settings_{std::move(settings)} {}

  result<http_response> send(const http_request& outgoing, instant deadline) override {
    if (is_interrupted_) {
      return fail(errc::unavailable, "the request was not sent, because the HTTP client has stopped");
    }
    for (const auto& [name, value] : outgoing.headers) {
      if ((name + value).find_first_of("\r\n") == std::string::npos) continue;
      return fail(errc::unavailable, "the request was not sent, because one of its headers contains a line break");
    }
    // An open connection needs no DNS lookup, so first try without resolving the host.
    if (auto outcome = try_request(outgoing, {}, deadline)) return *std::move(outcome);
    const auto addresses = resolve(deadline);
    if (!addresses) return fail(errc::unavailable, "{}", addresses.error().message);
    return try_request(outgoing, *addresses, deadline)
        .value_or(fail(errc::unavailable, "the host name resolves to no usable IP address"));
  }

  void interrupt() override {
    is_interrupted_ = true;
    curl_multi_wakeup(shared_->multi.get());
  }

 private:
  /// The state that the client shares with the DNS resolver's callback, which may outlive the client.
  struct shared_state {
    const curl::multi_handle multi{curl::make_multi_handle()};  ///< keeps the open connection
    checked_mutex mutex;
    std::optional<result<std::vector<std::string>>> resolved MUSTER_GUARDED_BY(mutex);
  };

  /// Waits for a socket or a wake-up. Returns false if the time is up.
  bool wait(instant deadline) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - os::now()).count();
    if (is_interrupted_ || left <= 0) return false;
    const auto wait_ms = static_cast<int>(std::min<std::int64_t>(left, 60'000));
    return curl_multi_poll(shared_->multi.get(), nullptr, 0, wait_ms, nullptr) == CURLM_OK;
  }

  CURLcode await_end(instant deadline) {
    for (int count = 0; curl_multi_perform(shared_->multi.get(), &count) == CURLM_OK;) {
      if (const auto* message = curl_multi_info_read(shared_->multi.get(), &count)) return message->data.result;
      if (!wait(deadline)) break;
    }
    return CURLE_OPERATION_TIMEDOUT;
  }

  void connect_callbacks(curl::transfer& transfer, http_attempt& attempt) const {
    // Disable libcurl's default CAs, so that only those that `prepare_tls` loads are trusted.
    transfer.set(CURLOPT_CAINFO, nullptr);
    transfer.set(CURLOPT_CAPATH, nullptr);
    transfer.set(CURLOPT_SSL_CTX_FUNCTION, &http_attempt::prepare_tls);
    transfer.set(CURLOPT_OPENSOCKETFUNCTION, &http_attempt::open_socket);
    transfer.set(CURLOPT_PREREQFUNCTION, &http_attempt::begin_sending);
    transfer.set(CURLOPT_HEADERFUNCTION, &http_attempt::take_header);
    transfer.set(CURLOPT_WRITEFUNCTION, &http_attempt::take_body);
    for (const auto option :
         {CURLOPT_SSL_CTX_DATA, CURLOPT_OPENSOCKETDATA, CURLOPT_PREREQDATA, CURLOPT_HEADERDATA, CURLOPT_WRITEDATA}) {
      transfer.set(option, &attempt);
    }
    transfer.set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    transfer.set(CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(settings_.response_bytes_max));
  }

  /// Sends the request. Returns nullopt, without sending it, if the host name must be resolved first.
  std::optional<result<http_response>> try_request(const http_request& outgoing,
                                                   const std::vector<std::string>& addresses, instant deadline) {
    const auto& server = settings_.server;
    const auto url = fmt::format("{}://{}{}", server.has_tls ? "https" : "http", server.authority, outgoing.target);
    http_attempt attempt{settings_};
    curl::transfer transfer{shared_->multi.get(), url, server.host, server.port};
    connect_callbacks(transfer, attempt);
    transfer.set_addresses(addresses);
    transfer.set_request(outgoing.method, outgoing.body);
    for (const auto& [name, value] : outgoing.headers) transfer.add_header(name, value);
    const auto is_type = [](const auto& header) { return in_lower_case(header.first) == "content-type"; };
    if (std::ranges::none_of(outgoing.headers, is_type)) transfer.add_header("Content-Type", "application/json");
    transfer.start(deadline - os::now());

    const auto code = await_end(deadline);
    if (code == CURLE_COULDNT_RESOLVE_HOST && !attempt.has_sent) return std::nullopt;
    if (code != CURLE_OK) {
      const errc unsent = code == CURLE_PEER_FAILED_VERIFICATION ? settings_.untrusted_code : errc::unavailable;
      return fail(attempt.has_sent ? errc::outcome_unknown : unsent, "{}", attempt.explain(transfer, code));
    }
    attempt.response.status = static_cast<unsigned>(transfer.get<long>(CURLINFO_RESPONSE_CODE));
    return std::move(attempt.response);
  }

  std::optional<result<std::vector<std::string>>> take_resolved() {
    const mutex_guard lock{shared_->mutex};
    return std::exchange(shared_->resolved, std::nullopt);
  }

  /// Resolves the server's host name. A lookup that misses the deadline continues, and the next request uses its
  /// result.
  result<std::vector<std::string>> resolve(instant deadline) {
    if (!resolver_) {
      resolver_.emplace().resolve(settings_.server.host, [shared = shared_](const os::resolution& found) {
        const mutex_guard lock{shared->mutex};
        shared->resolved = found.usable();
        curl_multi_wakeup(shared->multi.get());
      });
    }
    auto resolved = take_resolved();
    for (; !resolved; resolved = take_resolved()) {
      if (!wait(deadline)) {
        return fail(errc::unavailable, "the host name was not resolved, because {}",
                    is_interrupted_ ? "the HTTP client has stopped" : "the name servers did not answer in time");
      }
    }
    resolver_.reset();
    if (auto& addresses = *resolved; addresses && !addresses->empty()) {
      std::rotate(addresses->begin(), addresses->begin() + lookup_count_++ % std::ssize(*addresses), addresses->end());
    }
    return *std::move(resolved);
  }

  const client_settings settings_;
  const std::shared_ptr<shared_state> shared_{std::make_shared<shared_state>()};
  std::optional<os::name_resolver> resolver_;  ///< exists during a lookup
  /// Rotates the order of the host's addresses, so that an unresponsive address is not always tried first.
  std::ptrdiff_t lookup_count_{0};
  std::atomic<bool> is_interrupted_{false};
};

}  // namespace

std::optional<endpoint> endpoint_of(std::string_view url) {
  const auto parts = split_url(url);
  if (!parts) return std::nullopt;
  const auto authority = split_authority(parts->authority);
  const auto port = config::parse_integer(authority.port.value_or(parts->has_tls ? "443" : "80")).value_or(0);
  const bool is_host = !authority.host.empty() && is_word_with(authority.has_brackets ? ".-_:" : ".-_", authority.host);
  if (!is_host || port < 1 || port > 65535) return std::nullopt;
  return endpoint{parts->has_tls, std::string{parts->authority}, std::string{authority.host},
                  static_cast<std::uint16_t>(port)};
}

result<std::unique_ptr<http_client>> make_http_client(client_settings settings) {
  // Disable OpenSSL's cleanup at exit, because a client in a static object may still use OpenSSL then.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  if (settings.server.has_tls) {
    const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()), &SSL_CTX_free};
    if (!context) return fail(errc::unavailable, "OpenSSL cannot start: {}", os::take_openssl_error());
    if (auto loaded = load_tls_files(context.get(), settings.tls, settings.owner); !loaded) return fail(loaded.error());
  }
  return std::make_unique<curl_client>(std::move(settings));
}

result<http_response> call_url(const http_call& call) {
  auto server = endpoint_of(call.url);
  // The message does not repeat the URL, which may contain a password.
  if (!server) {
    return fail(errc::invalid_argument,
                "the URL is invalid; it must be http://host:port/path or https://host:port/path, without credentials");
  }
  const auto client =
      make_http_client({*std::move(server), call.tls, "the", call.response_bytes_max, errc::permission_denied});
  if (!client) return fail(client.error());
  const std::stop_callback on_interruption{call.interruption, [&] { (*client)->interrupt(); }};
  const std::string target{split_url(call.url)->target};
  return (*client)->send({call.method, target, call.body, call.headers}, os::now() + call.timeout);
}

}  // namespace muster::curl
