#include "muster/ice/base/start_failure.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "muster/ice/base/exceptions.hpp"

namespace muster::ice {
namespace {

// The error messages of the TLS plug-in do not say which property is at fault. A `tls_cause` maps a phrase in such a
// message to the properties that may have caused the error.
struct tls_cause {
  std::string_view phrase;
  std::array<std::string_view, 4> properties;
  std::string_view allowed_values;
};

// The known errors of the TLS plug-in. The first matching phrase wins, so longer phrases come before the shorter ones
// that they contain.
constexpr std::array tls_causes{
    tls_cause{"CA certificate",
              {"IceSSL.CAs", "IceSSL.CertAuthFile", "IceSSL.CertAuthDir", "IceSSL.DefaultDir"},
              "a file of CA certificates (PEM), or a directory of such files; relative paths start at "
              "IceSSL.DefaultDir"},
    tls_cause{"private key",
              {"IceSSL.KeyFile", "IceSSL.CertFile", "IceSSL.Password", "IceSSL.DefaultDir"},
              "the file of the key that belongs to the certificate, and the password of that file if it has one"},
    tls_cause{"key file",
              {"IceSSL.KeyFile", "IceSSL.DefaultDir"},
              "the file of the key that belongs to the certificate; relative paths start at IceSSL.DefaultDir"},
    tls_cause{"certificate",
              {"IceSSL.CertFile", "IceSSL.Password", "IceSSL.DefaultDir"},
              "the file of a certificate (PEM or PKCS12); relative paths start at IceSSL.DefaultDir"},
};

std::string format_property(const config::property_map::value_type& property) {
  const auto& [name, value] = property;
  if (name.ends_with("Password")) return name + " (set, and not shown)";
  return fmt::format("{}={}", name, value);
}

std::vector<std::string> format_properties_if_set(const config::property_map& properties,
                                                  const std::array<std::string_view, 4>& names) {
  std::vector<std::string> out;
  for (const auto name : names) {
    const auto found = properties.find(name);
    if (found != properties.end() && !found->second.empty()) out.push_back(format_property(*found));
  }
  return out;
}

// Formats the Ice and IceSSL properties whose name or value appears in `text`, an error message from Ice. A short value
// such as 1 may appear there by chance, so it counts only if the message has quotes around it.
std::vector<std::string> format_mentioned_properties(const config::property_map& properties, std::string_view text) {
  constexpr std::size_t unquoted_length_min = 4;
  std::vector<std::string> out;
  for (const auto& property : properties) {
    const auto& [name, value] = property;
    if (value.empty() || (!name.starts_with("Ice.") && !name.starts_with("IceSSL."))) continue;
    const std::string needle = value.size() >= unquoted_length_min ? value : fmt::format("`{}'", value);
    const bool mentions_value = text.contains(needle);
    if (mentions_value || text.contains(name)) out.push_back(format_property(property));
  }
  return out;
}

}  // namespace

std::string explain_start_failure(const config::property_map& properties, const std::exception_ptr& exception) {
  const auto text = to_text(exception);
  constexpr std::string_view tls_prefix = "IceSSL: ";
  if (const auto position = text.find(tls_prefix); position != std::string::npos) {
    const auto reason = std::string_view{text}.substr(position + tls_prefix.size());
    const auto cause =
        std::ranges::find_if(tls_causes, [&](const tls_cause& candidate) { return reason.contains(candidate.phrase); });
    if (cause != tls_causes.end()) {
      return fmt::format("{}: {}; expected {}",
                         fmt::join(format_properties_if_set(properties, cause->properties), ", "), reason,
                         cause->allowed_values);
    }
  }
  const auto mentioned = format_mentioned_properties(properties, text);
  if (!mentioned.empty() && text.contains("unable to load entry point")) {
    return fmt::format("{}: the plug-in cannot be loaded ({}); remove the property, or {}", fmt::join(mentioned, ", "),
                       text, plugin_rebuild_advice);
  }
  if (const auto user = config::value_of(properties, "Ice.ChangeUser");
      !user.empty() && text.contains(std::strerror(EPERM))) {
    return fmt::format("Ice.ChangeUser={}: only root can change its user; start as root, or remove the property", user);
  }
  if (mentioned.empty()) return fmt::format("Ice cannot start with these properties: {}", text);
  return fmt::format("{}: Ice cannot start with this configuration: {}", fmt::join(mentioned, ", "), text);
}

}  // namespace muster::ice
