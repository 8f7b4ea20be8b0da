#include "muster/grid/daemon/http/port_checker.hpp"

#include <arpa/inet.h>
#include <netdb.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <thread>
#include <utility>

#include "muster/base/ascii.hpp"
#include "muster/base/duration_text.hpp"
#include "muster/base/trim.hpp"
#include "muster/curl/event_loop.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/file.hpp"
#include "muster/os/name_resolver.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::daemon {
namespace {

std::string authority_of(const std::string& host, std::uint16_t port) {
  const bool is_version_6 = host.contains(':');
  return fmt::format("{}:{}", is_version_6 ? "[" + host + "]" : host, port);
}

/// Expands a short IPv4 address such as `127.1`, as libcurl would. This code and libcurl must agree on whether a host
/// is a name or an address.
std::string with_full_address(const std::string& host) {
  in_addr address{};
  std::array<char, INET_ADDRSTRLEN> text{};
  if (::inet_aton(host.c_str(), &address) == 0) return host;
  return ::inet_ntop(AF_INET, &address, text.data(), text.size());
}

/// Returns the system's message if `errno_value` means a lack of file descriptors or memory, and otherwise nothing.
std::optional<std::string> resource_error_of(int errno_value) {
  const bool is_exhausted =
      errno_value == EMFILE || errno_value == ENFILE || errno_value == ENOBUFS || errno_value == ENOMEM;
  return is_exhausted ? std::optional{os::system_message(errno_value)} : std::nullopt;
}

/// Holds the system's CA certificates. Loading them takes megabytes and many milliseconds, so it happens on demand, and
/// only once.
class system_authorities {
 public:
  static CURLcode attach(CURL* /*easy*/, void* context, void* self) {
    auto& store = static_cast<system_authorities*>(self)->store_;
    if (!store) {
      store.reset(X509_STORE_new());
      if (!store) return CURLE_OUT_OF_MEMORY;
      X509_STORE_set_default_paths(store.get());
      X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);  // trust an intermediate CA without its root
    }
    const auto is_set = SSL_CTX_ctrl(static_cast<SSL_CTX*>(context), SSL_CTRL_SET_VERIFY_CERT_STORE, 1, store.get());
    return is_set == 1 ? CURLE_OK : CURLE_OUT_OF_MEMORY;
  }

 private:
  std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store_{nullptr, &X509_STORE_free};
};

/// One running check. The callback of its timeout keeps this object alive.
class check_attempt : public std::enable_shared_from_this<check_attempt> {
 public:
  check_attempt(curl::event_loop& loop, system_authorities& authorities, port_check check,
                std::function<void(const result<port_answer>&)> done)
      : loop_{loop}, authorities_{authorities}, check_{std::move(check)}, done_{std::move(done)} {}

  void start(os::name_resolver& resolver) {
    timer_ = loop_.call_at(deadline_, [self = shared_from_this()] { self->finish(self->timeout_text()); });
    if (os::is_numeric_host(host_)) return connect({host_});
    if (host_ == "localhost") return connect({"::1", "127.0.0.1"});
    // A check never uses a name's last addresses, because another host might pass it there.
    const auto on_done = [weak = weak_from_this(), post = loop_.poster()](const auto& found) {
      post([weak, found] {
        if (const auto self = weak.lock()) found ? self->connect(*found) : self->fail_lookup(found.error());
      });
    };
    if (!resolver.look_up(host_, on_done)) {
      fail_lookup(
          {errc::limit_exceeded, fmt::format("no thread is left to resolve the host name; {}", thread_limit_advice)});
    }
  }

 private:
  static constexpr std::size_t header_bytes_max = 128 * 1024;
  static constexpr std::size_t body_bytes_max = 1024 * 1024;

