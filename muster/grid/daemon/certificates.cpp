#include "muster/grid/daemon/certificates.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <initializer_list>
#include <memory>
#include <ranges>
#include <utility>

#include <fmt/chrono.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include "muster/config/ip_network.hpp"
#include "muster/config/number_text.hpp"
#include "muster/grid/daemon/new_file.hpp"
#include "muster/grid/daemon/text_file.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/openssl_error.hpp"

namespace muster::grid::daemon {
namespace {

template <auto Free>
struct openssl_deleter {
  void operator()(auto* object) const { Free(object); }
};
using owned_certificate = std::unique_ptr<X509, openssl_deleter<X509_free>>;
using owned_key = std::unique_ptr<EVP_PKEY, openssl_deleter<EVP_PKEY_free>>;
using owned_buffer = std::unique_ptr<BIO, openssl_deleter<BIO_free>>;

constexpr std::size_t pem_bytes_max = std::size_t{1} << 20U;
/// A new certificate is backdated by this time, so that it is valid at once even on a machine whose clock is behind.
constexpr long clock_skew_s = 3600;
/// The prefix of the time of issue, in milliseconds since the epoch, in a certificate's comment extension. `notBefore`
/// cannot give that time, because it is backdated.
constexpr std::string_view time_comment_lead = "made_ms=";
/// Marks a machine that may not run programs. It is the subject's title rather than an OU, because `IceSSL.TrustOnly`
/// requires every OU of a subject to match.
constexpr std::string_view no_programs_title = "no-programs";

struct key_pair {
  owned_certificate certificate;
  owned_key key;
};

struct certificate_content {
  std::vector<std::pair<int, std::string>> subject;
  std::vector<std::pair<int, std::string>> extensions;  ///< in the syntax of x509v3_config(5)
  std::chrono::days lifetime;
  const X509* predecessor{};  ///< if set, it provides the subject, and all extensions of other kinds than `extensions`
};

std::unexpected<error> openssl_failure(std::string_view action) {
  return fail(errc::unavailable, "OpenSSL cannot {}: {}", action, os::take_openssl_error());
}

/// Reads a key or a certificate from a PEM file. `no_password` keeps OpenSSL from prompting on the terminal.
template <typename Owner>
result<Owner> read_pem(const std::filesystem::path& file, auto parse, std::string_view expected) {
  const auto text = read_text_file(file, pem_bytes_max);
  if (!text) return fail(text.error());
  const owned_buffer buffer{BIO_new_mem_buf(text->data(), static_cast<int>(text->size()))};
  pem_password_cb* const no_password = [](char*, int, int, void*) { return -1; };
  Owner object{buffer ? parse(buffer.get(), nullptr, no_password, nullptr) : nullptr};
  if (object) return object;
  const auto reason = os::take_openssl_error();
  if (text->contains("----------BEGIN")) {
    return fail(errc::invalid_argument, "'{}' lacks a line break between an END line and the next BEGIN line; add it",
                file.string());
  }
  return fail(errc::invalid_argument, "'{}' has no {} in PEM format ({})", file.string(), expected, reason);
}

result<owned_certificate> read_pem_certificate(const std::filesystem::path& file) {
  return read_pem<owned_certificate>(file, PEM_read_bio_X509, "certificate");
}

std::vector<std::string> subject_values(const X509& certificate, int attribute) {
  std::vector<std::string> values;
  const auto* subject = X509_get_subject_name(&certificate);
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, attribute, i)) >= 0;) {
    unsigned char* text = nullptr;
    const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)));
    if (size > 0) values.emplace_back(text, text + size);
    OPENSSL_free(text);
  }
  return values;
}

std::int64_t to_time_ms(const ASN1_TIME* time) {
  std::tm parts{};
  ASN1_TIME_to_tm(time, &parts);
  return std::int64_t{::timegm(&parts)} * 1000;
}

