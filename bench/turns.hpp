#pragma once

#include <cstddef>
#include <functional>
#include <string>

namespace muster::bench {

/// Calls `callback` for each n below `count`, and repeats that `pairs` times. The order alternates, so that drift in
/// the machine's speed affects all candidates equally.
void interleaved(int pairs, std::size_t count, const std::function<void(std::size_t)>& callback);

/// Prints a progress line to standard error.
void say(const std::string& text);

}  // namespace muster::bench
