#include "muster/net/tls_context.hpp"

#include <filesystem>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include "muster/config/certificate_chain.hpp"
#include "muster/net/tls_session.hpp"
#include "muster/os/openssl_error.hpp"

namespace muster::net {
namespace {

using pkcs12_bundle = std::unique_ptr<PKCS12, decltype(&PKCS12_free)>;

/// Reads a PKCS12 file. Returns null if the file has another format.
pkcs12_bundle read_pkcs12(const std::string& path) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> file{BIO_new_file(path.c_str(), "rb"), &BIO_free};
  pkcs12_bundle bundle{file ? d2i_PKCS12_bio(file.get(), nullptr) : nullptr, &PKCS12_free};
  ERR_clear_error();
  return bundle;
}

bool use_pkcs12(SSL_CTX* context, PKCS12* bundle, const std::string& password) {
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* chain = nullptr;
  const bool is_used = PKCS12_parse(bundle, password.c_str(), &key, &certificate, &chain) == 1 && key != nullptr &&
                       certificate != nullptr && SSL_CTX_use_cert_and_key(context, certificate, key, chain, 1) == 1;
  EVP_PKEY_free(key);
  X509_free(certificate);
  sk_X509_pop_free(chain, X509_free);
  return is_used;
}

bool use_pem_key(SSL_CTX* context, const std::string& path, std::string password) {
  // Always set a password, even an empty one, so that OpenSSL does not prompt for one at the terminal.
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());
  const bool is_read = SSL_CTX_use_PrivateKey_file(context, path.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  return is_read && SSL_CTX_check_private_key(context) == 1;
}

bool use_authorities(SSL_CTX* context, const std::string& path) {
  std::error_code ignored;
  return (std::filesystem::is_directory(path, ignored) ? SSL_CTX_load_verify_dir(context, path.c_str())
                                                       : SSL_CTX_load_verify_file(context, path.c_str())) == 1;
}

result<void> read_tls_files(SSL_CTX* context, const config::property_map& properties, tls_use use) {
  const std::filesystem::path directory = config::value_of(properties, "IceSSL.DefaultDir");
  const auto path_of = [&](std::string_view name) { return (directory / config::value_of(properties, name)).string(); };
  const auto refuse = [&](std::string_view name, std::string_view expected) {
    return fail(errc::invalid_argument, "{}: '{}' cannot be used ({}); expected {}", name, path_of(name),
                os::take_openssl_error(), expected);
  };
  if (!use_authorities(context, path_of("IceSSL.CAs"))) {
    if (use != tls_use::https) {
      return refuse("IceSSL.CAs", "a file of CA certificates (PEM), or a directory of such files");
    }
    ERR_clear_error();
  }
  const auto password = config::value_of(properties, "IceSSL.Password");
  if (const auto bundle = read_pkcs12(path_of("IceSSL.CertFile"))) {
    if (use_pkcs12(context, bundle.get(), password)) return {};
    return refuse("IceSSL.CertFile", "a certificate with its key, and the file's password in IceSSL.Password");
  }
  if (SSL_CTX_use_certificate_chain_file(context, path_of("IceSSL.CertFile").c_str()) != 1) {
    return refuse("IceSSL.CertFile", "the file of a certificate (PEM or PKCS12)");
  }
  const auto* const key = config::value_of(properties, "IceSSL.KeyFile").empty() ? "IceSSL.CertFile" : "IceSSL.KeyFile";
  if (use_pem_key(context, path_of(key), password)) return {};
  return refuse(key, "the certificate's key (PEM), and its password in IceSSL.Password if it has one");
}

}  // namespace

result<tls_context> make_tls_context(const config::property_map& properties, tls_use use) {
  // Disable OpenSSL's cleanup at exit, because a static pool or actor system may still use OpenSSL then.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  ERR_clear_error();
  tls_context out{SSL_CTX_new(TLS_method()), &SSL_CTX_free};
  SSL_CTX* const context = out.get();
  if (context == nullptr) return fail(errc::invalid_argument, "OpenSSL cannot start: {}", os::take_openssl_error());
  // Require TLS 1.2, unless the system's configuration requires a later version.
  if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION) SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  // Subtract 2, because OpenSSL's depth counts only the intermediate CAs, not the leaf and the root.
  SSL_CTX_set_verify_depth(context, config::default_chain_length_max - 2);
  // Disable session resumption and renegotiation, so that each connection verifies its peer, and the peer cannot
  // change.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context,
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
  if (auto read = read_tls_files(context, properties, use); !read) return fail(std::move(read).error());
  return out;
}

certificate_needs needs_of(tls_use use) noexcept {
  // A guest need not trust its own certificate, because guests may have a separate CA that only the members trust.
  return {.as_server = use != tls_use::guest,
          .as_client = use != tls_use::https,
          .trusted_by_own_cas = use == tls_use::cluster};
}

result<std::string> own_certificate_name(const config::property_map& properties) {
  const auto context = make_tls_context(properties, tls_use::https);
  if (!context) return fail(context.error());
  return node_name_in(SSL_CTX_get0_certificate(context->get()));
}

}  // namespace muster::net
