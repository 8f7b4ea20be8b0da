// Gives libFuzzer the one target that its program is linked with.

#include "fuzz/target.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): the name that libFuzzer calls
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::target::all().begin()->second(data, size);
  return 0;
}
