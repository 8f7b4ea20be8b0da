#pragma once

#include <cstddef>
#include <memory>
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

/// Creates the HTTP client for one endpoint of the arbiter. Fails with `invalid_argument` if it cannot use a TLS file
/// of `settings`.
[[nodiscard]] inline result<std::unique_ptr<http_client>> make_http_client(endpoint server, const options& settings) {
  return curl::make_http_client({.server = std::move(server),
                                 .tls = {settings.ca_file, settings.cert_file, settings.key_file},
                                 .owner = "the arbiter's",
                                 .response_bytes_max = std::size_t{1024} * 1024});
}

}  // namespace muster::arbiter
