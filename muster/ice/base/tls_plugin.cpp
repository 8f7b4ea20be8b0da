#include "muster/ice/base/tls_plugin.hpp"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include <IceSSL/IceSSL.h>
#include <IceSSL/OpenSSL.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <openssl/x509.h>

#include "muster/base/trim.hpp"

namespace muster::ice {
namespace {

/// The times belong to the certificate.
struct validity_period {
  const ASN1_TIME* begin;
  const ASN1_TIME* end;
};

/// IceSSL's own `getNotAfter` and `checkValidity` misread the form that dates have from the year 2050 on.
validity_period validity_of(const IceSSL::Certificate& certificate) {
  const X509* const native = dynamic_cast<const IceSSL::OpenSSL::Certificate&>(certificate).getCert();
  return {X509_get0_notBefore(native), X509_get0_notAfter(native)};
}

std::tm utc_of(const ASN1_TIME* time) {
  std::tm out{};
  ASN1_TIME_to_tm(time, &out);
  return out;
}

}  // namespace

bool has_secure_endpoint(std::string_view endpoints) {
  // The transport is the first word of an endpoint.
  while (!endpoints.empty()) {
    const auto colon = endpoints.find(':');
    const auto endpoint = trim_front(endpoints.substr(0, colon), " \t\n");
    const auto transport = endpoint.substr(0, endpoint.find_first_of(" \t\n"));
    if (transport == "ssl" || transport == "wss") return true;
    endpoints = colon == std::string_view::npos ? std::string_view{} : endpoints.substr(colon + 1);
  }
  return false;
}

void configure_tls_plugin(config::property_map& properties, bool is_needed) {
  constexpr std::string_view prefix = "IceSSL.";
  const auto first = properties.lower_bound(prefix);
  const bool is_configured = first != properties.end() && first->first.starts_with(prefix);
  const auto plugin = properties.find("Ice.Plugin.IceSSL");
  const std::string plugin_value = plugin == properties.end() ? std::string{} : plugin->second;
  // Ice for scripting languages accepts Ice.Plugin.IceSSL=1. Ice for C++ needs the plug-in's entry point as the value.
  if (plugin_value == "1" || (plugin_value.empty() && (is_needed || is_configured))) {
    properties.insert_or_assign("Ice.Plugin.IceSSL", "IceSSL:createIceSSL");
  }
}

struct own_certificate::shared_state {
  std::mutex mutex;
  std::shared_ptr<IceSSL::Certificate> certificate;
};

own_certificate::own_certificate(const config::property_map& properties)
    : file_{config::value_of(properties, "IceSSL.CertFile")} {
  if (file_.empty()) return;
  state_ = std::make_shared<shared_state>();
  const auto directory = config::value_of(properties, "IceSSL.DefaultDir");
  try {
    const bool is_used_as_given = directory.empty() || file_.starts_with('/');
    state_->certificate = IceSSL::Certificate::load(is_used_as_given ? file_ : directory + '/' + file_);
  } catch (const IceUtil::Exception&) {
    // The file may still be valid, because the IceSSL plug-in reads more formats than `load` does. If the plug-in
    // cannot read the file either, it reports the error itself.
  }
}

void own_certificate::replace(const std::string& pem) {
  if (!state_) return;
  std::shared_ptr<IceSSL::Certificate> certificate;
  try {
    certificate = IceSSL::Certificate::decode(pem);
  } catch (const IceUtil::Exception&) {
    // As with a file that cannot be read, there are no warnings then.
  }
  const std::lock_guard lock{state_->mutex};
  state_->certificate = std::move(certificate);
}

std::shared_ptr<IceSSL::Certificate> own_certificate::current() const {
  if (!state_) return nullptr;
  const std::lock_guard lock{state_->mutex};
  return state_->certificate;
}

std::string own_certificate::early_warning(std::int64_t wall_clock_ms) const {
  const auto certificate = current();
  if (auto lapsed = warning(); lapsed || !certificate) return lapsed.value_or("");
  const auto* const end = validity_of(*certificate).end;
  const auto soon = std::chrono::milliseconds{wall_clock_ms} + std::chrono::days{14};
  if (ASN1_TIME_cmp_time_t(end, soon / std::chrono::seconds{1}) > 0) return {};
  return fmt::format(
      "the certificate '{}' expires at {:%Y-%m-%d %H:%M} UTC; install a new one, and then reload an agent, or restart "
      "another daemon if Ice uses it",
      file_, utc_of(end));
}

std::optional<std::string> own_certificate::warning() const {
  const auto certificate = current();
  if (!certificate) return std::nullopt;
  const auto [begin, end] = validity_of(*certificate);
  if (X509_cmp_current_time(begin) < 0 && X509_cmp_current_time(end) > 0) return std::nullopt;
  const auto format_date = [](const ASN1_TIME* time) { return fmt::format("{:%Y-%m-%d}", utc_of(time)); };
  return fmt::format(
      "IceSSL.CertFile={}: the certificate has expired or is not valid yet (it is valid from {} to {}); "
      "install a valid one, because other replicas and clients refuse connections with this one",
      file_, format_date(begin), format_date(end));
}

}  // namespace muster::ice