  /// Reports a failed DNS lookup. The resolver does not say whether it ran out of file descriptors, so this function
  /// finds that out by trying to open a socket.
  void fail_lookup(const error& cause) {
    if (const os::file_descriptor trial{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)}; !trial) {
      resource_error_ = resource_error_of(errno);
    }
    if (cause.code == errc::limit_exceeded) resource_error_ = cause.message;
    finish(cause.message);
  }

  void connect(const std::vector<std::string>& addresses) {
    auto authority = authority_of(host_, check_.port);
    // In a URL, the '%' before an IPv6 zone is written as "%25" (RFC 6874).
    if (const auto zone = authority.find('%'); zone != std::string::npos) authority.insert(zone + 1, "25");
    const bool has_tls = check_.has_tls;
    const bool has_other_name = has_tls && !check_.tls_server_name.empty();
    const auto named = has_other_name ? authority_of(check_.tls_server_name, check_.port) : authority;
    auto& transfer = transfer_.emplace(loop_.multi(), (has_tls ? "https://" : "http://") + named, host_, check_.port);
    if (has_other_name) divert_to(authority, transfer);
    transfer.set_addresses(addresses);
    transfer.set(CURLOPT_PRIVATE, &on_end_);
    // Never reuse a connection. Each check must show that the server accepts new ones, and the check's address filter
    // (`may_call`) runs only when it connects.
    transfer.set(CURLOPT_FRESH_CONNECT, 1L);
    transfer.set(CURLOPT_FORBID_REUSE, 1L);
    transfer.set(CURLOPT_OPENSOCKETFUNCTION, &check_attempt::open_socket);
    transfer.set(CURLOPT_OPENSOCKETDATA, this);
    if (has_tls) prepare_tls(transfer);
    if (check_.path.empty()) {
      transfer.set(CURLOPT_CONNECT_ONLY, 1L);
    } else {
      prepare_request(transfer);
    }
    transfer.start(deadline_ - os::now());
  }

  /// Connects to `authority` instead of the URL's host, which then serves only as the TLS server name.
  void divert_to(const std::string& authority, curl::transfer& transfer) {
    diversion_.reset(curl_slist_append(nullptr, ("::" + authority).c_str()));
    transfer.set(CURLOPT_CONNECT_TO, diversion_.get());
    const auto is_host = [](const std::string& header) { return in_lower_case(header).starts_with("host:"); };
    if (std::ranges::none_of(check_.headers, is_host)) transfer.add_header("Host", authority);
  }

  void prepare_tls(curl::transfer& transfer) {
    transfer.set(CURLOPT_CAINFO, nullptr);
    transfer.set(CURLOPT_CAPATH, nullptr);
    transfer.set(CURLOPT_SSL_VERIFYPEER, check_.verifies_tls ? 1L : 0L);
    transfer.set(CURLOPT_SSL_VERIFYHOST, check_.verifies_tls ? 2L : 0L);
    if (!check_.verifies_tls) return;
    transfer.set(CURLOPT_SSL_CTX_FUNCTION, &system_authorities::attach);
    transfer.set(CURLOPT_SSL_CTX_DATA, &authorities_);
  }

  void prepare_request(curl::transfer& transfer) {
    // Send the path unchanged, even if it is not valid in a URL.
    transfer.set(CURLOPT_REQUEST_TARGET, check_.path.c_str());
    transfer.set_request(check_.method, check_.body);
    if (check_.is_http2) {
      transfer.set(CURLOPT_HTTP_VERSION,
                   long{check_.has_tls ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE});
    } else {
      transfer.add_header("Connection", "close");
    }
    for (const std::string_view line : check_.headers) {
      const auto colon = line.find(':');
      const auto name = line.substr(0, colon);
      // Skip a configured Content-Length, because libcurl sets that header itself. The configured value would be wrong
      // once a redirect has dropped the body.
      if (colon == std::string_view::npos || in_lower_case(name) == "content-length") continue;
      transfer.add_header(name, trim(line.substr(colon + 1), " \t"));
    }
    transfer.set(CURLOPT_HEADERFUNCTION, &check_attempt::take_header);
    transfer.set(CURLOPT_HEADERDATA, this);
    transfer.set(CURLOPT_WRITEFUNCTION, &check_attempt::take_body);
    transfer.set(CURLOPT_WRITEDATA, this);
  }

  /// Opens a socket for libcurl, unless the check's address filter (`may_call`) forbids the address. In that case
  /// libcurl tries the host's next address.
  static curl_socket_t open_socket(void* self, curlsocktype /*purpose*/, curl_sockaddr* address) {
    auto& attempt = *static_cast<check_attempt*>(self);
    if (attempt.check_.may_call) {
      std::array<char, NI_MAXHOST> text{};
      if (::getnameinfo(&address->addr, address->addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) != 0) {
        return CURL_SOCKET_BAD;
      }
      if (const auto allowed = attempt.check_.may_call(text.data()); !allowed) {
        attempt.refusal_ = allowed.error().message;
        return CURL_SOCKET_BAD;
      }
    }
    attempt.has_allowed_address_ = true;
    const auto socket = curl::open_socket(*address);
    if (socket == CURL_SOCKET_BAD && !attempt.resource_error_) attempt.resource_error_ = resource_error_of(errno);
    return socket;
  }

  /// libcurl's header callback. It receives each header line of the interim and final responses, and each trailer.
  static std::size_t take_header(char* bytes, std::size_t /*one*/, std::size_t size, void* self) {
    auto& attempt = *static_cast<check_attempt*>(self);
    attempt.header_bytes_ += size;
    if (attempt.header_bytes_ > header_bytes_max) return 0;
    const auto line = trim_back({bytes, size}, "\r\n");
    if (const auto colon = line.find(':'); colon != std::string_view::npos) {
      attempt.answer_.fields.emplace(in_lower_case(line.substr(0, colon)), trim(line.substr(colon + 1), " \t"));
    } else if (line.empty() && attempt.answer_.status == 0) {
      attempt.handle_end_of_header();
    }
    return size;
  }

  void handle_end_of_header() {
    const auto status = transfer_->get<long>(CURLINFO_RESPONSE_CODE);
    const bool is_interim = status < 200 && status != 101;
    if (is_interim) return answer_.fields.clear();
    answer_.status = static_cast<unsigned>(status);
    if (answer_.fields.contains("location")) answer_.location = answer_.fields.at("location");
    if (check_.wanted_body_bytes == 0) report(answer_);
  }

  /// Receives the body, and keeps reading after the result has been reported. Closing a socket with unread bytes would
  /// reset the connection, which the server may log at every check.
  static std::size_t take_body(char* bytes, std::size_t /*one*/, std::size_t size, void* self) {
    auto& attempt = *static_cast<check_attempt*>(self);
    auto& body = attempt.answer_.body;
    const auto wanted = attempt.check_.wanted_body_bytes;
    body.append(bytes, std::min(size, wanted - body.size()));
    attempt.body_bytes_ += size;
    if (attempt.body_bytes_ > wanted && attempt.answer_.status != 0) attempt.report(attempt.answer_);
    return attempt.body_bytes_ <= std::max(wanted, body_bytes_max) ? size : 0;
  }

  void handle_end(CURLcode code) {
    if (code == CURLE_OK && check_.path.empty()) report(port_answer{});
    finish(explain(code));
  }

  /// Returns the error text for a check that got no response.
  [[nodiscard]] std::string explain(CURLcode code) const {
    if (!has_allowed_address_ && !refusal_.empty()) return refusal_;
    if (header_bytes_ > header_bytes_max) return "the HTTP response's header is too long";
#if CURL_AT_LEAST_VERSION(8, 6, 0)
    if (code == CURLE_TOO_LARGE) return "the HTTP response's header is too long";
#endif
    if (code == CURLE_OPERATION_TIMEDOUT) return timeout_text();
    if (code == CURLE_HTTP2) return "the answer is not HTTP/2";
    // Treat CURLE_OK as an empty reply: libcurl reports success if the connection closes in the middle of the header.
    return transfer_->describe(code == CURLE_OK ? CURLE_GOT_NOTHING : code);
  }

  [[nodiscard]] std::string timeout_text() const {
    return fmt::format("no answer{} within {}", transfer_ ? "" : " from the name servers",
                       to_duration_text(check_.timeout));
  }

  void report(const result<port_answer>& outcome) {
    if (const auto done = std::exchange(done_, nullptr)) done(outcome);
  }

  /// Reports the response if its header is complete, and otherwise `failure`. This may destroy the object, so libcurl's
  /// callbacks must not call it.
  void finish(const std::string& failure) {
    const auto self = shared_from_this();
    report(answer_.status != 0 ? result<port_answer>{answer_}
                               : fail(resource_error_ ? errc::limit_exceeded : errc::unavailable, "{}: {}",
                                      authority_of(check_.host, check_.port), resource_error_.value_or(failure)));
    loop_.cancel(timer_);
  }

  curl::event_loop& loop_;
  system_authorities& authorities_;
  const port_check check_;
  const std::string host_{with_full_address(check_.host)};
  const instant deadline_{os::now() + check_.timeout};
  std::function<void(const result<port_answer>&)> done_;  ///< empty once it has been called
  curl::event_loop::end_handler on_end_{[this](CURLcode code) { handle_end(code); }};
  curl::event_loop::timer timer_{};
  std::string refusal_;  ///< why the address filter `may_call` last rejected an address
  bool has_allowed_address_{false};
  std::optional<std::string> resource_error_;  ///< set if this process has run out of file descriptors or memory
  port_answer answer_;                         ///< its status is 0 until the final response's header is complete
  std::size_t header_bytes_{0};
  std::size_t body_bytes_{0};
  std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> diversion_{nullptr, &curl_slist_free_all};
  std::optional<curl::transfer> transfer_;  ///< the last member, because its callbacks use the others
};

}  // namespace

