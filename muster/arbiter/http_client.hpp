#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "muster/arbiter/settings.hpp"
#include "muster/curl/http_client.hpp"

namespace muster::arbiter {

using curl::call_url;
using curl::http_call;
using curl::http_client;
using curl::http_request;
using curl::http_response;
using curl::http_tls_files;

inline constexpr std::string_view etcd_gateway_advice =
    "Muster needs etcd's JSON gateway, unlike etcdctl; if etcd has --listen-client-http-urls, use those URLs; if it "
    "requires client certificates, its own certificate needs the usage clientAuth";

/// Creates the HTTP client for one endpoint of the arbiter. Fails with `invalid_argument` if it cannot use a TLS file
/// of `settings`.
[[nodiscard]] inline result<std::unique_ptr<http_client>> make_http_client(endpoint server, const options& settings) {
  return curl::make_http_client(
      {.server = std::move(server),
       .tls = {settings.ca_file, settings.cert_file, settings.key_file, /*trusts_each_certificate=*/true},
       .owner = "the arbiter's",
       .response_bytes_max = std::size_t{1024} * 1024,
       .advice_if_not_http = settings.kind == "etcd" ? etcd_gateway_advice : ""});
}

}  // namespace muster::arbiter
