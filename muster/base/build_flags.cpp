#include "muster/base/build_flags.hpp"

#include <cstdio>
#include <string_view>

namespace muster::build_flags {

bool check(const char* flag) noexcept {
#ifdef MUSTER_SANITIZER_FLAG
  if (flag == std::string_view{MUSTER_SANITIZER_FLAG}) return true;
#endif
#ifdef _GLIBCXX_DEBUG
  if (flag == std::string_view{"-D_GLIBCXX_DEBUG"}) return true;
#endif
  // tidy: allow, because this warning must go directly to stderr: no log exists before `main`.
  std::fprintf(
      stderr,
      "muster: warning: this program was compiled with %s, but the Muster library was not, which causes false "
      "sanitizer reports or crashes; build Muster in your project with CMake's FetchContent, and put the flag into "
      "CMAKE_CXX_FLAGS\n",
      flag);
  return false;
}

#ifdef MUSTER_HAS_OTHER_ABI
bool build_Muster_with_FetchContent_to_match_your_stdlib_and_GLIBCXX_USE_CXX11_ABI() noexcept { return true; }
#endif

}  // namespace muster::build_flags
