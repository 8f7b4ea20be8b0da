#include "muster/base/invariant.hpp"

#include <cstdio>
#include <cstdlib>

namespace muster {

void invariant_broken(const char* expression, const char* file, int line, std::string_view reason) noexcept {
  // tidy: allow, because printing is the only way to report the error before the process aborts.
  std::fprintf(stderr, "invariant broken at %s:%d: %s (%.*s)\n", file, line, expression,
               static_cast<int>(reason.size()), reason.data());
  std::abort();
}

}  // namespace muster
