#include "muster/ice/base/tls_plugin.hpp"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <string>
#include <utility>

#include <IceSSL/IceSSL.h>
#include <fmt/chrono.h>
#include <fmt/format.h>

#include "muster/base/trim.hpp"

namespace muster::ice {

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
  const auto end = certificate->getNotAfter();
  if (end.time_since_epoch() - std::chrono::milliseconds{wall_clock_ms} > std::chrono::days{14}) return {};
  return fmt::format(
      "the certificate '{}' expires at {:%Y-%m-%d %H:%M} UTC; install a new one, and restart if Ice uses it", file_,
      fmt::gmtime(std::chrono::system_clock::to_time_t(end)));
}

std::optional<std::string> own_certificate::warning() const {
  const auto certificate = current();
  if (!certificate || certificate->checkValidity()) return std::nullopt;
  const auto format_date = [](const auto& time_point) {
    return fmt::format("{:%Y-%m-%d}", fmt::gmtime(std::chrono::system_clock::to_time_t(time_point)));
  };
  return fmt::format(
      "IceSSL.CertFile={}: the certificate has expired or is not valid yet (it is valid from {} to {}); "
      "install a valid one, because other replicas and clients refuse connections with this one",
      file_, format_date(certificate->getNotBefore()), format_date(certificate->getNotAfter()));
}

}  // namespace muster::ice
