#include "muster/ice/cluster/cluster_properties.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "muster/config/endpoint_text.hpp"

namespace muster::ice {
namespace {

// The transport's communicators inherit only the properties with these prefixes from the program. The other properties
// configure the program's own adapters, thread pools and logs, which the transport must not open a second time.
constexpr std::array<std::string_view, 14> inherited_by_transport{"Ice.Default.Host",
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

result<void> check_limits_and_timeouts(const cluster_transport_options& options) {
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
    return fail(errc::invalid_argument, "the transport's timeouts are {} ms and {} ms; both must be above 0",
                options.connect_timeout.count(), options.stop_timeout.count());
  }
  if (options.silence_timeout < std::chrono::seconds{1}) {
    return fail(errc::invalid_argument, "the transport's silence_timeout is {} s; it must be 1 s or more",
                options.silence_timeout.count());
  }
  return {};
}

}  // namespace

result<config::property_map> cluster_properties(const cluster_transport_options& options) {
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

  config::property_map out;
  for (const auto& [name, value] : options.properties) {
    const std::string_view name_view{name};
    if (std::ranges::any_of(inherited_by_transport,
                            [&](std::string_view prefix) { return name_view.starts_with(prefix); })) {
      out.emplace(name, value);
    }
  }
  if (is_encrypted) {
    if (auto trusted = check_tls_properties(out); !trusted) return fail(std::move(trusted).error());
    out["IceSSL.VerifyPeer"] = "2";
    out["Ice.Plugin.IceSSL"] = "IceSSL:createIceSSL";
  } else {
    std::erase_if(out, [](const auto& entry) {
      return entry.first.starts_with("IceSSL.") || entry.first.starts_with("Ice.Plugin.IceSSL");
    });
  }

  const std::string adapter{cluster_adapter};
  out["Ice.RetryIntervals"] = "-1";
  out["Ice.ACM.Client.Close"] = "0";
  out["Ice.ACM.Client.Heartbeat"] = "0";
  out["Ice.ThreadPool.Client.Size"] = "1";
  out["Ice.ThreadPool.Client.SizeMax"] = "1";
  out["Ice.Override.ConnectTimeout"] = fmt::to_string(options.connect_timeout.count());
  out["Ice.Override.CloseTimeout"] = fmt::to_string(options.stop_timeout.count());
  out["Ice.Default.CollocationOptimized"] = "0";
  out["Ice.PrintProcessId"] = "0";
  out["Ice.PrintAdapterReady"] = "0";
  if (config::value_of(out, "Ice.Warn.Dispatch").empty()) out["Ice.Warn.Dispatch"] = "0";
  // Ice closes the connection if a message exceeds Ice.MessageSizeMax (in KiB). Allow twice the frame limit, so that a
  // slightly oversized frame reaches the servant, which drops and counts it.
  out["Ice.MessageSizeMax"] = fmt::to_string(2 * options.frame_bytes_max / 1024 + 1);
  out[adapter + ".Endpoints"] = options.listen;
  out[adapter + ".AdapterId"] = "";
  out[adapter + ".ThreadPool.Size"] = "1";
  out[adapter + ".ThreadPool.SizeMax"] = "1";
  out[adapter + ".ACM.Close"] = "0";
  // 3 means "always send heartbeats". Ice sends them at intervals of half the `ACM.Timeout`, which is in seconds.
  out[adapter + ".ACM.Heartbeat"] = "3";
  out[adapter + ".ACM.Timeout"] = fmt::to_string(std::max<std::int64_t>(1, options.silence_timeout.count() / 2));
  return out;
}

}  // namespace muster::ice
