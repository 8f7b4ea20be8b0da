#include "muster/net/certificate_check.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <filesystem>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/chrono.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "muster/base/invariant.hpp"
#include "muster/config/certificate_chain.hpp"

namespace muster::net {
namespace {

using cluster::certificate_status;

constexpr std::int64_t expiry_warning_s = std::int64_t{14} * 24 * 3600;

struct chain_entry {
  std::string subject;
  std::string issuer;
  std::int64_t begins_s;
  std::int64_t ends_s;

  [[nodiscard]] bool is_valid_at(std::int64_t now_s) const { return begins_s <= now_s && now_s < ends_s; }
  [[nodiscard]] bool is_expiring_at(std::int64_t now_s) const {
    return now_s >= ends_s - std::min(expiry_warning_s, (ends_s - begins_s) / 4);
  }
};

struct chain_error {
  int code;  ///< one of OpenSSL's `X509_V_ERR_*`
  std::size_t depth;
};

struct verified_chain {
  std::vector<chain_entry> entries;  ///< begins with the process's own certificate
  std::optional<chain_error> purpose_error;
  std::optional<chain_error> trust_error;
};

chain_entry entry_of(const X509* certificate) {
  const auto to_text = [](const X509_NAME* name) {
    std::array<char, 256> text{};
    X509_NAME_oneline(name, text.data(), text.size());  // escapes control characters
    return std::string{text.data()};
  };
  const auto to_seconds = [](const ASN1_TIME* time) {
    std::tm utc{};
    ASN1_TIME_to_tm(time, &utc);
    return std::int64_t{::timegm(&utc)};
  };
  return {to_text(X509_get_subject_name(certificate)), to_text(X509_get_issuer_name(certificate)),
          to_seconds(X509_get0_notBefore(certificate)), to_seconds(X509_get0_notAfter(certificate))};
}

/// OpenSSL's verify callback. It records an error and lets the verification continue, because the error may not matter
/// for this process's role. It ignores errors about dates, which `check_certificate` checks itself.
int record_chain_error(int is_ok, X509_STORE_CTX* verifier) {
  const int code = X509_STORE_CTX_get_error(verifier);
  if (is_ok != 0 || code == X509_V_ERR_CERT_HAS_EXPIRED || code == X509_V_ERR_CERT_NOT_YET_VALID) return 1;
  auto& chain = *static_cast<verified_chain*>(X509_STORE_CTX_get_app_data(verifier));
  auto& first = code == X509_V_ERR_INVALID_PURPOSE ? chain.purpose_error : chain.trust_error;
  if (!first) first = chain_error{code, static_cast<std::size_t>(X509_STORE_CTX_get_error_depth(verifier))};
  return 1;
}

verified_chain verify_chain(SSL_CTX& context, const char* purpose, std::int64_t now_s) {
  X509* const own = SSL_CTX_get0_certificate(&context);
  STACK_OF(X509)* sent = nullptr;
  SSL_CTX_get_extra_chain_certs(&context, static_cast<void*>(&sent));
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> verifier{X509_STORE_CTX_new(),
                                                                                 &X509_STORE_CTX_free};
  const bool is_ready =
      verifier && X509_STORE_CTX_init(verifier.get(), SSL_CTX_get_cert_store(&context), own, sent) == 1;
  MUSTER_INVARIANT(is_ready, "OpenSSL has memory for a verification");
  verified_chain out;
  X509_STORE_CTX_set_default(verifier.get(), purpose);
  X509_STORE_CTX_set_time(verifier.get(), /*flags=*/0, now_s);
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(verifier.get()), SSL_CTX_get_security_level(&context));
  X509_STORE_CTX_set_app_data(verifier.get(), &out);
  X509_STORE_CTX_set_verify_cb(verifier.get(), record_chain_error);
  if (X509_verify_cert(verifier.get()) != 1) record_chain_error(/*is_ok=*/0, verifier.get());
  ERR_clear_error();
  out.entries.push_back(entry_of(own));
  const STACK_OF(X509)* const built = X509_STORE_CTX_get0_chain(verifier.get());
  for (int i = 1; i < sk_X509_num(built); ++i) out.entries.push_back(entry_of(sk_X509_value(built, i)));
  return out;
}

std::string file_in(const config::property_map& properties, std::string_view name) {
  const std::filesystem::path directory = config::value_of(properties, "IceSSL.DefaultDir");
  return fmt::format("{}={}", name, (directory / config::value_of(properties, name)).string());
}

std::string certificate_at(const verified_chain& chain, std::size_t depth) {
  if (depth == 0 || depth >= chain.entries.size()) return "the certificate";
  return fmt::format("the CA certificate '{}' in its chain", chain.entries[depth].subject);
}

std::string explain_dates(const verified_chain& chain, std::size_t depth, std::int64_t now_s) {
  const auto to_text = [](std::time_t time) { return fmt::format("{:%Y-%m-%d %H:%M} UTC", fmt::gmtime(time)); };
  const chain_entry& entry = chain.entries[depth];
  const auto name = certificate_at(chain, depth);
  if (now_s < entry.begins_s) {
    return fmt::format("{} is not valid yet (it is valid from {}); check this machine's clock, or install another one",
                       name, to_text(entry.begins_s));
  }
  const auto* const remedy = depth == 0 ? "install a new one" : "install a chain with a renewed CA certificate";
  if (now_s < entry.ends_s) return fmt::format("{} expires at {}; {}", name, to_text(entry.ends_s), remedy);
  return fmt::format("{} has expired (it was valid until {}); {}", name, to_text(entry.ends_s), remedy);
}

std::string explain_purpose(const verified_chain& chain, std::string_view side) {
  return fmt::format(
      "{0} is not valid for {1} authentication (unsuitable certificate purpose); ask your CA for one with the extended "
      "key usage {1}Auth and the key usage digitalSignature",
      certificate_at(chain, chain.purpose_error->depth), side);
}

std::string remedy_for_distrust(const verified_chain& chain) {
  constexpr std::string_view caution =
      "trusting a root means trusting every certificate from the CAs below it, so prefer a root that is used only for "
      "Muster";
  const std::string& issuer = chain.entries.back().issuer;
  switch (chain.trust_error->code) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
      return fmt::format(
          "the trusted CA is not a root, so add its issuer '{}' and all CAs up to the root to the CA file; {}", issuer,
          caution);
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
      return fmt::format(
          "the issuer '{}' is missing; append it to the certificate file if it is an intermediate CA, or to the CA "
          "file if it is a root; {}",
          issuer, caution);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      return fmt::format("get a certificate from a trusted CA, or add the root '{}' to the CA file; {}", issuer,
                         caution);
    default: return "replace " + certificate_at(chain, chain.trust_error->depth);
  }
}

