// Fuzzes the HTTP requests to a cluster node's port for probes and metrics.

#include <string>
#include <string_view>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/net/page_server.hpp"

namespace fuzz_page_server {
namespace {

using namespace muster;

void run(const std::uint8_t* data, std::size_t size) {
  static const net::page_server::page_map pages{{"/ready", [] { return net::http_page{.body = "ready"}; }}};
  const std::string_view request{reinterpret_cast<const char*>(data), size};
  const std::string response = net::page_server::respond(pages, request);
  MUSTER_INVARIANT(response.starts_with("HTTP/1.1 ") && response.size() < 512, "each request gets a short response");
  MUSTER_INVARIANT(
      !response.starts_with("HTTP/1.1 200") || request.starts_with("GET /ready") || request.starts_with("HEAD /ready"),
      "only a request for a known page succeeds");
}

const fuzz::target registered{"page_server", run};

}  // namespace
}  // namespace fuzz_page_server
