#pragma once

#include <cstddef>
#include <functional>
#include <string>

namespace muster::bench {

/// Each round calls `callback(n)` for each of the `count` candidates that are compared. Every second round runs in
/// reverse order, so that drift in the machine's speed affects all candidates equally.
void interleaved(int rounds, std::size_t count, const std::function<void(std::size_t)>& callback);

/// Prints a progress line to standard error.
void print_progress(const std::string& text);

}  // namespace muster::bench