/// Returns when the certificate was issued, as stated in its comment extension. Without that extension, returns the
/// earlier time `notBefore`, so that in case of doubt the certificate counts as issued before a revocation.
std::int64_t time_made_ms(const X509& certificate) {
  const std::int64_t begin_ms = to_time_ms(X509_get0_notBefore(&certificate));
  const std::unique_ptr<ASN1_IA5STRING, openssl_deleter<ASN1_IA5STRING_free>> comment{
      static_cast<ASN1_IA5STRING*>(X509_get_ext_d2i(&certificate, NID_netscape_comment, nullptr, nullptr))};
  const auto text = comment ? std::string{comment->data, comment->data + comment->length} : "";
  if (!text.starts_with(time_comment_lead)) return begin_ms;
  // Accept the time of issue only if it is shortly after `notBefore`, because another CA may have copied the comment
  // extension unchecked from a signing request.
  const auto made_ms = config::parse_integer(text.substr(time_comment_lead.size())).value_or(0);
  return made_ms >= begin_ms && made_ms <= begin_ms + (clock_skew_s + 1) * 1000 ? made_ms : begin_ms;
}

bool copy_from_predecessor(const certificate_content& content, X509& certificate) {
  bool is_good = X509_set_subject_name(&certificate, X509_get_subject_name(content.predecessor)) == 1;
  for (int i = 0; i < X509_get_ext_count(content.predecessor); ++i) {
    auto* const extension = X509_get_ext(content.predecessor, i);
    const int kind = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
    if (std::ranges::contains(content.extensions | std::views::keys, kind)) continue;
    is_good &= X509_add_ext(&certificate, extension, /*loc=*/-1) == 1;
  }
  return is_good;
}

/// Creates a key and its certificate. If `issuer` is null, the certificate is self-signed.
result<key_pair> make_key_pair(const certificate_content& content, const key_pair* issuer) {
  key_pair made{owned_certificate{X509_new()}, owned_key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")}};
  if (!made.certificate || !made.key) return openssl_failure("make a key");
  const key_pair& signer = issuer != nullptr ? *issuer : made;
  X509* const certificate = made.certificate.get();
  const std::unique_ptr<BIGNUM, openssl_deleter<BN_free>> serial{BN_new()};
  bool is_good = serial && BN_rand(serial.get(), /*bits=*/127, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                 BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
                 X509_set_version(certificate, X509_VERSION_3) == 1 &&
                 X509_set_pubkey(certificate, made.key.get()) == 1 &&
                 X509_gmtime_adj(X509_getm_notBefore(certificate), -clock_skew_s) != nullptr &&
                 X509_time_adj_ex(X509_getm_notAfter(certificate), static_cast<int>(content.lifetime.count()),
                                  /*offset_sec=*/0, /*t=*/nullptr) != nullptr;
  if (const auto* end = X509_get0_notAfter(signer.certificate.get());
      is_good && ASN1_TIME_compare(end, X509_get0_notAfter(certificate)) < 0) {
    is_good = X509_set1_notAfter(certificate, end) == 1;
  }
  for (const auto& [attribute, value] : content.subject) {
    is_good &= X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate), attribute, MBSTRING_UTF8,
                                          reinterpret_cast<const unsigned char*>(value.c_str()), /*len=*/-1,
                                          /*loc=*/-1, /*set=*/0) == 1;
  }
  if (content.predecessor != nullptr) is_good &= copy_from_predecessor(content, *certificate);
  is_good &= X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get())) == 1;
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer.certificate.get(), certificate, /*req=*/nullptr, /*crl=*/nullptr, /*flags=*/0);
  for (const auto& [kind, value] : content.extensions) {
    const std::unique_ptr<X509_EXTENSION, openssl_deleter<X509_EXTENSION_free>> extension{
        X509V3_EXT_nconf_nid(/*conf=*/nullptr, &context, kind, value.c_str())};
    is_good &= extension && X509_add_ext(certificate, extension.get(), /*loc=*/-1) == 1;
  }
  // Let the key choose the digest. That is SHA-256 for RSA and ECDSA, whereas Ed25519 and Ed448 take none.
  if (!is_good || X509_sign(certificate, signer.key.get(), /*md=*/nullptr) <= 0) {
    return openssl_failure("make a certificate");
  }
  return made;
}

