#pragma once

namespace muster::os {

/// From now on, a program that this thread starts begins without blocked signals. The thread's own mask stays.
///
/// This covers `fork` everywhere, and the functions of wrapped_calls.cpp in code that is linked with Muster's options.
/// The reasons are in docs/internals/adr/0029-signals-are-unblocked-where-a-program-starts.md.
void unblock_signals_in_started_programs() noexcept;

/// Whether this thread has called `unblock_signals_in_started_programs`.
[[nodiscard]] bool unblocks_signals_in_started_programs() noexcept;

}  // namespace muster::os
