#include "muster/net/tls_session.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "muster/base/invariant.hpp"
#include "muster/net/sockets.hpp"
#include "muster/net/tls_rejection.hpp"
#include "muster/os/openssl_error.hpp"

namespace muster::net {
namespace {

/// An OpenSSL BIO method that writes to a socket, whose descriptor is stored as the BIO's data. Unlike OpenSSL's own
/// socket BIO, it does not raise SIGPIPE.
const BIO_METHOD* quiet_socket_writer() {
  static const BIO_METHOD* const instance = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "muster socket");
    BIO_meth_set_write(method, [](BIO* bio, const char* data, int size) {
      const auto socket = static_cast<int>(reinterpret_cast<std::intptr_t>(BIO_get_data(bio)));
      const auto sent = ::send(socket, data, static_cast<std::size_t>(size), MSG_NOSIGNAL);
      BIO_clear_retry_flags(bio);
      if (sent < 0 && errno == EAGAIN) BIO_set_retry_write(bio);
      return static_cast<int>(sent);
    });
    BIO_meth_set_ctrl(method, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return method;
  }();
  return instance;
}

std::string to_utf8(const ASN1_STRING* text) {
  unsigned char* converted = nullptr;
  const int size = ASN1_STRING_to_UTF8(&converted, text);
  std::string out = size > 0 ? std::string(converted, converted + size) : std::string{};
  OPENSSL_free(converted);
  return out;
}

std::string alternative_name_in(const X509* certificate) {
  constexpr std::string_view scheme = "muster:";
  const std::unique_ptr<GENERAL_NAMES, decltype(&GENERAL_NAMES_free)> names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)),
      &GENERAL_NAMES_free};
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_URI) continue;
    const std::string uri = to_utf8(name->d.uniformResourceIdentifier);
    if (uri.starts_with(scheme) && uri != scheme) return uri.substr(scheme.size());
  }
  return {};
}

std::string common_name_in(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  std::string out;
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;) {
    out = to_utf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)));
  }
  return out;
}

}  // namespace

std::string node_name_in(const X509* certificate) {
  const std::string name = alternative_name_in(certificate);
  return name.empty() ? common_name_in(certificate) : name;
}

tls_session::tls_session(const tls_context& context, int socket, connection_side side)
    : session_{SSL_new(context.get()), &SSL_free} {
  BIO* const reader = BIO_new_socket(socket, BIO_NOCLOSE);
  BIO* const writer = BIO_new(quiet_socket_writer());
  MUSTER_INVARIANT(session_ && reader != nullptr && writer != nullptr, "OpenSSL has memory for a session");
  BIO_set_data(writer, reinterpret_cast<void*>(std::intptr_t{socket}));
  BIO_set_init(writer, 1);
  SSL_set_bio(session_.get(), reader, writer);
  side == connection_side::connecting ? SSL_set_connect_state(session_.get()) : SSL_set_accept_state(session_.get());
}

template <typename Operation>
result<std::optional<readiness>> tls_session::attempt(const Operation& operation) {
  ERR_clear_error();  // user code on this thread may have left an error
  errno = 0;
  const int status = operation(session_.get());
  const int socket_error = errno;
  switch (SSL_get_error(session_.get(), status)) {
    case SSL_ERROR_NONE: return std::nullopt;
    case SSL_ERROR_WANT_READ: return readiness::readable;
    case SSL_ERROR_WANT_WRITE: return readiness::writable;
    case SSL_ERROR_SSL: break;
    default: ERR_clear_error(); return socket_failure(socket_error != 0 ? socket_error : ECONNRESET);
  }
  const bool is_rejected = is_certificate_alert(ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET);
  const std::string reason = os::take_openssl_error();
  const long verdict = SSL_get_verify_result(session_.get());
  if (verdict != X509_V_OK) return fail(peer_certificate_rejected(X509_verify_cert_error_string(verdict)));
  if (is_rejected) return fail(own_certificate_rejected(reason));
  return fail(errc::io_error, "TLS has failed: {}", reason);
}

result<std::optional<readiness>> tls_session::continue_handshake() { return attempt(&SSL_do_handshake); }

result<std::size_t> tls_session::read(std::span<std::uint8_t> into) {
  std::size_t size = 0;
  const auto awaited = attempt([&](SSL* session) { return SSL_read_ex(session, into.data(), into.size(), &size); });
  if (!awaited) return fail(awaited.error());
  return *awaited ? 0 : size;
}

result<std::size_t> tls_session::write(std::span<const byte_view> parts) {
  std::array<std::uint8_t, SSL3_RT_MAX_PLAIN_LENGTH> record;
  std::size_t record_bytes = 0;
  for (const byte_view part : parts) {
    const std::size_t count = std::min(part.size(), record.size() - record_bytes);
    std::copy_n(part.data(), count, record.data() + record_bytes);
    record_bytes += count;
  }
  std::size_t size = 0;
  const auto awaited = attempt([&](SSL* session) { return SSL_write_ex(session, record.data(), record_bytes, &size); });
  if (!awaited) return fail(awaited.error());
  return *awaited ? 0 : size;
}

std::string tls_session::peer_name() const {
  const X509* const certificate = SSL_get0_peer_certificate(session_.get());
  return certificate != nullptr ? node_name_in(certificate) : std::string{};
}

}  // namespace muster::net