struct port_checker::loop {
  system_authorities authorities;
  curl::event_loop events;
  const std::function<void(std::function<void()>)> post{events.poster()};
  os::name_resolver resolver;
  std::thread thread;
};

port_checker::port_checker() : loop_{std::make_unique<loop>()} {
  loop_->thread = os::start_thread("checks", [&events = loop_->events] { events.run(); });
}

port_checker::~port_checker() {
  loop_->post([&events = loop_->events] { events.stop(); });
  loop_->thread.join();
}

void port_checker::run(port_check check, std::function<void(const result<void>&)> done) {
  auto judge = [authority = authority_of(check.host, check.port),
                done = std::move(done)](const result<port_answer>& answer) {
    if (!answer) return done(fail(answer.error()));
    const bool passes = answer->status == 0 || (answer->status >= 200 && answer->status < 400);
    done(passes ? result<void>{} : fail(errc::unavailable, "{}: status {}", authority, answer->status));
  };
  ask(std::move(check), std::move(judge));
}

void port_checker::ask(port_check check, std::function<void(const result<port_answer>&)> done) {
  loop_->post([&own = *loop_, check = std::move(check), done = std::move(done)] {
    std::make_shared<check_attempt>(own.events, own.authorities, check, done)->start(own.resolver);
  });
}

}  // namespace muster::grid::daemon