/// Returns the position in the chain of the first certificate to expire, among those for which `matches` is true.
std::optional<std::size_t> earliest_in(const verified_chain& chain, const auto& matches) {
  std::optional<std::size_t> out;
  for (std::size_t depth = 0; depth < chain.entries.size(); ++depth) {
    if (matches(depth) && (!out || chain.entries[depth].ends_s < chain.entries[*out].ends_s)) out = depth;
  }
  return out;
}

}  // namespace

certificate_status check_certificate(ssl_ctx_st& context, const config::property_map& properties,
                                     certificate_needs needs, std::int64_t now_s) {
  using enum certificate_status::verdict;
  if (SSL_CTX_get0_certificate(&context) == nullptr) return {};
  const verified_chain chain = verify_chain(context, "ssl_server", now_s);
  const std::int64_t expires_s = std::ranges::min_element(chain.entries, {}, &chain_entry::ends_s)->ends_s;
  const auto report = [&](certificate_status::verdict found, const std::string& text) {
    return certificate_status{found, fmt::format("{}: {}", file_in(properties, "IceSSL.CertFile"), text), expires_s};
  };
  // If our CAs do not trust the chain, the peers may build another one that avoids an expired CA certificate. So in
  // that case, an expired CA certificate causes only a warning.
  const auto has_lapsed = [&](std::size_t depth) {
    return !chain.entries[depth].is_valid_at(now_s) && (depth == 0 || !chain.trust_error);
  };
  if (const auto depth = earliest_in(chain, has_lapsed)) return report(lapsed, explain_dates(chain, *depth, now_s));
  if (needs.as_server && chain.purpose_error) return report(unsuitable, explain_purpose(chain, "server"));
  if (needs.as_client) {
    const verified_chain as_client = verify_chain(context, "ssl_client", now_s);
    if (as_client.purpose_error) return report(unsuitable, explain_purpose(as_client, "client"));
  }
  if (needs.trusted_by_own_cas && chain.trust_error) {
    return report(untrusted,
                  fmt::format("a peer that trusts {} would refuse it: {}; {}", file_in(properties, "IceSSL.CAs"),
                              X509_verify_cert_error_string(chain.trust_error->code), remedy_for_distrust(chain)));
  }
  const auto length_max = config::chain_length_max(properties);
  if (needs.trusted_by_own_cas && length_max > 0 && std::ssize(chain.entries) > length_max) {
    return report(untrusted, fmt::format("its chain has {} certificates, but IceSSL.VerifyDepthMax is {}; raise that "
                                         "property on all machines",
                                         chain.entries.size(), length_max));
  }
  const auto is_expiring = [&](std::size_t depth) { return chain.entries[depth].is_expiring_at(now_s); };
  if (const auto depth = earliest_in(chain, is_expiring)) return report(expiring, explain_dates(chain, *depth, now_s));
  return {.expires_s = expires_s};
}

std::string chain_of(ssl_ctx_st& context) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> out{BIO_new(BIO_s_mem()), &BIO_free};
  X509* const own = SSL_CTX_get0_certificate(&context);
  if (!out || own == nullptr) return {};
  STACK_OF(X509)* sent = nullptr;
  SSL_CTX_get_extra_chain_certs(&context, static_cast<void*>(&sent));
  PEM_write_bio_X509(out.get(), own);
  for (int i = 0; i < sk_X509_num(sent); ++i) PEM_write_bio_X509(out.get(), sk_X509_value(sent, i));
  std::string text(BIO_ctrl_pending(out.get()), '\0');
  BIO_read(out.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

bool trusts_chain(ssl_ctx_st& context, std::string_view pem) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> in{BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                     &BIO_free};
  const auto free_all = [](STACK_OF(X509) * all) { sk_X509_pop_free(all, X509_free); };
  const std::unique_ptr<STACK_OF(X509), decltype(free_all)> chain{sk_X509_new_null(), free_all};
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> verifier{X509_STORE_CTX_new(),
                                                                                 &X509_STORE_CTX_free};
  MUSTER_INVARIANT(in && chain && verifier, "OpenSSL has memory for a verification");
  while (X509* next = PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr)) sk_X509_push(chain.get(), next);
  bool is_trusted = false;
  if (X509* own = sk_X509_value(chain.get(), 0);
      own != nullptr && X509_STORE_CTX_init(verifier.get(), SSL_CTX_get_cert_store(&context), own, chain.get()) == 1) {
    X509_STORE_CTX_set_flags(verifier.get(), X509_V_FLAG_NO_CHECK_TIME);
    is_trusted = X509_verify_cert(verifier.get()) == 1;
  }
  ERR_clear_error();
  return is_trusted;
}

}  // namespace muster::net
