#pragma once

#include <malloc.h>

namespace muster::bench {

/// The bytes that this process has allocated with `malloc`, and has not freed.
[[nodiscard]] inline double heap_in_use() {
  const auto info = ::mallinfo2();
  return static_cast<double>(info.uordblks + info.hblkhd);
}

}  // namespace muster::bench
