// bin/bench-workloads-writes runs the workloads with Muster, and counts the writes that take a cache line away from
// another thread. The preset tsan makes the compiler call a function before each access to memory. This program defines
// those functions itself, in place of ThreadSanitizer's library. It does not see the writes within the C and C++
// libraries, such as those of malloc and of a mutex.
#include <algorithm>
#include <cstdint>

#include "bench/workloads/muster_workloads.hpp"

namespace muster::bench::workloads {
namespace {

// This file uses the compiler's built-in atomics. The linker may take the functions of std::atomic from a file that is
// instrumented, and they would then call this file again.
struct line_history {
  std::uintptr_t line;
  const void* last_writer;
  number moves;
};
/// A line replaces any other that has the same index. That is rare, because the table covers 256 MiB.
constexpr std::size_t line_count = std::size_t{1} << 22U;
line_history lines[line_count];  // NOLINT(*-avoid-c-arrays): std::array's functions may be instrumented too
bool is_counting{false};
number all_moves{0};

void count_write(const volatile void* address) {
  if (!__atomic_load_n(&is_counting, __ATOMIC_RELAXED)) return;
  thread_local const char this_thread{};
  const std::uintptr_t line = reinterpret_cast<std::uintptr_t>(address) / 64;
  line_history& known = lines[line % line_count];
  const bool is_known = __atomic_exchange_n(&known.line, line, __ATOMIC_RELAXED) == line;
  if (__atomic_exchange_n(&known.last_writer, &this_thread, __ATOMIC_RELAXED) == &this_thread || !is_known) return;
  __atomic_fetch_add(&known.moves, 1, __ATOMIC_RELAXED);
  __atomic_fetch_add(&all_moves, 1, __ATOMIC_RELAXED);
}

void start_counting() {
  std::ranges::fill(lines, line_history{});
  all_moves = 0;
  __atomic_store_n(&is_counting, true, __ATOMIC_SEQ_CST);
}

named_counts stop_counting() {
  __atomic_store_n(&is_counting, false, __ATOMIC_SEQ_CST);
  return {{"moved_lines", all_moves},
          {"moves_of_hottest_line", std::ranges::max(lines, {}, &line_history::moves).moves}};
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming, *-macro-*): the compiler fixes these names
#define MUSTER_PLAIN_ACCESSES(bytes)                                      \
  void __tsan_read##bytes(const void*) {}                                 \
  void __tsan_unaligned_read##bytes(const void*) {}                       \
  void __tsan_write##bytes(const void* address) { count_write(address); } \
  void __tsan_unaligned_write##bytes(const void* address) { count_write(address); }

#define MUSTER_ATOMIC_CHANGE(bits, name, built_in)                                                                 \
  std::uint##bits##_t __tsan_atomic##bits##_##name(std::uint##bits##_t* address, std::uint##bits##_t value, int) { \
    count_write(address);                                                                                          \
    return built_in(address, value, __ATOMIC_SEQ_CST);                                                             \
  }

#define MUSTER_ATOMIC_ACCESSES(bits)                                                                     \
  MUSTER_ATOMIC_CHANGE(bits, store, __atomic_exchange_n)                                                 \
  MUSTER_ATOMIC_CHANGE(bits, exchange, __atomic_exchange_n)                                              \
  MUSTER_ATOMIC_CHANGE(bits, fetch_add, __atomic_fetch_add)                                              \
  MUSTER_ATOMIC_CHANGE(bits, fetch_sub, __atomic_fetch_sub)                                              \
  MUSTER_ATOMIC_CHANGE(bits, fetch_and, __atomic_fetch_and)                                              \
  MUSTER_ATOMIC_CHANGE(bits, fetch_or, __atomic_fetch_or)                                                \
  std::uint##bits##_t __tsan_atomic##bits##_load(const std::uint##bits##_t* address, int) {              \
    return __atomic_load_n(address, __ATOMIC_SEQ_CST);                                                   \
  }                                                                                                      \
  std::uint##bits##_t __tsan_atomic##bits##_compare_exchange_val(                                        \
      std::uint##bits##_t* address, std::uint##bits##_t expected, std::uint##bits##_t value, int, int) { \
    count_write(address);                                                                                \
    return __sync_val_compare_and_swap(address, expected, value);                                        \
  }

extern "C" {
MUSTER_PLAIN_ACCESSES(1)
MUSTER_PLAIN_ACCESSES(2)
MUSTER_PLAIN_ACCESSES(4)
MUSTER_PLAIN_ACCESSES(8)
MUSTER_PLAIN_ACCESSES(16)
MUSTER_ATOMIC_ACCESSES(8)
MUSTER_ATOMIC_ACCESSES(16)
MUSTER_ATOMIC_ACCESSES(32)
MUSTER_ATOMIC_ACCESSES(64)
void __tsan_atomic_thread_fence(int) { __atomic_thread_fence(__ATOMIC_SEQ_CST); }
void __tsan_vptr_update(const void* address, const void*) { count_write(address); }
void __tsan_vptr_read(const void*) {}
void __tsan_func_entry(const void*) {}
void __tsan_func_exit() {}
void __tsan_init() {}
}
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming, *-macro-*)

}  // namespace muster::bench::workloads

int main(int argc, char** argv) {
  using namespace muster::bench::workloads;
  return run_program(argc, argv, muster_library(), {start_counting, stop_counting});
}
