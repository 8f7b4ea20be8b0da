// The path and query of a request to /api/v1/.

#include "muster/base/invariant.hpp"
#include "muster/grid/api/texts.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): the name that libFuzzer calls
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::api;
  const std::string text{data, data + size};
  (void)parse_target(text);
  MUSTER_INVARIANT(percent_decode(percent_encode(text)) == text, "escapes lose no byte");
  return 0;
}