result<void> write_pem(const std::filesystem::path& file, mode_t mode, const auto& encode) {
  const owned_buffer buffer{BIO_new(BIO_s_mem())};
  if (!buffer || encode(buffer.get()) != 1) return openssl_failure(fmt::format("write '{}'", file.string()));
  char* text = nullptr;
  const auto size = BIO_ctrl(buffer.get(), BIO_CTRL_INFO, 0, static_cast<void*>(&text));
  return create_new_file(file, {text, static_cast<std::size_t>(size)}, mode);
}

result<void> write_pem_certificate(const std::filesystem::path& file, const X509& certificate) {
  return write_pem(file, public_file_mode, [&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

/// Writes a key and its certificate. If the certificate cannot be written, removes the key, because it would block the
/// next attempt.
result<void> write_key_pair(const key_pair& pair, const std::filesystem::path& folder,
                            std::string_view certificate_name, std::string_view key_name) {
  auto written = write_pem(folder / key_name, secret_file_mode, [&](BIO* out) {
    return PEM_write_bio_PrivateKey(out, pair.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  if (!written) return written;
  written = write_pem_certificate(folder / certificate_name, *pair.certificate);
  if (std::error_code ignored; !written) std::filesystem::remove(folder / key_name, ignored);
  return written;
}

result<void> prepare_key_folder(const std::filesystem::path& folder, std::initializer_list<std::string_view> names) {
  std::error_code failure;
  for (const auto name : names) {
    if (!std::filesystem::exists(std::filesystem::symlink_status(folder / name, failure))) continue;
    return fail(errc::already_exists, "'{}' exists already, and is never replaced; choose another directory",
                (folder / name).string());
  }
  std::filesystem::create_directories(folder, failure);
  if (failure) return fail(errc::io_error, "cannot create the directory '{}': {}", folder.string(), failure.message());
  return {};
}

result<key_pair> read_authority(const std::filesystem::path& folder) {
  auto certificate = read_pem_certificate(folder / authority_file);
  auto key = read_pem<owned_key>(folder / authority_key_file, PEM_read_bio_PrivateKey, "unencrypted key");
  if (!certificate || !key) {
    const auto& cause = certificate ? key.error() : certificate.error();
    return fail(cause.code, "{}; name the directory of an existing CA, or create a CA with `muster tls authority`",
                cause.message);
  }
  if (X509_check_ca(certificate->get()) == 0) {
    return fail(errc::invalid_argument, "in '{}', {} is not a CA certificate", folder.string(), authority_file);
  }
  if (X509_check_private_key(certificate->get(), key->get()) != 1) {
    return fail(errc::invalid_argument, "in '{}', {} does not match the key {} ({})", folder.string(), authority_file,
                authority_key_file, os::take_openssl_error());
  }
  if (X509_cmp_current_time(X509_get0_notAfter(certificate->get())) <= 0) {
    return fail(errc::invalid_argument,
                "the CA in '{}' has expired; create a new one in another directory with `muster tls authority`",
                folder.string());
  }
  return key_pair{*std::move(certificate), *std::move(key)};
}

bool is_plain_host_name(std::string_view name) {
  constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  constexpr std::size_t size_max = 253;
  return !name.empty() && name.size() <= size_max && name.find_first_not_of(allowed) == std::string_view::npos &&
         name.front() != '.' && name.front() != '-' && !name.contains("..");
}

/// Formats a host as an entry of `subjectAltName`.
result<std::string> alternative_name_of(const std::string& host) {
  if (const auto address = config::parse_ip_address(host); address && host != "localhost") {
    return "IP:" + config::to_text(*address);
  }
  const bool is_bad_address = host.find_first_not_of("0123456789.") == std::string::npos && host.contains('.');
  if (!is_bad_address && is_plain_host_name(host.starts_with("*.") ? host.substr(2) : host)) return "DNS:" + host;
  return fail(errc::invalid_argument, "'{}' is neither an IP address nor a host name", host);
}

result<certificate_content> content_for(const certificate_order& order, const std::vector<std::string>& hosts) {
  constexpr std::size_t name_size_max = 64;  // RFC 5280, ub-common-name
  const auto& name = order.identity.name;
  if (!is_plain_host_name(name) || name.size() > name_size_max) {
    return fail(errc::invalid_argument,
                "invalid name: a machine's name must be a host name of 1 to 64 letters, digits, '-', '_' and '.'");
  }
  std::string alternative_names;
  for (const auto& host : hosts) {
    const auto entry = alternative_name_of(host);
    if (!entry) return fail(entry.error());
    alternative_names.append(alternative_names.empty() ? "" : ",").append(*entry);
  }
  certificate_content content{
      .subject = {{NID_organizationalUnitName, std::string{to_string(order.identity.role)}}, {NID_commonName, name}},
      .extensions = {{NID_basic_constraints, "critical,CA:FALSE"},
                     {NID_key_usage, "critical,digitalSignature"},
                     {NID_ext_key_usage, "serverAuth,clientAuth"},
                     {NID_subject_alt_name, alternative_names}},
      .lifetime = order.lifetime};
  if (!order.identity.may_run_programs) content.subject.emplace(content.subject.begin(), NID_title, no_programs_title);
  return content;
}

/// Writes the CA's certificate to `file`, unless it is already there, as in the CA's own directory.
result<void> copy_authority(const X509& authority, const std::filesystem::path& file) {
  const auto present = read_pem_certificate(file);
  if (!present) return write_pem_certificate(file, authority);
  if (X509_cmp(present->get(), &authority) == 0) return {};
  return fail(errc::already_exists, "'{}' belongs to another CA; choose another directory", file.string());
}

/// The addresses and DNS names for which the certificate is valid.
std::vector<std::string> hosts_of(const X509& certificate) {
  const std::unique_ptr<GENERAL_NAMES, openssl_deleter<GENERAL_NAMES_free>> names{
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr))};
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    int type = 0;
    const auto* value =
        static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(names.get(), i), &type));
    if (type == GEN_DNS) hosts.emplace_back(value->data, value->data + value->length);
    if (type != GEN_IPADD || (value->length != sizeof(in_addr) && value->length != sizeof(in6_addr))) continue;
    std::array<char, INET6_ADDRSTRLEN> text{};
    hosts.emplace_back(
        ::inet_ntop(value->length == sizeof(in_addr) ? AF_INET : AF_INET6, value->data, text.data(), text.size()));
  }
  return hosts;
}

/// Signs a machine's certificate for a new key, and writes the machine's directory. Ignores the hosts of `order`.
result<issued_certificate> write_machine_folder(certificate_content content, const certificate_order& order) {
  content.extensions.insert(content.extensions.end(),
                            {{NID_subject_key_identifier, "hash"},
                             {NID_authority_key_identifier, "keyid,issuer"},
                             {NID_netscape_comment, fmt::format("{}{}", time_comment_lead, os::wall_clock_ms())}});
  const auto authority = read_authority(order.authority_folder);
  if (!authority) return fail(authority.error());
  const auto made = make_key_pair(content, &*authority);
  if (!made) return fail(made.error());
  auto written = prepare_key_folder(order.folder, {key_file, certificate_file});
  if (written) written = copy_authority(*authority->certificate, order.folder / authority_file);
  if (written) written = write_key_pair(*made, order.folder, certificate_file, key_file);
  if (!written) return fail(written.error());
  std::tm end{};
  ASN1_TIME_to_tm(X509_get0_notAfter(made->certificate.get()), &end);
  return issued_certificate{order.identity, hosts_of(*made->certificate), fmt::format("{:%Y-%m-%d}", end)};
}

}  // namespace

