#include "muster/arbiter/settings.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "muster/base/duration_text.hpp"
#include "muster/base/trim.hpp"
#include "muster/base/url.hpp"
#include "muster/config/number_text.hpp"
#include "muster/os/file.hpp"

namespace muster::arbiter {
namespace {

std::string environment_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

/// True for a lower-case DNS name (RFC 1123), which is what Kubernetes accepts as an object's name.
bool is_object_name(const std::string& name) {
  const auto has = [dotted = '.' + name + '.'](const char* part) { return dotted.contains(part); };
  return name.size() <= 253 && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos &&
         !has("..") && !has(".-") && !has("-.");
}

bool uses_tls(const options& settings) { return settings.endpoints.front().starts_with("https:"); }

result<void> check_transport(const options& settings) {
  if (settings.endpoints.empty()) {
    return fail(errc::invalid_argument, "the arbiter {} needs endpoints, such as https://host:port{}", settings.kind,
                settings.kind == "etcd" ? "" : ", because KUBERNETES_SERVICE_HOST is not set");
  }
  for (const auto& url : settings.endpoints) {
    const auto parsed = parse_endpoint(url);
    if (!parsed) return fail(parsed.error());
    if (parsed->has_tls != uses_tls(settings)) {
      return fail(errc::invalid_argument, "the arbiter's endpoints mix http and https; use the same scheme for all");
    }
  }
  if (settings.cert_file.empty() != settings.key_file.empty()) {
    return fail(errc::invalid_argument, "the arbiter needs both a certificate file and a key file, or neither");
  }
  for (const auto& file : {settings.ca_file, settings.cert_file, settings.token_file}) {
    if (file.empty() || uses_tls(settings)) continue;
    return fail(errc::invalid_argument,
                "the arbiter's file '{}' needs https, but the endpoint is '{}'; use an https endpoint, or remove the "
                "setting for that file",
                file, settings.endpoints.front());
  }
  if (settings.timeout <= duration::zero() || settings.timeout > std::chrono::hours{24}) {
    return fail(errc::invalid_argument, "the arbiter's timeout is {}, but must be positive and at most 24h",
                to_duration_text(settings.timeout));
  }
  return {};
}

result<options> complete_for_etcd(options settings) {
  if (!settings.token_file.empty() || !settings.kubernetes_namespace.empty()) {
    return fail(errc::invalid_argument,
                "the arbiter etcd takes no token file or namespace; remove these settings, which are for kubernetes");
  }
  if (auto checked = check_transport(settings); !checked) return fail(checked.error());
  if (settings.user.empty() != settings.password_file.empty()) {
    return fail(errc::invalid_argument, "the arbiter needs both a user and a password file, or neither");
  }
  if (settings.user.empty()) return settings;
  if (auto password = read_line_file(settings.password_file, "password"); !password) return fail(password.error());
  return settings;
}

result<options> complete_for_kubernetes(options settings, const pod_environment& pod) {
  if (!settings.user.empty() || !settings.password_file.empty()) {
    return fail(errc::invalid_argument, "the arbiter kubernetes takes no user or password; give it a token file");
  }
  if (settings.endpoints.empty() && !pod.service_host.empty()) {
    const bool is_ipv6 = pod.service_host.contains(':');
    const auto host = is_ipv6 ? '[' + pod.service_host + ']' : pod.service_host;
    settings.endpoints = {fmt::format("https://{}:{}", host, pod.service_port)};
  }
  if (auto checked = check_transport(settings); !checked) return fail(checked.error());
  if (settings.kubernetes_namespace.empty()) {
    auto own = read_line_file(pod.account_directory + "/namespace", "default namespace");
    if (!own) return fail(own.error());
    settings.kubernetes_namespace = *std::move(own);
  }
  for (const auto& name : {settings.key, settings.kubernetes_namespace}) {
    if (is_object_name(name)) continue;
    return fail(errc::invalid_argument,
                "the arbiter's key and namespace must be lower-case DNS names for kubernetes, but one is '{}'", name);
  }
  // Plain HTTP needs no credentials, because it goes to a proxy that authenticates by itself, such as `kubectl proxy`.
  if (!uses_tls(settings)) return settings;
  std::error_code ignored;
  const auto own_authority = pod.account_directory + "/ca.crt";
  if (settings.ca_file.empty() && std::filesystem::exists(own_authority, ignored)) settings.ca_file = own_authority;
  if (settings.token_file.empty() && !settings.cert_file.empty()) return settings;
  if (settings.token_file.empty()) settings.token_file = pod.account_directory + "/token";
  if (auto token = read_line_file(settings.token_file, "token"); !token) return fail(token.error());
  return settings;
}

}  // namespace

result<endpoint> parse_endpoint(std::string_view url) {
  // This message does not repeat the URL, which may contain a password.
  if (url.contains('@')) {
    return fail(errc::invalid_argument, "an endpoint of the arbiter contains '@'; set user and password separately");
  }
  auto malformed =
      fail(errc::invalid_argument, "the arbiter's endpoint '{}' must be http://host:port or https://host:port", url);
  const auto parts = split_url(url);
  if (!parts || (!parts->target.empty() && parts->target != "/") || !parts->fragment.empty()) return malformed;
  auto server = curl::endpoint_of(url);
  if (!server || !split_authority(parts->authority).port) return malformed;
  return *std::move(server);
}

pod_environment this_pod() {
  return {.service_host = environment_variable("KUBERNETES_SERVICE_HOST"),
          .service_port = environment_variable("KUBERNETES_SERVICE_PORT"),
          .account_directory = "/var/run/secrets/kubernetes.io/serviceaccount"};
}

result<options> complete_options(options settings, const pod_environment& pod) {
  if (settings.kind != "etcd" && settings.kind != "kubernetes") {
    return fail(errc::invalid_argument, "the arbiter's kind is '{}', but must be etcd or kubernetes", settings.kind);
  }
  if (settings.key.empty()) {
    return fail(errc::invalid_argument, "the arbiter needs a key, which names its record, but the key is empty");
  }
  if (settings.kind == "etcd") return complete_for_etcd(std::move(settings));
  return complete_for_kubernetes(std::move(settings), pod);
}

result<std::string> read_line_file(const std::string& file, std::string_view subject) {
  constexpr std::size_t bytes_max = 32 * 1024;
  const auto content = os::read_file(file, bytes_max);
  if (!content) {
    return fail(errc::invalid_argument, "the arbiter's {} cannot be read: {}", subject, content.error().message);
  }
  std::string line{content->begin(), content->end()};
  line.resize(trim_back(line, "\r\n").size());
  if (line.empty() || line.find_first_of("\r\n") != std::string::npos) {
    return fail(errc::invalid_argument, "the arbiter's {} file '{}' must have exactly one line", subject, file);
  }
  return line;
}

}  // namespace muster::arbiter
