#pragma once

#include <memory>

#include "muster/base/arbiter.hpp"
#include "muster/config/arbiter_options.hpp"

namespace muster::arbiter {

using connector = result<std::unique_ptr<port>> (*)(const options&, duration lease);

}  // namespace muster::arbiter

/// Returns the function that connects to an arbiter. The indirection keeps the calling library from depending on
/// OpenSSL and Boost.JSON. The symbol is weak: its address is null unless the program links muster::arbiter, whose link
/// options ask for it by this unmangled name.
extern "C" [[gnu::weak]] muster::arbiter::connector muster_arbiter_connector();
