#include "muster/ice/transport/cluster_properties.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include <fmt/format.h>

#include "muster/config/certificate_chain.hpp"

namespace muster::ice {

result<config::property_map> cluster_properties(const cluster_transport_options& options) {
  if (auto valid = net::check(options); !valid) return fail(std::move(valid).error());
  config::property_map out;
  for (const auto& [name, value] : options.properties) {
    if (net::is_transport_property(name)) out.emplace(name, value);
  }
  if (net::uses_tls(options)) {
    out["IceSSL.VerifyPeer"] = "2";
    out["Ice.Plugin.IceSSL"] = "IceSSL:createIceSSL";
    config::allow_long_chains(out);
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
