#include "muster/net/transport_options.hpp"

#include <algorithm>
#include <array>

#include "muster/config/endpoint_text.hpp"
#include "muster/net/cluster_address.hpp"

namespace muster::net {
namespace {

constexpr std::size_t address_bytes_max = 256;  // the longest address that a membership message can carry

constexpr std::array<std::string_view, 14> transport_prefixes{"Ice.Default.Host",
                                                              "Ice.Default.SourceAddress",
                                                              "Ice.Default.Timeout",
                                                              "Ice.HTTPProxy",
                                                              "Ice.IPv4",
                                                              "Ice.IPv6",
                                                              "Ice.Plugin.IceSSL",
                                                              "Ice.PreferIPv6Address",
                                                              "Ice.SOCKSProxy",
                                                              "Ice.TCP.",
                                                              "Ice.Trace.",
                                                              "Ice.Warn.",
                                                              "Ice.Override.Timeout",
                                                              "IceSSL."};

result<void> check_tls_properties(const config::property_map& properties) {
  const auto verify_peer = config::value_of(properties, "IceSSL.VerifyPeer");
  if (!verify_peer.empty() && verify_peer != "2") {
    return fail(
        errc::invalid_argument,
        "IceSSL.VerifyPeer is '{}'; it must be 2, because the nodes of a cluster verify each other's certificates",
        verify_peer);
  }
  if (config::value_of(properties, "IceSSL.CertFile").empty() &&
      config::value_of(properties, "IceSSL.FindCert").empty()) {
    return fail(errc::invalid_argument,
                "IceSSL.CertFile is not set; set it to this node's certificate file, because the nodes of a cluster "
                "verify each other's certificates");
  }
  const auto use_platform_cas = config::value_of(properties, "IceSSL.UsePlatformCAs");
  if (config::value_of(properties, "IceSSL.CAs").empty() && (use_platform_cas.empty() || use_platform_cas == "0")) {
    return fail(errc::invalid_argument,
                "IceSSL.CAs is not set; set it to the file of the CA that issued the cluster's certificates");
  }
  return {};
}

result<void> check_limits_and_timeouts(const transport_options& options) {
  constexpr std::size_t frame_bytes_limit = std::size_t{512} * 1024 * 1024;
  if (options.frame_bytes_max < 1024 || options.frame_bytes_max > frame_bytes_limit) {
    return fail(errc::invalid_argument, "the transport's frame_bytes_max is {}; it must be from 1024 to {}",
                options.frame_bytes_max, frame_bytes_limit);
  }
  if (options.in_flight_bytes_max < 2 * options.frame_bytes_max) {
    return fail(errc::invalid_argument, "the transport's in_flight_bytes_max is {}; it must be {} (two frames) or more",
                options.in_flight_bytes_max, 2 * options.frame_bytes_max);
  }
  if (options.connect_timeout <= std::chrono::milliseconds{0} || options.stop_timeout <= std::chrono::milliseconds{0}) {
    return fail(errc::invalid_argument,
                "the transport's connect_timeout is {} ms and its stop_timeout is {} ms; both must be above 0",
                options.connect_timeout.count(), options.stop_timeout.count());
  }
  if (options.silence_timeout < std::chrono::seconds{1}) {
    return fail(errc::invalid_argument, "the transport's silence_timeout is {} s; it must be 1 s or more",
                options.silence_timeout.count());
  }
  return {};
}

std::string first_port(const std::string& endpoints) {
  const auto parsed = config::parse_endpoints(endpoints);
  return parsed ? parsed->front().port : std::string{};
}

}  // namespace

result<void> check(const transport_options& options) {
  if (auto valid = check_limits_and_timeouts(options); !valid) return fail(std::move(valid).error());
  const auto endpoints = config::parse_endpoints(options.listen, config::cluster_transports);
  if (!endpoints) {
    return fail(errc::invalid_argument, "a node cannot listen at '{}': {}", options.listen, endpoints.error().message);
  }
  const bool is_encrypted = endpoints->front().is_encrypted();
  for (const auto& endpoint : *endpoints) {
    if (endpoint.is_encrypted() != is_encrypted) {
      return fail(errc::invalid_argument,
                  "a node cannot listen at '{}', which mixes endpoints with and without TLS; use TLS on all "
                  "endpoints or on none",
                  options.listen);
    }
  }
  return is_encrypted ? check_tls_properties(options.properties) : result<void>{};
}

bool uses_tls(const transport_options& options) {
  const auto endpoints = config::parse_endpoints(options.listen);
  return endpoints && endpoints->front().is_encrypted();
}

bool is_transport_property(std::string_view name) {
  return std::ranges::any_of(transport_prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

result<std::string> address_to_publish(const transport_options& options, const std::string& bound_endpoints) {
  const auto address = options.published.empty()
                           ? parse_cluster_address(bound_endpoints)
                           : parse_cluster_address(options.published, first_port(bound_endpoints));
  if (!address) return fail(address.error());
  if (address->is_encrypted != uses_tls(options)) {
    return fail(errc::invalid_argument,
                "only one of the published address '{}' and the listening address '{}' uses TLS; use TLS for both or "
                "for neither",
                options.published, options.listen);
  }
  if (address->text.size() > address_bytes_max) {
    return fail(errc::invalid_argument,
                "the node listens at '{}' and would publish an address of {} bytes ('{}'), but the limit is {}; set "
                "cluster.published to only the endpoint that peers use to reach this node",
                options.listen, address->text.size(), address->text, address_bytes_max);
  }
  return address->text;
}

void warn_if_unencrypted(const transport_options& options, event_log& log) {
  if (uses_tls(options)) return;
  const auto endpoints = config::parse_endpoints(options.listen);
  for (const auto& endpoint : *endpoints) {
    if (endpoint.is_loopback()) continue;
    log.write(event{severity::warning, "cluster_without_tls"}
                  .with("listen", options.listen)
                  .with("why",
                        "any process that reaches this address can impersonate any node of the cluster; "
                        "listen with ssl, or at the loopback address")
                  .with("message",
                        "cluster traffic is neither encrypted nor authenticated; use an ssl endpoint in cluster.listen "
                        "unless you trust the network"));
    return;
  }
}

}  // namespace muster::net