trust::credential credential_of(const X509& certificate) {
  const auto has = [&](int attribute, std::string_view value) {
    return std::ranges::count(subject_values(certificate, attribute), value) != 0;
  };
  // Use the last CN, as peers do: they take the first CN of the RFC 2253 form, which lists the attributes in reverse.
  const auto names = subject_values(certificate, NID_commonName);
  return {.name = names.empty() ? "" : names.back(),
          .is_server = has(NID_organizationalUnitName, to_string(machine_role::server)),
          .made_ms = time_made_ms(certificate),
          .may_run_programs = !has(NID_title, no_programs_title),
          .expires_ms = to_time_ms(X509_get0_notAfter(&certificate))};
}

result<machine_identity> read_identity(const std::filesystem::path& certificate) {
  const auto parsed = read_pem_certificate(certificate);
  if (!parsed) return fail(parsed.error());
  const auto found = credential_of(**parsed);
  const auto units = subject_values(**parsed, NID_organizationalUnitName);
  for (const auto role : {machine_role::server, machine_role::agent}) {
    if (found.name.empty() || std::ranges::count(units, to_string(role)) == 0) continue;
    return machine_identity{found.name, role, found.may_run_programs};
  }
  return fail(errc::invalid_argument,
              "the first certificate in '{}' lacks a name (CN) or a role (OU=server or OU=agent, in lower case); put "
              "the machine's own certificate before those of its CAs, or make one with `muster tls certificate`",
              certificate.string());
}

