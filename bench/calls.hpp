#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <Ice/Ice.h>
#include <IceGrid/Admin.h>

#include "bench/load.hpp"

namespace muster::bench {

/// Names end in seven digits, so that all requests of a kind have the same length.
[[nodiscard]] std::string object_name(std::uint64_t number);
[[nodiscard]] std::string adapter_name(std::uint64_t number);
[[nodiscard]] std::string group_name(std::uint64_t number);

enum class located_kind : std::uint8_t { object, adapter, group };

/// Each call locates one of the first `count` names of a kind. Requests and replies stay raw bytes, to keep the
/// client's cost out of the measurement. An exception or a null proxy counts as a failure. Calls run in parallel lanes
/// (see load.hpp), and lane n uses `proxies[n % proxies.size()]`.
[[nodiscard]] start_call locate_calls(const std::vector<std::shared_ptr<Ice::LocatorPrx>>& proxies, located_kind kind,
                                      std::uint64_t count);

/// The n-th call adds object n with `addObjectWithType`.
[[nodiscard]] start_call add_object_calls(const std::vector<std::shared_ptr<IceGrid::AdminPrx>>& proxies);

/// The n-th call registers adapter n % `count` with `setAdapterDirectProxy`. An adapter's proxy never changes.
[[nodiscard]] start_call register_adapter_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies,
                                                std::uint64_t count);

/// Registers three members for each group: the n-th call registers member n % 3 of group n / 3.
[[nodiscard]] start_call register_member_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies);

}  // namespace muster::bench
