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

/// The names of numbered objects, adapters and replica groups, such as "object-0000042". The number always has seven
/// digits, so that the size of a request does not depend on the number.
[[nodiscard]] std::string object_name(std::uint64_t number);
[[nodiscard]] std::string adapter_name(std::uint64_t number);
[[nodiscard]] std::string group_name(std::uint64_t number);

enum class located_kind : std::uint8_t { object, adapter, group };

// Each function below returns a `start_call` (load.hpp): a function that starts the n-th call of a benchmark.
// Concurrent calls are spread over `proxies`.

/// Each call locates an object, adapter or group whose number is below `count`. To keep the client's cost low, the
/// request is encoded in advance and the reply is not decoded. An exception or a null proxy counts as a failure.
[[nodiscard]] start_call locate_calls(const std::vector<std::shared_ptr<Ice::LocatorPrx>>& proxies, located_kind kind,
                                      std::uint64_t count);

/// The n-th call adds object n with `addObjectWithType`.
[[nodiscard]] start_call add_object_calls(const std::vector<std::shared_ptr<IceGrid::AdminPrx>>& proxies);

/// The n-th call registers adapter n % `count` with `setAdapterDirectProxy`. All calls for one adapter send the same
/// proxy.
[[nodiscard]] start_call register_adapter_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies,
                                                std::uint64_t count);

/// Registers three members for each group: the n-th call registers member n % 3 of group n / 3.
[[nodiscard]] start_call register_member_calls(const std::vector<std::shared_ptr<Ice::LocatorRegistryPrx>>& proxies);

}  // namespace muster::bench
