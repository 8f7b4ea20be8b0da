#pragma once

#include <cstdint>

#include "muster/base/prng.hpp"
#include "muster/base/uuid.hpp"

namespace muster::os {

/// 64 random bits from the kernel (getrandom(2)), to seed a `prng`. Thread-safe. It blocks only before the kernel's
/// entropy pool is ready, early at boot.
[[nodiscard]] std::uint64_t entropy_seed() noexcept;

/// A generator with a random seed.
[[nodiscard]] inline prng seeded_prng() noexcept { return prng{entropy_seed()}; }

/// A version 4 UUID with 122 random bits from the kernel, for ids that must never collide, such as the id of one run of
/// a node. A UUID from a `prng` would be only as random as its 64-bit seed.
[[nodiscard]] uuid random_uuid() noexcept;

}  // namespace muster::os
