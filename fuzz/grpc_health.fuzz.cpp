// Fuzzes the reply to a gRPC health check. The input serves as the body, and as the value of each trailer.

#include <string>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/daemon/http/grpc_health.hpp"

namespace fuzz_grpc_health {
namespace {

using namespace muster;

void check(const std::string& body, const std::string& status, const std::string& message) {
  const auto health = grid::daemon::read_grpc_health(
      {.status = 200, .body = body, .fields = {{"grpc-status", status}, {"grpc-message", message}}});
  if (health) return;
  const auto& reason = health.error().message;
  MUSTER_INVARIANT(reason.size() < 2000 && utf8_prefix_length(reason) == reason.size(), "a reason is short UTF-8");
}

void run(const std::uint8_t* data, std::size_t size) {
  const std::string input{data, data + size};
  check(input, /*status=*/"0", /*message=*/"");
  check(/*body=*/"", input, /*message=*/"");
  check(/*body=*/"", /*status=*/"5", input);
  // Repeat with a valid length prefix, so that the fuzzer does not have to find one.
  std::string prefix(1, '\0');
  for (const unsigned shift : {24U, 16U, 8U, 0U}) prefix += static_cast<char>(size >> shift);
  check(prefix + input, /*status=*/"0", /*message=*/"");
}

const fuzz::target registered{"grpc_health", run};

}  // namespace
}  // namespace fuzz_grpc_health
