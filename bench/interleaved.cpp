#include "bench/interleaved.hpp"

#include <cstdio>

#include <fmt/format.h>

namespace muster::bench {

void interleaved(int rounds, std::size_t count, const std::function<void(std::size_t)>& callback) {
  for (int round = 0; round < rounds; ++round) {
    for (std::size_t n = 0; n < count; ++n) callback(round % 2 == 0 ? n : count - 1 - n);
  }
}

void print_progress(const std::string& text) {
  fmt::print(stderr, "{}\n", text);
  std::fflush(stderr);
}

}  // namespace muster::bench
