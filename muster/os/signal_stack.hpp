#pragma once

#include <sys/mman.h>
#include <cstddef>

#include <signal.h>

namespace muster::os {

/// Gives the current thread an alternate stack for signal handlers, until this object is destroyed. Without one, no
/// handler can run after a stack overflow. An existing alternate stack, such as a sanitizer's, is kept.
class signal_stack {
 public:
  signal_stack() {
    constexpr std::size_t size = std::size_t{256} << 10U;  // only the pages that a handler touches take memory
    stack_t present{};
    if (::sigaltstack(nullptr, &present) != 0 || (present.ss_flags & SS_DISABLE) == 0) return;
    void* const memory = ::mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (memory == MAP_FAILED) return;
    own_ = {.ss_sp = memory, .ss_flags = 0, .ss_size = size};
    ::sigaltstack(&own_, nullptr);
  }
  signal_stack(const signal_stack&) = delete;
  signal_stack& operator=(const signal_stack&) = delete;
  ~signal_stack() {
    own_.ss_flags = SS_DISABLE;
    if (own_.ss_sp != nullptr && ::sigaltstack(&own_, nullptr) == 0) ::munmap(own_.ss_sp, own_.ss_size);
  }

 private:
  stack_t own_{};
};

}  // namespace muster::os
