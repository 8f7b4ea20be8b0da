#pragma once

#include <cstddef>
#include <functional>
#include <string>

namespace muster::bench {

/// Measures `count` candidates in turn, `rounds` times. `callback(n)` must measure candidate n. Every second round runs
/// in reverse order (A B, B A, A B, ...), so that drift in the machine's speed affects all candidates equally.
void interleaved(int rounds, std::size_t count, const std::function<void(std::size_t)>& callback);

/// Prints a progress line to standard error.
void print_progress(const std::string& text);

}  // namespace muster::bench