result<void> create_authority(const std::filesystem::path& folder, std::chrono::days lifetime) {
  // A random tag gives each CA a distinct name, so that a peer can trust an old and a new CA at the same time.
  std::array<unsigned char, 4> tag{};
  if (RAND_bytes(tag.data(), tag.size()) != 1) return openssl_failure("generate random numbers");
  const auto made =
      make_key_pair({.subject = {{NID_commonName, fmt::format("Muster authority {:02x}", fmt::join(tag, ""))}},
                     .extensions = {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                                    {NID_key_usage, "critical,keyCertSign,cRLSign"},
                                    {NID_subject_key_identifier, "hash"}},
                     .lifetime = lifetime},
                    /*issuer=*/nullptr);
  if (!made) return fail(made.error());
  if (auto prepared = prepare_key_folder(folder, {authority_key_file, authority_file}); !prepared) return prepared;
  return write_key_pair(*made, folder, authority_file, authority_key_file);
}

result<issued_certificate> issue_certificate(const certificate_order& order) {
  auto wanted_hosts = order.hosts;
  wanted_hosts.insert(wanted_hosts.end(), {order.identity.name, "localhost", "127.0.0.1", "::1"});
  std::vector<std::string> hosts;
  for (auto& host : wanted_hosts) {
    if (std::ranges::count(hosts, host) == 0) hosts.push_back(std::move(host));
  }
  return content_for(order, hosts).and_then([&](const auto& content) { return write_machine_folder(content, order); });
}

result<issued_certificate> renew_certificate(const renewal_order& order) {
  std::error_code ignored;
  auto file = order.certificate;
  if (std::filesystem::is_directory(file, ignored)) file /= certificate_file;
  const auto existing = read_pem_certificate(file);
  const auto identity = existing ? read_identity(file) : fail(existing.error());
  const auto signer = identity ? read_pem_certificate(order.signer_folder / authority_file) : fail(identity.error());
  if (!signer) return fail(signer.error());
  if (X509_verify(existing->get(), X509_get0_pubkey(signer->get())) != 1) {
    return fail(
        errc::permission_denied,
        "the CA in '{}' has not signed '{}' ({}); if you are replacing the CA, name the one that has with --old-ca",
        order.signer_folder.string(), file.string(), os::take_openssl_error());
  }
  const std::chrono::milliseconds validity{to_time_ms(X509_get0_notAfter(existing->get())) -
                                           to_time_ms(X509_get0_notBefore(existing->get()))};
  const auto same_lifetime = std::max(std::chrono::floor<std::chrono::days>(validity), std::chrono::days{1});
  return write_machine_folder(
      {.subject = {},
       .extensions = {},
       .lifetime = order.lifetime.count() != 0 ? order.lifetime : same_lifetime,
       .predecessor = existing->get()},
      {.identity = *identity, .authority_folder = order.authority_folder, .folder = order.folder});
}

}  // namespace muster::grid::daemon
