#pragma once

#include <cstddef>

namespace muster::bench {

/// Returns the messages per second that a thread outside the pool can send to one actor.
[[nodiscard]] double tell_from_outside(std::size_t threads);
/// The baseline for `tell_from_outside`: the thread posts functions to a Boost.Asio strand on a pool of the same size.
[[nodiscard]] double post_from_outside(std::size_t threads);

}  // namespace muster::bench
