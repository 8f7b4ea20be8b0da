#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "muster/base/result.hpp"
#include "muster/config/arbiter_options.hpp"
#include "muster/curl/http_client.hpp"

namespace muster::arbiter {

using curl::endpoint;

/// Parses a URL that consists of exactly a scheme, a host and a port.
[[nodiscard]] result<endpoint> parse_endpoint(std::string_view url);

/// The API server's address and the service account's directory, which Kubernetes provides to each container.
struct pod_environment {
  std::string service_host{};  ///< empty outside Kubernetes
  std::string service_port{};
  std::string account_directory{};
};

[[nodiscard]] pod_environment this_pod();

/// Fills in the defaults and checks everything but the content of the TLS files. Fails with `invalid_argument`.
[[nodiscard]] result<options> complete_options(options settings, const pod_environment& pod);

/// Reads a file of one line, such as a token. `subject` names the content in the error.
[[nodiscard]] result<std::string> read_line_file(const std::string& file, std::string_view subject);

}  // namespace muster::arbiter
