#pragma once

namespace muster::os {

/// Makes the child processes that this thread starts from now on begin with no signals blocked. The thread's own signal
/// mask does not change.
///
/// This covers every `fork`. It covers the functions in wrapped_calls.cpp only in code that is linked with Muster's
/// linker options. See docs/internals/adr/0029-signals-are-unblocked-where-a-program-starts.md.
void unblock_signals_in_started_programs() noexcept;

/// Whether this thread has called `unblock_signals_in_started_programs`.
[[nodiscard]] bool unblocks_signals_in_started_programs() noexcept;

}  // namespace muster::os
