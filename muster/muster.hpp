#pragma once

/// Includes everything that a program needs to run actors, join a cluster and use its receptionist. See
/// docs/guide/receptionist.md.

#if __cplusplus < 202302L
#error \
    "Muster needs C++23 (-std=c++23), and GCC 16 or later, or clang 22 or later with the standard library of that GCC"
#endif

// Programs may rely on each header that a release brought in, even indirectly. So this list never shrinks.
#include <algorithm>
#include <any>
#include <array>
#include <atomic>
#include <bit>
#include <cassert>
#include <cctype>
#include <cerrno>
#include <chrono>
#include <climits>
#include <clocale>
#include <cmath>
#include <codecvt>
#include <compare>
#include <complex>
#include <concepts>
#include <condition_variable>
#include <csignal>
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <cwchar>
#include <cwctype>
#include <deque>
#include <exception>
#include <filesystem>
#include <functional>
#include <future>
#include <initializer_list>
#include <iomanip>
#include <ios>
#include <iosfwd>
#include <istream>
#include <iterator>
#include <limits>
#include <locale>
#include <map>
#include <memory>
#include <mutex>
#include <new>
#include <numbers>
#include <optional>
#include <ostream>
#include <ratio>
#include <semaphore>
#include <set>
#include <source_location>
#include <span>
#include <sstream>
#include <stdexcept>
#include <stop_token>
#include <streambuf>
#include <string>
#include <string_view>
#include <system_error>
#include <thread>
#include <tuple>
#include <type_traits>
#include <typeindex>
#include <typeinfo>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>
#include <version>

#include <stdlib.h>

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
