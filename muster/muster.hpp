#pragma once

/// Includes everything that a program needs to run actors, join a cluster and use its receptionist. See
/// docs/guide/receptionist.md.

#if __cplusplus < 202302L
#error \
    "Muster needs C++23 (-std=c++23), and GCC 16 or later, or clang 22 or later with the standard library of that GCC"
#endif

// The samples in the manual and in examples/ use these headers without including them.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <exception>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/conflated_ref.hpp"
#include "muster/actor/coroutine.hpp"
#include "muster/actor/kernel/ask.hpp"
#include "muster/actor/room.hpp"
#include "muster/actor/trace.hpp"
#include "muster/cluster/node.hpp"
#include "muster/message/codec.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/os/configuration_file.hpp"
#include "muster/receptionist/cluster_key.hpp"
#include "muster/receptionist/group_router.hpp"
#include "muster/receptionist/receptionist.hpp"
#include "muster/receptionist/service_key.hpp"
#include "muster/runtime/join.hpp"
#include "muster/runtime/node.hpp"
